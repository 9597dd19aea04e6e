import type { FileHandle } from 'node:fs/promises';
import { Kind, MAGIC } from './backup-format.js';
import { BackupReader } from './backup-reader.js';
import { keyText } from './format.js';

const CHUNK_BYTES = 1024 * 1024;
/** Far more than any key or entry of an engine with tables. */
const MAX_PART_BYTES = 16 * 1024 * 1024;
const ENTRY = '/';

/**
 * Streams the entries of one engine from a backup, without loading the file.
 * @throws RangeError with what is wrong, at the latest after the last entry
 */
export async function* backupEntries(file: FileHandle, engine: string): AsyncGenerator<Uint8Array, void> {
  if ((await file.stat()).size < MAGIC.length) throw new RangeError('it does not begin as a backup');
  const reader = new BackupReader(chunksOf(file));
  const engines: string[] = [];
  for await (const { kind, keySize, valueSize } of reader.frames()) {
    if (keySize > MAX_PART_BYTES) throw new RangeError('it is damaged');
    const key = keyText(await reader.take(keySize));
    if (kind === Kind.store) engines.push(key);
    const isEntry = kind === Kind.record && engines.at(-1) === engine && key.startsWith(ENTRY);
    if (isEntry && valueSize <= MAX_PART_BYTES) yield await reader.take(valueSize);
    else await reader.skip(valueSize);
  }
  if (!engines.includes(engine))
    throw new RangeError(`it has no engine "${engine}", only ${engines.join(', ')}`);
}

/** Reads a file from its beginning. A read stream would close the file, which the caller may want to read again. */
async function* chunksOf(file: FileHandle): AsyncGenerator<Buffer, void> {
  for (let position = 0; ;) {
    const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, position);
    if (bytesRead === 0) return;
    position += bytesRead;
    yield buffer.subarray(0, bytesRead);
  }
}
