import { createHash, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { CoterieError } from '@coterie/sdk';
import { isMisdecoded, NOT_TEXT } from '@coterie/sdk/host';
import '../../errors.js';

/** What the token of an invitation holds. The key of the cluster is not part of it. */
export interface Token {
  readonly address: string;
  readonly port: number;
  /** The PSK identity, which TLS sends in the clear. */
  readonly id: string;
  /** The pre-shared key. */
  readonly secret: Buffer;
  /**
   * The fingerprint of the cluster's key. It distinguishes the files of an interrupted join from those of another
   * cluster.
   */
  readonly fingerprint: string;
}

const PREFIX = 'cot1_';
/** Offsets of the fields. The id is first. */
const SECRET = 4;
const FINGERPRINT = 28;
const PORT = 36;
const ADDRESS = 38;
const CHECKSUM = 4;
/** Characters that a token may take, with all that wrapping adds. */
const MAX_LENGTH = 1000;

export function fingerprintOf(key: Uint8Array): string {
  return createHash('sha256')
    .update(key)
    .digest()
    .toString('hex', 0, PORT - FINGERPRINT);
}

/** The secret ends with a checksum of the other fields, and the id is a checksum of the secret. */
export function newToken(address: string, port: number, fingerprint: string): Token {
  const secret = Buffer.concat([
    randomBytes(FINGERPRINT - SECRET - CHECKSUM),
    checksumOf(`${fingerprint} ${port} ${address}`),
  ]);
  return { address, port, fingerprint, id: checksumOf(secret).toString('hex'), secret };
}

export function formatToken({ id, secret, fingerprint, port, address }: Token): string {
  const fields = [
    Buffer.from(id, 'hex'),
    secret,
    Buffer.from(fingerprint, 'hex'),
    Buffer.of(port >> 8, port & 0xff),
    Buffer.from(address),
  ];
  return PREFIX + Buffer.concat(fields).toString('base64url');
}

/**
 * Finds a token in what was pasted: also in quotes, in its command, or wrapped over several lines.
 * @throws CoterieError COTERIE_E_INVITATION
 */
export function parseToken(pasted: string): Token {
  if (!pasted.includes(PREFIX) && isMisdecoded(pasted)) throw invalid(`the token ${NOT_TEXT}`);
  if (!pasted.includes(PREFIX)) throw invalid(`this is not a token: copy all of it, from "${PREFIX}" on`);
  const token = tokenIn(pasted);
  if (token !== undefined) return token;
  throw invalid('this is not a whole token: its end is missing, or a character has changed. Copy it again');
}

/** Makes one argument of a token that was wrapped, because a part that begins with "-" would pass for a flag. */
export function unwrapToken(argv: readonly string[]): string[] {
  const first = argv.findIndex((word) => word.includes(PREFIX));
  if (first < 0) return [...argv];
  let text = '';
  for (let last = first; last < argv.length && text.length < MAX_LENGTH; last++) {
    text += argv[last]!;
    if (tokenIn(text) !== undefined) return argv.toSpliced(first, last - first + 1, text);
  }
  return [...argv];
}

function tokenIn(pasted: string): Token | undefined {
  const start = pasted.indexOf(PREFIX);
  let text = '';
  for (const [piece] of pasted.slice(start + PREFIX.length, start + MAX_LENGTH).matchAll(/[\w-]+/g)) {
    const token = decoded((text += piece));
    if (token !== undefined && isIntact(token)) return token;
  }
  return undefined;
}

function decoded(text: string): Token | undefined {
  const bytes = Buffer.from(text, 'base64url');
  const address = bytes.toString('latin1', ADDRESS);
  if (isIP(address) === 0) return undefined;
  return {
    id: bytes.toString('hex', 0, SECRET),
    secret: bytes.subarray(SECRET, FINGERPRINT),
    fingerprint: bytes.toString('hex', FINGERPRINT, PORT),
    port: bytes.readUInt16BE(PORT),
    address,
  };
}

function isIntact({ id, secret, fingerprint, port, address }: Token): boolean {
  return (
    id === checksumOf(secret).toString('hex') &&
    secret.subarray(-CHECKSUM).equals(checksumOf(`${fingerprint} ${port} ${address}`))
  );
}

function checksumOf(data: string | Buffer): Buffer {
  return createHash('sha256').update(data).digest().subarray(0, CHECKSUM);
}

function invalid(message: string): CoterieError {
  return new CoterieError('COTERIE_E_INVITATION', message);
}
