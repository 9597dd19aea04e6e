import { createHash } from 'node:crypto';
import type { ConfEntry } from '@coterie/sdk/host';
import { entriesOf, linesOf, normalised, sectionsAt } from './conf-text.js';

/** Identifies a file that `config apply` has installed, and that nobody has edited since. */
export interface Stamp {
  /** `totem.config_version`, in decimal. */
  readonly version: string;
  /**
   * The sequence of the ring that agreed on it. It orders two files with one version, of which a partition hid the
   * first.
   */
  readonly ring: number;
}

const STAMP = /^# coterie config apply: version (\d{1,20}), ring (\d{1,16}), checksum ([0-9a-f]{16})\r?\n?/gm;

/** The stamp is the last line of the file, so that both are replaced atomically and line numbers stay. */
export function stamped(text: string, { version, ring }: Stamp): string {
  const plain = unstamped(text);
  const versioned =
    versionEntries(plain).length > 0 ? replaceVersion(plain, version) : addVersion(plain, version);
  const body = versioned.endsWith('\n') ? versioned : `${versioned}\n`;
  return `${body}# coterie config apply: version ${version}, ring ${ring}, checksum ${checksum(body)}\n`;
}

export function unstamped(text: string): string {
  return text.replace(STAMP, '');
}

/** Also true if the file was edited since. */
export function hasStampLine(text: string): boolean {
  return text.search(STAMP) >= 0;
}

export function stampOf(text: string): Stamp | undefined {
  const [, version = '', ring, sum] = [...text.matchAll(STAMP)].at(-1) ?? [];
  return sum === checksum(unstamped(text)) ? { version, ring: Number(ring) } : undefined;
}

export function versionOf(text: string): bigint {
  return BigInt(versionEntries(text).at(-1)?.value ?? 0);
}

/** Whether a node with this version and stamp has to install the file with the stamp `offered`. */
export function supersedes(offered: Stamp, version: bigint, own: Stamp | undefined): boolean {
  if (BigInt(offered.version) !== version) return BigInt(offered.version) > version;
  return own?.version === offered.version && offered.ring > own.ring;
}

function versionEntries(text: string): readonly ConfEntry[] {
  return entriesOf(sectionsAt(text, 'totem'), 'config_version').filter(({ value }) =>
    /^\d{1,20}$/.test(value),
  );
}

function replaceVersion(text: string, version: string): string {
  const lines = linesOf(text);
  for (const { line, value } of versionEntries(text))
    lines[line - 1] = lines[line - 1]!.replace(value, version);
  return lines.join('\n');
}

function addVersion(text: string, version: string): string {
  const [totem] = sectionsAt(text, 'totem');
  if (totem === undefined) return text;
  const lines = linesOf(text);
  const [indent] = /^[ \t]*/.exec(lines[totem.line] ?? '')!;
  const end = lines[totem.line - 1]!.endsWith('\r') ? '\r' : '';
  return lines.toSpliced(totem.line, 0, `${indent}config_version: ${version}${end}`).join('\n');
}

function checksum(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/**
 * Prepares the text of a corosync.conf for a diff. It removes the stamp that `apply` adds, and replaces the value of
 * `config_version` and any inline key with placeholders.
 */
export function comparable(text: string): string {
  const plain = replaceVersion(unstamped(normalised(text)), '(automatic)');
  // A key is also hidden in a line that the parser rejects.
  return plain.replace(/^([ \t]*key[ \t]*:).*$/gm, '$1 (hidden)');
}
