import { createHash } from 'node:crypto';
import { mkdtemp, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backupEntries } from '@coterie/store-leveldb/client';

export const [END, STORE, RECORD] = [0, 1, 2];

export const sealed = (body: Uint8Array): Buffer =>
  Buffer.concat([body, createHash('sha256').update(body).digest()]);

/** Encodes a frame without the product's code, because released backups must stay readable. */
export function frame(kind: number, key: string | Buffer, value: string | Buffer = ''): Buffer {
  const keyBytes = typeof key === 'string' ? Buffer.from(key, 'utf16le').swap16() : key;
  const header = Buffer.alloc(12);
  [kind, keyBytes.length, value.length].forEach((field, i) => header.writeUInt32LE(field, 4 * i));
  return Buffer.concat([header, keyBytes, Buffer.from(value)]);
}

export const fileWith = (...frames: Buffer[]): Buffer =>
  sealed(Buffer.concat([Buffer.from('coterie backup 1\n'), ...frames, frame(END, '')]));

/** Returns the entries of an engine in a file with these bytes, which is read `passes` times. */
export async function entriesOf(bytes: Buffer, engine = 'rows', passes = 1): Promise<string[]> {
  const folder = await mkdtemp(join(tmpdir(), 'coterie-store-'));
  await using file = await open(join(folder, 'file'), 'w+');
  await rm(folder, { recursive: true });
  await file.writeFile(bytes);
  const entries: Uint8Array[] = [];
  while (passes-- > 0) for await (const entry of backupEntries(file, engine)) entries.push(entry);
  return entries.map((entry) => Buffer.from(entry).toString());
}
