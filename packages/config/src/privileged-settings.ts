import { isDeepStrictEqual } from 'node:util';
import { parseCorosyncConf, type Section } from './corosync-conf.js';

/** An allowlist, because the section of any plugin may name a command, a path or a user. */
const ORDINARY = /^(totem|nodelist|quorum|logging)\./;
const EXCEPTIONS = /^(totem\.key|quorum\.device\.)|\.logfile$/;

/** The settings that differ between two files, and with which their author could gain the rights of the daemon. */
export function privilegedChanges(before: string, after: string): string[] {
  const old = privilegedSettings(before);
  const next = privilegedSettings(after);
  const keys = new Set([...old.keys(), ...next.keys()]);
  return [...keys].filter((key) => !isDeepStrictEqual(old.get(key), next.get(key)));
}

/** Each value comes with the number of its section: `user` must not move from one program to another. */
function privilegedSettings(text: string): Map<string, [number, string][]> {
  const settings = new Map<string, [number, string][]>();
  const counts = new Map<string, number>();
  const queue: [string, Section][] = [['', parseCorosyncConf({ file: '', text }).root]];
  for (const [prefix, { items }] of queue) {
    const position = counts.get(prefix) ?? 0;
    counts.set(prefix, position + 1);
    for (const item of items) {
      // No valid path is longer, and deep nesting would take quadratic time.
      const key = (prefix + (item.kind === 'section' ? item.name : item.key)).slice(0, 255);
      if (item.kind === 'section') queue.push([`${key}.`, item]);
      else if (!ORDINARY.test(key) || EXCEPTIONS.test(key)) {
        const values = settings.get(key) ?? [];
        values.push([position, item.value]);
        settings.set(key, values);
      }
    }
  }
  return settings;
}
