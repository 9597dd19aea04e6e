import type { AgreedSettings } from '@coterie/sdk';
import { mcastportOf, outlineOf } from './conf-text.js';
import { hasStampLine } from './stamp.js';

/** They take effect at a restart, and a node that has the new value cannot work with those that have the old one. */
const SPLITTING = ['quorum.provider', 'totem.cluster_name', 'totem.transport'];

/**
 * Why a file seems to be cut off; undefined if it does not. A cut between two sections leaves a valid file. An edited
 * copy of an installed file shows that it is whole by the stamp in its last line.
 */
export function truncationRisk(old: string, text: string): string | undefined {
  const before = outlineOf(old);
  const after = outlineOf(text);
  const isPrefix = after.length < before.length && after.every((name, at) => name === before[at]);
  if (!isPrefix || hasStampLine(text)) return undefined;
  const missing = [...new Set(before.slice(after.length))].join(', ');
  return `the file seems to be cut off: it ends before "${before[after.length]} {", and would remove: ${missing}`;
}

/** The changes that work now, and would take a node out of the cluster at its next restart. */
export function restartRisks(
  old: { readonly text: string; readonly settings: AgreedSettings },
  next: { readonly text: string; readonly settings: AgreedSettings },
): string[] {
  const changes = SPLITTING.filter((key) => old.settings[key] !== next.settings[key]).map(
    (key) => `${key} would change from ${old.settings[key]} to ${next.settings[key]}`,
  );
  const [before, after] = [old, next].map(({ text }) => mcastportOf(text));
  if (before !== after) changes.push(`mcastport would change from ${before} to ${after}`);
  return changes.map(
    (change) =>
      `${change} at the next restart, after which a node could not work with the others until all have restarted`,
  );
}
