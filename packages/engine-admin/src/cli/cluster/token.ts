import { createHash, randomBytes } from 'node:crypto';
import { isIP } from 'node:net';
import { CoterieError } from '@coterie/sdk';
import '../../errors.js';

/** What the token of an invitation holds. The key of the cluster is not part of it. */
export interface Token {
  readonly address: string;
  readonly port: number;
  /** The PSK identity, which TLS sends in the clear. */
  readonly id: string;
  /** The pre-shared key. */
  readonly secret: Buffer;
  /** Of the cluster's key. It tells the files of an interrupted join from those of another cluster. */
  readonly fingerprint: string;
}

const PREFIX = 'cot1_';
/** Offsets of the fields. The id is first. */
const [SECRET, FINGERPRINT, PORT, ADDRESS] = [4, 28, 36, 38];

export function fingerprintOf(key: Uint8Array): string {
  return createHash('sha256')
    .update(key)
    .digest()
    .toString('hex', 0, PORT - FINGERPRINT);
}

export function newToken(address: string, port: number, fingerprint: string): Token {
  return {
    address,
    port,
    fingerprint,
    id: randomBytes(SECRET).toString('hex'),
    secret: randomBytes(FINGERPRINT - SECRET),
  };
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

/** @throws CoterieError COTERIE_E_INVITATION */
export function parseToken(text: string): Token {
  const bytes = Buffer.from(text.slice(PREFIX.length), 'base64url');
  const address = bytes.toString('latin1', ADDRESS);
  if (!text.startsWith(PREFIX) || isIP(address) === 0)
    throw new CoterieError(
      'COTERIE_E_INVITATION',
      `this is not a whole token: copy all of it, from "${PREFIX}" on`,
    );
  return {
    id: bytes.toString('hex', 0, SECRET),
    secret: bytes.subarray(SECRET, FINGERPRINT),
    fingerprint: bytes.toString('hex', FINGERPRINT, PORT),
    port: bytes.readUInt16BE(PORT),
    address,
  };
}
