import assert from 'node:assert/strict';
import { createHash } from 'node:crypto';
import type { StoreRecord } from '@coterie/sdk';
import { type Material, Mutator } from '@coterie/test-support/hostile-input/mutate';
import type * as files from '../../../packages/store-leveldb/dist/backup-file.js';
import type * as format from '../../../packages/store-leveldb/dist/backup-format.js';
import { privateModule } from '../private-module.js';
import { decoder, type Target } from '../target.js';

const { readBackup } = await privateModule<typeof files>('store-leveldb', 'backup-file');
const { backupParts } = await privateModule<typeof format>('store-leveldb', 'backup-format');

type Stores = Map<string, StoreRecord[]>;

const bodyOf = (stores: Stores): Buffer => Buffer.concat([...backupParts(stores)]);
const hashOf = (body: Uint8Array): Buffer => createHash('sha256').update(body).digest();

const records: StoreRecord[] = [
  ['a', Buffer.alloc(40, 1)],
  ['\ud800', Buffer.alloc(0)],
  ['', Buffer.of(2)],
];
const original = bodyOf(
  new Map([
    ['shop', records],
    ['locks', records],
  ]),
);
const material: Material = {
  seeds: [original, bodyOf(new Map([['shop', records]])), bodyOf(new Map([['../shop', records]]))],
  numbers: [0, 1, 2, 8, 40],
};
const mutator = new Mutator(2000);

/** Returns the reason if the file is refused. */
async function read(body: Uint8Array, hash: Buffer, chunkBytes = Infinity): Promise<Stores | string> {
  const file = Buffer.concat([body, hash]);
  async function* chunks(): AsyncGenerator<Buffer> {
    for (let at = 0; at < file.length; at += chunkBytes) yield file.subarray(at, at + chunkBytes);
  }
  return readBackup(chunks()).catch((error: Error) => {
    // Any other message is that of a crash, and tells an operator nothing.
    assert.match(error.message, /^its? /);
    return error.message;
  });
}

/** An input is a backup without its hash. It is tried with a matching hash, and with that of the undamaged file. */
export const backups: Target = decoder({
  name: 'backups',
  about: 'damaged and forged backups',
  inputs: 500_000,
  expected: ['taken', 'it is damaged', 'it is cut short or damaged', 'its checksum is wrong'],
  generate: (random) => mutator.next(random, material),
  async decode(body) {
    const stores = await read(body, hashOf(body));
    assert.deepEqual(await read(body, hashOf(body), 13), stores, 'the size of the chunks matters');
    if (typeof stores === 'string') return stores;
    assert.equal(
      typeof (await read(body, hashOf(original))) !== 'string',
      original.equals(body),
      'damage is not noticed',
    );
    for (const name of stores.keys()) assert.match(name, /^[a-z0-9-]+$/);
    const again = bodyOf(stores);
    assert.deepEqual(
      await read(again, hashOf(again)),
      new Map([...stores].filter(([, rows]) => rows.length > 0)),
    );
    return 'taken';
  },
});
