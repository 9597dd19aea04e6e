import { createCipheriv, createDecipheriv, createECDH, hkdfSync } from 'node:crypto';

const CIPHER = 'aes-256-gcm';
const TAG = 16;
/** Each pair of exchanges seals one message, so the nonce may be constant. */
const NONCE = Buffer.alloc(12);

/**
 * One side of an ephemeral Diffie-Hellman exchange. The ring alone would not keep a new key from somebody who has the
 * old one and records the packets, such as a removed machine. All texts are base64.
 */
export class KeyExchange {
  private readonly ecdh = createECDH('prime256v1');
  readonly publicKey: string = this.ecdh.generateKeys('base64');

  /** @throws Error if `peer` is no public key */
  seal(peer: string, secret: Uint8Array): string {
    const cipher = createCipheriv(CIPHER, this.sharedWith(peer), NONCE);
    return Buffer.concat([cipher.update(secret), cipher.final(), cipher.getAuthTag()]).toString('base64');
  }

  /** @throws Error if `peer` has not sealed it for this side */
  open(peer: string, sealed: string): Buffer {
    const bytes = Buffer.from(sealed, 'base64');
    const decipher = createDecipheriv(CIPHER, this.sharedWith(peer), NONCE, { authTagLength: TAG });
    decipher.setAuthTag(bytes.subarray(-TAG));
    return Buffer.concat([decipher.update(bytes.subarray(0, -TAG)), decipher.final()]);
  }

  private sharedWith(peer: string): Buffer {
    const secret = this.ecdh.computeSecret(peer, 'base64');
    return Buffer.from(hkdfSync('sha256', secret, '', 'coterie key rotation', 32));
  }
}
