/*
 * corosync runs in plaintext if the line that asks for encryption has a mistake. Whoever wrote that line believes that
 * the packets are protected, so Coterie refuses the file.
 */
import { ownCipher, type ChosenTransport } from './capabilities.js';
import { DEFAULT_TRANSPORT } from './compatibility.js';
import type { Entry, Section } from './corosync-conf.js';
import { cryptoOf } from './crypto.js';
import { closestName } from './did-you-mean.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';
import type { TotemSection } from './totem-section.js';

const SWITCHES = ['secauth', 'crypto_cipher', 'crypto_hash'];
const KEYS = ['keyfile', 'key'];
const OFF = /^["']?(none|no|off|false|0)\b/i;
const CIPHER = /^["']?aes[-_]?(128|192|256)/i;

/** Reports each line that asks for an encryption that the nodes would not use. Returns whether there is one. */
export function checkWantedEncryption(
  root: Section,
  totem: TotemSection,
  transport: ChosenTransport,
  problems: Problems,
): boolean {
  const { cipher, hash } = cryptoOf(totem);
  if (cipher !== 'none' || ownCipher(transport, totem) !== undefined) return false;
  const entries = entriesOf(root);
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
