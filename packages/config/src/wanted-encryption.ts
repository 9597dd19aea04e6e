/*
 * corosync runs in plaintext if the line that asks for encryption has a mistake, or if another line cancels it. Whoever
 * wrote that line believes that the packets are protected, so Coterie refuses the file. It also refuses a file that only
 * some releases of corosync encrypt.
 */
import { ownCipher, type ChosenTransport } from './capabilities.js';
import { DEFAULT_TRANSPORT } from './compatibility.js';
import type { KeyFile } from './configuration.js';
import type { Entry, Section } from './corosync-conf.js';
import { cryptoOf, leavesCipherOpen } from './crypto.js';
import { closestName } from './did-you-mean.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import type { TotemSection } from './totem-section.js';

const SWITCHES = ['secauth', 'crypto_cipher', 'crypto_hash'];
const KEYS = ['keyfile', 'key'];
const OFF = /^["']?(none|no|off|false|0)\b/i;
const CIPHER = /^["']?aes[-_]?(128|192|256)/i;

/** Reports a file whose author may expect an encryption that the nodes would not use. Returns whether it is one. */
export function checkWantedEncryption(
  root: Section,
  totem: Interpreted,
  transport: ChosenTransport,
  keyFile: KeyFile | undefined,
  problems: Problems,
): boolean {
  const section = totem.value as TotemSection;
  if (cryptoOf(section).cipher !== 'none' || ownCipher(transport, section) !== undefined) return false;
  const entries = entriesOf(root);
  return (
    checkMistakes(entries, section, transport, problems) ||
    checkCancelled(entries, totem, transport, problems) ||
    checkAmbiguous(totem, transport, keyFile, problems)
  );
}

/** Reports each line that asks for encryption, but has no effect because of a mistake. */
function checkMistakes(
  entries: readonly PlacedEntry[],
  section: TotemSection,
  transport: ChosenTransport,
  problems: Problems,
): boolean {
  const { hash } = cryptoOf(section);
  const isChosen = entries.some(
    ({ key, value, isRead }) =>
      isRead && (key === 'crypto_cipher' || (SWITCHES.includes(key) && OFF.test(value))),
  );
  const instead = transport.encryption ? '' : `"transport: ${DEFAULT_TRANSPORT}", `;
  const mistakes = entries.flatMap((entry) => {
    const mistake = mistakeIn(entry, isChosen || hash !== 'none');
    return mistake === undefined ? [] : { entry, mistake };
  });
  for (const { entry, mistake } of mistakes)
    problems.error(
      'COTERIE_E_CONFIG_PLAINTEXT',
      entry.line,
      `${mistake}, so the nodes would send their packets unencrypted. To encrypt them, write ${instead}"crypto_cipher: aes256" and "crypto_hash: sha256" into "totem". If the network is trusted, remove this line and write "crypto_cipher: none".`,
    );
  return mistakes.length > 0;
}

/** Reports a valid line that asks for encryption, although no cipher results from all lines together. */
function checkCancelled(
  entries: readonly PlacedEntry[],
  { value, lines }: Interpreted,
  transport: ChosenTransport,
  problems: Problems,
): boolean {
  const section = value as TotemSection;
  const { hash } = cryptoOf(section);
  // "secauth: on" with "crypto_cipher: none" asks for a hash alone.
  const authenticates = section.secauth === 'on' && hash !== 'none';
  const asking = entries.find(
    ({ key, value: text, isRead }) =>
      isRead &&
      (key === 'secauth' ? text === 'on' && !authenticates : key === 'crypto_cipher' && CIPHER.test(text)),
  );
  // If the transport cannot apply the hash, checkCrypto refuses the file for that.
  if (asking === undefined || (!transport.encryption && hash !== 'none')) return false;
  const off = { secauth: section.secauth !== 'on', crypto_cipher: true, crypto_hash: hash === 'none' };
  const cancelling = Object.entries(off)
    .filter(([key, isOff]) => isOff && lines.has(`/${key}`) && (key !== 'secauth' || asking.key === key))
    .map(([key]) => `"${key}: ${key === 'secauth' ? 'off' : 'none'}"`)
    .join(' and ');
  const what = `totem.${asking.key} asks for encryption, but is cancelled by ${cancelling}, so the nodes`;
  if (transport.encryption)
    problems.error(
      'COTERIE_E_CONFIG_PLAINTEXT',
      asking.line,
      `${what} would send their packets unencrypted. To encrypt them, remove ${cancelling} on every node. To keep them unencrypted, remove this line.`,
    );
  // Proxmox VE writes "secauth: on", so its users cancel that line on purpose when they choose udp or udpu.
  else
    problems.warning(
      'COTERIE_W_CONFIG_PLAINTEXT',
      asking.line,
      `${what} send their packets unencrypted. Transport ${transport.name} cannot encrypt them: use "transport: ${DEFAULT_TRANSPORT}" for that, or remove this line if the network is trusted.`,
    );
  return true;
}

/** Reports a file that corosync 3.2 would encrypt. Without a key, 3.2 does not start, so the file is one for 3.1. */
function checkAmbiguous(
  { value, lines }: Interpreted,
  transport: ChosenTransport,
  keyFile: KeyFile | undefined,
  problems: Problems,
): boolean {
  const section = value as TotemSection;
  if (!leavesCipherOpen(section, transport)) return false;
  const hasKey = keyFile === undefined ? section.key !== undefined : (keyFile.bytes ?? keyFile.exists);
  if (!hasKey) return false;
  const choice = (cipher: string, hash: string): string =>
    `"crypto_cipher: ${cipher}" and "crypto_hash: ${section.crypto_hash ?? hash}"`;
  problems.error(
    'COTERIE_E_CONFIG_PLAINTEXT',
    lines.get('/crypto_hash') ?? lines.get('') ?? 0,
    `totem names no cipher, but the key ${keyFile?.file ?? 'totem.key'} exists. corosync 3.2 encrypts the packets with such a file, whereas corosync 3.1 and earlier releases of Coterie do not. Write into "totem" what the other nodes do: ${choice('aes256', 'sha256')} to encrypt, or ${choice('none', 'none')} to send the packets unencrypted.`,
  );
  return true;
}

interface PlacedEntry extends Entry {
  /** Whether the entry is directly in the section `totem`, where these settings are read. */
  readonly isRead: boolean;
}

/** Returns the entries in `totem`, in its subsections, and outside of all sections. */
function entriesOf(root: Section): PlacedEntry[] {
  const within = ({ items }: Section, isRead: boolean): PlacedEntry[] =>
    items.flatMap((item) => (item.kind === 'entry' ? { ...item, isRead } : within(item, false)));
  return root.items.flatMap((item) => {
    if (item.kind === 'entry') return { ...item, key: item.key.replace(/^totem\./, ''), isRead: false };
    return item.name === 'totem' ? within(item, true) : [];
  });
}

/**
 * The message quotes no value, because a key may stand in the wrong line.
 * @param isChosen whether the file says in a valid way how its packets are protected
 */
function mistakeIn({ key, value, isRead }: PlacedEntry, isChosen: boolean): string | undefined {
  if (OFF.test(value) && !KEYS.includes(key)) return undefined;
  if (isRead && key === 'secauth')
    return value === 'on' ? undefined : 'totem.secauth counts as off unless its value is exactly "on"';
  if (isRead && SWITCHES.includes(key)) return undefined;
  const meant = KEYS.includes(key) ? key : closestName(key, [...SWITCHES, 'keyfile']);
  if (meant !== undefined && KEYS.includes(meant))
    return isChosen ? undefined : `${shown(key)} does not turn encryption on`;
  if (meant === key) return `${shown(key)} has no effect outside of the section "totem"`;
  return meant !== undefined || CIPHER.test(value) ? `there is no setting ${shown(key)}` : undefined;
}
