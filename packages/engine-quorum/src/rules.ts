import type { ConfigurationFault, NodeId } from '@coterie/sdk';

/** Selects the node whose partition wins if the votes split evenly. In a list, the first node that is present wins. */
export type TieBreaker = 'none' | 'lowest' | 'highest' | readonly NodeId[];

/** The configuration of a quorum device. */
export interface DeviceRules {
  readonly votes: number;
  /** The time in milliseconds without a poll after which the device counts as lost. */
  readonly timeout: number;
  /** The longest time in milliseconds that synchronisation waits for a poll. */
  readonly syncTimeout: number;
}

/** Options that can only change with a restart of the daemon. */
export interface FixedRules {
  /** The setting wait_for_all. If it is not set, it is on exactly when two_node is on. */
  readonly waitForAll: boolean | undefined;
  readonly lastManStanding: boolean;
  /** The time in milliseconds between the loss of a node and the reduction of the expected votes. */
  readonly lastManStandingWindow: number;
  readonly tieBreaker: TieBreaker;
  readonly allowDownscale: boolean;
  readonly trackExpectedVotes: boolean;
}

/** The names of the `quorum.` settings behind {@link FixedRules}. Clients cannot change these settings. */
export const fixedSettings = [
  'allow_downscale',
  'auto_tie_breaker',
  'auto_tie_breaker_node',
  'expected_votes_tracking',
  'last_man_standing',
  'last_man_standing_window',
  'wait_for_all',
] as const;

/** The rules that apply now. They are read again when the configuration changes. */
export interface Rules {
  readonly votes: number;
  readonly expectedVotes: number;
  readonly twoNode: boolean;
  readonly waitForAll: boolean;
  readonly tieBreaker: TieBreaker;
  readonly device: DeviceRules | undefined;
  /** Whether quorum under these rules simply requires a majority of the listed nodes. */
  readonly byMajority?: boolean;
  /** Whether a quorum device may register. It may not while the quorum settings contain a conflict. */
  readonly deviceAllowed: boolean;
  /** Warnings about options that were turned off because they cannot work with this configuration. */
  readonly warnings: readonly string[];
}

/** Messages and the database store votes as 32-bit numbers. */
const MAX_VOTES = 0xffff_ffff;

/** The settings from which the rules are derived. */
export interface Settings {
  /**
   * Returns the setting `quorum.NAME`, which is stored as a number or as a decimal string, or undefined if it is unset.
   */
  number(name: string): number | undefined;
  /** Returns the setting `quorum.NAME` as a string. */
  text(name: string): string | undefined;
  /** The configured votes of each node. The list is empty if there is no nodelist. */
  readonly nodeVotes: readonly number[];
  /** The configured votes of this node. */
  readonly localVotes: number;
}

/** These defaults also apply to a device that polls without being configured. */
export const DEVICE_TIMEOUT_MS = 10_000;
export const DEVICE_SYNC_TIMEOUT_MS = 30_000;
const LAST_MAN_STANDING_WINDOW_MS = 10_000;

/** Returns whether an option is on. As in corosync, any number other than 0 means yes. */
function isOn(settings: Settings, name: string): boolean {
  return (settings.number(name) ?? 0) !== 0;
}

export function readFixedRules(settings: Settings): FixedRules {
  const waitForAll = settings.number('wait_for_all');
  const allowDownscale = isOn(settings, 'allow_downscale');
  return {
    waitForAll: waitForAll === undefined ? undefined : waitForAll !== 0,
    lastManStanding: isOn(settings, 'last_man_standing'),
    lastManStandingWindow: settings.number('last_man_standing_window') ?? LAST_MAN_STANDING_WINDOW_MS,
    tieBreaker: readTieBreaker(settings),
    allowDownscale,
    // allow_downscale implies tracking, because a node that restarts after a downscale must read from disk how many
    // votes to expect.
    trackExpectedVotes: allowDownscale || isOn(settings, 'expected_votes_tracking'),
  };
}

/**
 * Parses `lowest`, `highest` or a list of node ids separated by spaces. As in corosync's parse_atb_string, the list
 * ends at the first 0 or other invalid text, and an empty list turns the option off.
 */
export function parseTieBreaker(text: string): TieBreaker {
  const name = text.trim();
  if (name === 'lowest' || name === 'highest') return name;
  const ids = Array.from(name.matchAll(/\s*[+-]?0*[1-9]\d*/gy), ([id]) => Number(id) >>> 0);
  return ids.length > 0 ? ids : 'none';
}

/** Returns a warning if the tie-breaker that takes effect differs from what the configuration file appears to say. */
export function tieBreakerWarnings(settings: Settings): ConfigurationFault[] {
  const text = settings.text('auto_tie_breaker_node');
  const read = readTieBreaker(settings);
  const shown = typeof read === 'string' ? read : read.join(' ');
  if (text === undefined || (read !== 'none' && text.split(/\s+/).join(' ') === shown)) return [];
  const effect = read === 'none' ? 'has no effect: there is no tie-breaker' : `counts as "${shown}"`;
  const setting = 'quorum.auto_tie_breaker_node';
  return [
    { code: 'COTERIE_W_CONFIG_IGNORED', severity: 'warning', setting, message: `${setting} ${effect}` },
  ];
}

function readTieBreaker(settings: Settings): TieBreaker {
  if (!isOn(settings, 'auto_tie_breaker')) return 'none';
  const node = settings.text('auto_tie_breaker_node');
  return node === undefined ? 'lowest' : parseTieBreaker(node);
}

/**
 * Derives the rules from the settings, and finds settings that contradict each other (votequorum_readconfig). At
 * start-up, the caller treats a conflict as an error. After a reload, it uses the returned rules, which are safe
 * despite the conflict and do not allow a device. `expectedVotes` is 0 if the configuration does not determine it.
 */
export function readRules(
  settings: Settings,
  fixed: FixedRules,
  deviceRegistered: boolean,
): { rules: Rules; conflicts: ConfigurationFault[] } {
  const conflicts: ConfigurationFault[] = [];
  const warnings: string[] = [];
  const sum = settings.nodeVotes.reduce((total, votes) => total + votes, 0);
  const configured = settings.number('expected_votes') ?? 0;
  if (settings.nodeVotes.length === 0 && configured === 0) {
    conflicts.push({
      code: 'COTERIE_E_QUORUM_EXPECTED_VOTES',
      setting: 'quorum',
      message: 'quorum: neither a nodelist nor quorum.expected_votes says how many votes to expect',
    });
  }

  const device = readDevice(settings, configured, sum, conflicts);
  const all = sum + (device?.votes ?? 0);
  if (all > MAX_VOTES) {
    conflicts.push({
      code: 'COTERIE_E_QUORUM_EXPECTED_VOTES',
      setting: 'nodelist',
      message: `nodelist: all votes together are ${all}, and a cluster has at most ${MAX_VOTES}`,
    });
  }
  let twoNode = isOn(settings, 'two_node');
  if (twoNode && device && deviceRegistered) {
    warnings.push(
      'quorum: two_node does not work with the quorum device that is registered; two_node is off',
    );
    twoNode = false;
  }
  if (twoNode && device) conflicts.push(excludes('quorum.device', 'quorum.two_node'));
  if (twoNode && fixed.tieBreaker !== 'none') {
    warnings.push('quorum: two_node does not work with auto_tie_breaker; two_node is off');
    twoNode = false;
  }
  const waitForAll = fixed.waitForAll ?? twoNode;
  const tieBreaker = usableTieBreaker(fixed, sum, waitForAll, conflicts, warnings);
  if (device && fixed.lastManStanding) conflicts.push(excludes('quorum.device', 'quorum.last_man_standing'));
  if (device && tieBreaker !== 'none') conflicts.push(excludes('quorum.device', 'quorum.auto_tie_breaker'));
  if (device && fixed.allowDownscale) conflicts.push(excludes('quorum.device', 'quorum.allow_downscale'));

  const nodelist = settings.nodeVotes.length > 0;
  const rules: Rules = {
    votes: nodelist ? settings.localVotes : (settings.number('votes') ?? 1),
    expectedVotes:
      (fixed.trackExpectedVotes && nodelist ? 0 : configured) || sum + ownVotes(settings, device),
    twoNode,
    waitForAll,
    tieBreaker,
    device,
    byMajority:
      nodelist &&
      !(twoNode || device || tieBreaker !== 'none' || fixed.lastManStanding || fixed.allowDownscale) &&
      (configured === 0 || configured >= sum) &&
      settings.nodeVotes.every((votes) => votes <= 1),
    deviceAllowed: conflicts.length === 0,
    warnings,
  };
  return { rules, conflicts };
}

/**
 * Returns how many votes to add to the expected votes for the quorum device. The result is 0 if the configuration sets
 * the device's votes, because those votes are expected only after the device has registered.
 */
function ownVotes(settings: Settings, device: DeviceRules | undefined): number {
  return settings.number('device.votes') === undefined ? (device?.votes ?? 0) : 0;
}

function readDevice(
  settings: Settings,
  expectedVotes: number,
  nodeVotes: number,
  conflicts: ConfigurationFault[],
): DeviceRules | undefined {
  if (!settings.text('device.model')) return undefined;
  const about = { code: 'COTERIE_E_QUORUM_DEVICE_VOTES', setting: 'quorum.device.votes' } as const;
  const configured = settings.number('device.votes');
  if (configured === undefined && expectedVotes > 0) {
    conflicts.push({ ...about, message: 'quorum.device.votes must be given where quorum.expected_votes is' });
  }
  if (configured === undefined && nodeVotes !== settings.nodeVotes.length) {
    conflicts.push({
      ...about,
      message: 'quorum.device.votes must be given where a node has not exactly one vote',
    });
  }
  if (configured && expectedVotes > 0 && expectedVotes - configured < 2) {
    conflicts.push({
      ...about,
      message: `quorum.device.votes ${configured} leaves fewer than 2 of quorum.expected_votes ${expectedVotes} to the nodes`,
    });
  }
  return {
    // With this default, a single node keeps quorum as long as it has the votes of the device.
    votes: configured ?? Math.max(0, nodeVotes - 1),
    timeout: settings.number('device.timeout') ?? DEVICE_TIMEOUT_MS,
    syncTimeout: settings.number('device.sync_timeout') ?? DEVICE_SYNC_TIMEOUT_MS,
  };
}

/**
 * Returns the tie-breaker, or `none` if it cannot be used. With an odd number of votes, the larger side of a split is
 * already quorate without a tie-breaker.
 */
function usableTieBreaker(
  fixed: FixedRules,
  nodeVotes: number,
  waitForAll: boolean,
  conflicts: ConfigurationFault[],
  warnings: string[],
): TieBreaker {
  if (fixed.tieBreaker === 'none' || nodeVotes % 2 === 0 || waitForAll) return fixed.tieBreaker;
  if (fixed.lastManStanding) {
    conflicts.push(
      excludes('quorum.auto_tie_breaker', 'quorum.last_man_standing', ' in a cluster with odd votes'),
    );
  }
  warnings.push('quorum: auto_tie_breaker with an odd number of votes needs wait_for_all; it is off');
  return 'none';
}

function excludes(setting: string, other: string, where = ''): ConfigurationFault {
  return {
    code: 'COTERIE_E_QUORUM_CONFLICT',
    message: `${setting}${where} and ${other} are mutually exclusive`,
    setting,
  };
}
