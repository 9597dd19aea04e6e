import type { Database, DatabaseValue } from '@coterie/contract';
import { sameValue } from '@coterie/contract/internal';
import type { Configuration, Problem } from './configuration.js';
import { checkMoves } from './moved-links.js';
import { keepNetmtu } from './netmtu.js';
import { Problems } from './problems.js';
import { needsRestart, reloadedSettings } from './restart.js';
import { UNOWNED } from './unowned-keys.js';

/** The changes of a reload. If one of the problems is an error, nothing changes. */
export interface Reload {
  /** The configuration after the reload: the new one, except for settings that need a restart. */
  readonly configuration: Configuration;
  /** Database keys to delete first, and keys to set after that. */
  readonly deleted: readonly string[];
  readonly set: ReadonlyMap<string, DatabaseValue>;
  readonly problems: readonly Problem[];
}

/**
 * A reload deletes every key with one of these prefixes that is no longer in the file, even if a client has set it
 * (remove_deleted_entries in cfg.c).
 */
const clearedPrefixes: readonly string[] = [
  'logging.',
  'nodelist.',
  'nozzle.',
  'quorum.',
  'totem.',
  'uidgid.config.',
];

/**
 * Compares the configuration in force with a new one.
 * @param database its present contents: clients may have changed it since the last load
 */
export function planReload(
  old: Configuration,
  read: Configuration,
  database: Pick<Database, 'get' | 'keys'>,
): Reload {
  const next = keepNetmtu(old, read);
  const problems = new Problems(next.file);
  checkLocal(old, next, problems);
  checkMoves(old, next, problems);
  const keys = new Map(next.keys);
  // A mark stays until the daemon restarts, because trackers still report the old values of a section that is removed.
  for (const [key, mark] of old.keys) if (key.startsWith(UNOWNED)) keys.set(key, mark);
  for (const key of [...new Set([...old.keys.keys(), ...next.keys.keys()])].sort()) {
    if (needsRestart(key, old)) keepOld(key, old, keys, problems);
  }
  // These keys show the ring's timeouts if those are longer, which is no difference from the file.
  const unchanged = (['token', 'consensus'] as const)
    .filter((name) => old.totem[name] === next.totem[name])
    .map((name) => `runtime.config.totem.${name}`);
  const set = [...keys].filter(([key, value]) => {
    if (unchanged.includes(key)) return false;
    const now = database.get(key);
    return now === undefined || !sameValue(now, value);
  });
  const cleared = [...clearedPrefixes.flatMap((prefix) => database.keys(prefix)), ...old.keys.keys()];
  const deleted = [...new Set(cleared)].filter((key) => !keys.has(key) && database.get(key) !== undefined);
  return {
    configuration: merged(old, next, keys),
    deleted: deleted.sort(),
    set: new Map(set),
    problems: problems.list,
  };
}

function keepOld(
  key: string,
  old: Configuration,
  keys: Map<string, DatabaseValue>,
  problems: Problems,
): void {
  const before = old.keys.get(key);
  const after = keys.get(key);
  if (before && after ? sameValue(before, after) : before === after) return;
  if (!key.startsWith('runtime.')) {
    problems.warning(
      'COTERIE_W_CONFIG_RESTART',
      0,
      `${key} keeps its old value until you restart this daemon.`,
    );
  }
  if (before === undefined) keys.delete(key);
  else keys.set(key, before);
}

function checkLocal(old: Configuration, next: Configuration, problems: Problems): void {
  if (old.local.nodeId === next.local.nodeId) return;
  problems.error(
    'COTERIE_E_CONFIG_RELOAD_LOCAL',
    0,
    `this daemon is node ${old.local.nodeId}; with the new file it would be node ${next.local.nodeId}.`,
  );
}

function merged(
  old: Configuration,
  next: Configuration,
  keys: ReadonlyMap<string, DatabaseValue>,
): Configuration {
  return {
    ...next,
    clusterName: old.clusterName,
    transport: old.transport,
    capabilities: old.capabilities,
    transportSettings: reloadedSettings(old, next),
    totem: { ...next.totem, netmtu: old.totem.netmtu },
    system: old.system,
    secrets: next.secrets.after(old.secrets),
    keys,
    section: (name) => mergedSection(name, old, next.section(name)),
  };
}

function mergedSection(
  name: string,
  inForce: Configuration,
  next: Record<string, unknown>,
): Record<string, unknown> {
  const old = inForce.section(name);
  const keys = [...new Set([...Object.keys(old), ...Object.keys(next)])];
  const kept = keys.filter((key) => needsRestart(`${name}.${key}`, inForce) && old[key] !== next[key]);
  if (kept.length === 0) return next;
  const section = { ...next };
  for (const key of kept) {
    if (key in old) section[key] = old[key];
    else delete section[key];
  }
  return section;
}
