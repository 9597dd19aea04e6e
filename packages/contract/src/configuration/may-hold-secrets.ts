import { parseConf } from './parser.js';

/** The sections of corosync and of the executive. Their only secret is the key of the cluster. */
const BUILT_IN = ['totem', 'nodelist', 'quorum', 'logging', 'system', 'resources', 'uidgid', 'readers'];

/**
 * Returns whether a corosync.conf must not be readable for every user. The answer depends on the sections, and not on
 * their settings, because a secret may also stand in a comment or under a misspelt name.
 * @param harmless the sections of plugins that are known to have no secret settings
 */
export function mayHoldSecrets(text: string, harmless: readonly string[] = []): boolean {
  if (/^[^\w\r\n]*key[^\w\r\n]*:/im.test(text)) return true;
  const { root, problems } = parseConf({ text });
  if (problems.some(({ kind }) => kind === 'syntax')) return true;
  return root.items.some((item) => item.kind === 'entry' || ![...BUILT_IN, ...harmless].includes(item.name));
}
