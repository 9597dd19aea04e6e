import { randomBytes } from 'node:crypto';
import { readFileSync, renameSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

/** The size of a key from corosync-keygen. */
const KEY_BYTES = 256;

/** Returns lines for the section `totem` of a node with this folder. */
export function encryption(folder: string): string[] {
  return ['crypto_cipher: aes256', 'crypto_hash: sha256', `keyfile: ${join(folder, 'authkey')}`];
}

export function newKey(): Buffer {
  return randomBytes(KEY_BYTES);
}

/** Replaces the key in one step, so that a daemon never reads half of it. */
export function writeKey(folder: string, key: Buffer): void {
  writeFileSync(join(folder, 'authkey.new'), key, { mode: 0o400 });
  renameSync(join(folder, 'authkey.new'), join(folder, 'authkey'));
}

export function readKey(folder: string): Buffer {
  return readFileSync(join(folder, 'authkey'));
}
