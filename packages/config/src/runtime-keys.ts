import {
  value,
  ValueType,
  type Database,
  type DatabaseValue,
  type KnetLinkSettings,
  type NodeId,
} from '@coterie/sdk';
import type { TotemSettings } from '@coterie/totem';
import type { Configuration } from './configuration.js';
import { knetLinks } from './knet-links.js';
import { checkTiming, deriveTiming, type TotemTiming } from './totem-timing.js';

type Read = (key: string) => DatabaseValue | undefined;

const CANCEL_HOLD = 'totem.cancel_token_hold_on_retransmit';

const knetDefaults: Readonly<Record<string, DatabaseValue>> = {
  knet_pmtud_interval: value.u32(30),
  knet_mtu: value.u32(0),
  knet_compression_threshold: value.u32(0),
  knet_compression_level: value.i32(0),
  knet_compression_model: value.string('none'),
};

/**
 * The effective values that corosync shows under `runtime.config.totem.`, with those of knet.
 * @param links the links that knet would have, whatever the transport is
 */
export function runtimeKeys(
  timing: TotemTiming,
  links: readonly KnetLinkSettings[],
  read: Read,
): Map<string, DatabaseValue> {
  const keys = new Map<string, DatabaseValue>();
  const set = (name: string, held: DatabaseValue): unknown => keys.set(`runtime.config.totem.${name}`, held);
  for (const [name, number] of Object.entries(timing)) set(name, value.u32(number));
  for (const [name, fallback] of Object.entries(knetDefaults)) set(name, read(`totem.${name}`) ?? fallback);
  set('block_unlisted_ips', value.u32(isYes(read('totem.block_unlisted_ips'), 'yes') ? 1 : 0));
  set('cancel_token_hold_on_retransmit', value.u32(isYes(read(CANCEL_HOLD), 'no') ? 1 : 0));
  for (const { link, pingTimeout, pingInterval } of links) {
    set(`interface.${link}.knet_ping_timeout`, value.u32(pingTimeout));
    set(`interface.${link}.knet_ping_interval`, value.u32(pingInterval));
  }
  return keys;
}

/** The most bytes that a node sends at a visit of the token if the file does not say how many packets: socket buffers have room for them. */
const BURST = 256_000;

/** All settings of the protocol. @param read returns what the file says */
export function totemSettings(
  timing: TotemTiming,
  nodeId: NodeId,
  netmtu: number,
  read: Read,
): TotemSettings {
  const { window_size: windowSize, max_messages: maxMessages } = timing;
  const spare = Math.min(windowSize - maxMessages, Math.trunc(BURST / netmtu));
  return {
    nodeId,
    token: timing.token,
    tokenWarning: (timing.token * timing.token_warning) / 100,
    tokenRetransmit: timing.token_retransmit,
    hold: timing.hold,
    join: timing.join,
    sendJoin: timing.send_join,
    consensus: timing.consensus,
    merge: timing.merge,
    failRecvConst: timing.fail_recv_const,
    seqnoUnchangedConst: timing.seqno_unchanged_const,
    heartbeatFailuresAllowed: timing.heartbeat_failures_allowed,
    maxNetworkDelay: timing.max_network_delay,
    windowSize,
    maxMessages,
    maxMessagesAlone: read('totem.max_messages')?.value ? maxMessages : Math.max(maxMessages, spare),
    missCountConst: timing.miss_count_const,
    acceleratedWindow: timing.accelerated_window,
    cancelTokenHoldOnRetransmit: isYes(read(CANCEL_HOLD), 'no'),
    netmtu,
  };
}

export type Retuned =
  | { readonly configuration: Configuration; readonly keys: ReadonlyMap<string, DatabaseValue> }
  | { readonly faults: readonly string[] };

/**
 * The settings after a client has changed keys below `totem.`, and the keys below `runtime.config.` that show them
 * (totem_change_notify in totemconfig.c). If the new values cannot be used: the reasons, and the old settings stay.
 */
export function retune(configuration: Configuration, database: Pick<Database, 'get'>): Retuned {
  const { nodes, totem, transportSettings } = configuration;
  const read = (name: string): number | undefined => {
    const held = database.get(`totem.${name}`);
    return held?.type === ValueType.uint32 ? held.value : undefined;
  };
  const timing = deriveTiming(read, nodes.length);
  const faults = checkTiming(timing, (name) => (read(name) ?? 0) !== 0);
  if (faults.length > 0) return { faults: faults.map(({ message }) => message) };
  const get: Read = (key) => database.get(key);
  const { knet } = transportSettings;
  const links = retimed(configuration, timing.token);
  return {
    configuration: {
      ...configuration,
      totem: { ...totem, ...totemSettings(timing, totem.nodeId, totem.netmtu, get) },
      transportSettings:
        knet === undefined ? transportSettings : { ...transportSettings, knet: { ...knet, links } },
    },
    keys: runtimeKeys(timing, links, get),
  };
}

/** The links with the timers that follow from a new token timeout. Everything else stays as it was. */
function retimed({ section, transportSettings }: Configuration, token: number): readonly KnetLinkSettings[] {
  const { knet } = transportSettings;
  const numbers = knet?.links.map(({ link }) => link) ?? [0];
  return knetLinks(section('totem'), numbers, token).map((link, i) => {
    const { pingInterval, pingTimeout } = link;
    return { ...link, ...knet?.links[i], pingInterval, pingTimeout };
  });
}

/** The value of a yes/no setting. `fallback` counts if it is missing or something else, as in corosync. */
function isYes(held: DatabaseValue | undefined, fallback: 'yes' | 'no'): boolean {
  const text = held?.value === 'yes' || held?.value === 'no' ? held.value : fallback;
  return text === 'yes';
}
