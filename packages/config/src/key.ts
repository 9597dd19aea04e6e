import { chosenTransport } from './capabilities.js';
import type { KeyFile, LoadInput, Source } from './configuration.js';
import { parseCorosyncConf, sectionsOf, valueOf } from './corosync-conf.js';
import { cryptoOf, leavesCipherOpen, needsKey, type CryptoEntries } from './crypto.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { SharedKey } from './shared-key.js';
import type { TotemSection } from './totem-section.js';

/** The key file if the configuration has neither a key nor the path of one. */
const DEFAULT_FILE = '/etc/corosync/authkey';
/** Relative paths start from this folder, as in corosync (main in main.c). */
const STATE_DIR = '/var/lib/corosync';
/** The smallest and the largest number of bytes of a key (TOTEM_PRIVATE_KEY_LEN_MIN and _MAX of totem.h). */
const MIN_KEY_BYTES = 128;
const MAX_KEY_BYTES = 4096;

/**
 * Returns the file with the shared key, for {@link LoadInput.key}. Returns undefined if the configuration needs no key,
 * and if the existence of a key would not make it ambiguous.
 */
export function keyFileOf(source: Source & Pick<LoadInput, 'capabilities'>): string | undefined {
  const { root, problems } = parseCorosyncConf(source);
  if (problems.failed) return undefined;
  const totem = sectionsOf(root, 'totem');
  const read = (name: string) => valueOf(totem, name);
  const crypto = {
    ...{ secauth: read('secauth'), crypto_cipher: read('crypto_cipher'), crypto_hash: read('crypto_hash') },
  } as CryptoEntries;
  const transport = chosenTransport(totem, source);
  const isSealed = transport.encryption && needsKey(cryptoOf(crypto));
  if (!isSealed && !leavesCipherOpen(crypto, transport)) return undefined;
  const file = read('keyfile');
  if (file === undefined) return read('key') === undefined ? DEFAULT_FILE : undefined;
  const folder = valueOf(sectionsOf(root, 'system'), 'state_dir') ?? STATE_DIR;
  return file.startsWith('/') ? file : `${folder}/${file}`;
}

/**
 * Finds the key in corosync's order (totem_config_keyread): `keyfile`, `key`, the default file. Returns undefined if
 * there is none, and the reason is reported.
 */
export function sharedKey(
  totem: Interpreted,
  { key: file, readableByOthers }: Source & { readonly key?: KeyFile },
  problems: Problems,
): SharedKey | undefined {
  const { keyfile, key } = totem.value as TotemSection;
  if (keyfile === undefined && key !== undefined) {
    const line = totem.lines.get('/key') ?? 0;
    if (readableByOthers) exposed('this file, which has the key of the cluster,', line, problems);
    // In corosync the zero after the text is part of the key.
    return checked(Buffer.from(`${key}\0`), 'totem.key', line, problems);
  }
  const needs = ['keyfile', 'crypto_cipher', 'crypto_hash', 'secauth'].map((name) =>
    totem.lines.get(`/${name}`),
  );
  const line = needs.find((each) => each !== undefined) ?? 0;
  if (file?.bytes === undefined) {
    const what = `the key of the cluster, ${file?.file ?? keyfile ?? DEFAULT_FILE}, cannot be read`;
    const why = file?.fault === undefined ? '' : `: ${file.fault}`;
    problems.error(
      'COTERIE_E_CONFIG_KEY',
      line,
      `${what}${why}. Copy it from another node; for a new cluster "coterie keygen" or "corosync-keygen" makes one.`,
    );
    return undefined;
  }
  if (file.readableByOthers) exposed(`${file.file}, the key of the cluster,`, line, problems);
  return checked(file.bytes, file.file, line, problems);
}

function checked(bytes: Uint8Array, place: string, line: number, problems: Problems): SharedKey | undefined {
  if (bytes.length >= MIN_KEY_BYTES) return new SharedKey(bytes);
  problems.error(
    'COTERIE_E_CONFIG_KEY',
    line,
    `${place} has ${bytes.length} bytes; the key of a cluster has ${MIN_KEY_BYTES} to ${MAX_KEY_BYTES}. "coterie keygen" or "corosync-keygen" makes one.`,
  );
  bytes.fill(0);
  return undefined;
}

function exposed(what: string, line: number, problems: Problems): void {
  problems.warning(
    'COTERIE_W_CONFIG_KEY_EXPOSED',
    line,
    `${what} can be read by every user of this machine.`,
  );
}
