import { createHash } from 'node:crypto';
import { normalised } from './conf-text.js';

/** Identifies a file that `config apply` has installed, and that nobody has edited since. */
export interface Stamp {
  /** `totem.config_version`, in decimal. */
  readonly version: string;
  /** The sequence of the ring that agreed on it. It orders two files with one version, of which a partition hid the first. */
  readonly ring: number;
}

const STAMP = /^# coterie config apply: version (\d{1,20}), ring (\d{1,16}), checksum ([0-9a-f]{16})\r?\n?/gm;
const VERSION = /^([ \t]*config_version[ \t]*:[ \t]*)(\d{1,20})(?=[ \t]*\r?$)/gm;
const TOTEM = /^[ \t]*totem[ \t:]*\{[ \t]*(\r?\n)(?=([ \t]*))/m;

/** The stamp is the last line of the file, so that both are replaced atomically and line numbers stay. */
export function stamped(text: string, { version, ring }: Stamp): string {
  const plain = unstamped(text);
  const versioned =
    plain.search(VERSION) >= 0
      ? plain.replace(VERSION, (_, key: string) => `${key}${version}`)
      : plain.replace(
          TOTEM,
          (line, end: string, indent: string) => `${line}${indent}config_version: ${version}${end}`,
        );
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
  return BigInt([...text.matchAll(VERSION)].at(-1)?.[2] ?? 0);
}

/** Whether a node with this version and stamp has to install the file with the stamp `offered`. */
export function supersedes(offered: Stamp, version: bigint, own: Stamp | undefined): boolean {
  if (BigInt(offered.version) !== version) return BigInt(offered.version) > version;
  return own?.version === offered.version && offered.ring > own.ring;
}

function checksum(text: string): string {
  return createHash('sha256').update(text).digest('hex').slice(0, 16);
}

/** The text as a diff may show it: without the stamp, the version that apply sets, and a key that stands in the file. */
export function comparable(text: string): string {
  return unstamped(normalised(text))
    .replace(VERSION, '$1(automatic)')
    .replace(/^([ \t]*key[ \t]*:).*$/gm, '$1 (hidden)');
}
