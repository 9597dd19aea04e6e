import { createHash } from 'node:crypto';
import type { FileHandle } from 'node:fs/promises';
import { FRAME_SIZE, Frame, HASH, Kind, MAGIC } from './backup-format.js';
import { decode, keyText } from './format.js';

const CHUNK_BYTES = 1024 * 1024;
/** Far more than any key or entry of an engine with tables. */
const MAX_PART_BYTES = 16 * 1024 * 1024;
const ENTRY = '/';

/**
 * Streams the entries of one engine from a backup, without loading the file.
 * @throws RangeError with what is wrong, at the latest after the last entry
 */
export async function* backupEntries(file: FileHandle, engine: string): AsyncGenerator<Uint8Array, void> {
  const reader = new Reader(file, (await file.stat()).size);
  if (reader.left < MAGIC.length || !MAGIC.equals(await reader.take(MAGIC.length)))
    throw new RangeError('it does not begin as a backup');
  const engines: string[] = [];
  for (;;) {
    const { kind, keySize, valueSize } = decode(Frame, await reader.take(FRAME_SIZE))!;
    if (kind === Kind.end) break;
    if (kind > Kind.record || keySize % 2 !== 0 || keySize > MAX_PART_BYTES)
      throw new RangeError('it is damaged');
    const key = keyText(await reader.take(keySize));
    if (kind === Kind.store) engines.push(key);
    if (
      kind === Kind.record &&
      engines.at(-1) === engine &&
      key.startsWith(ENTRY) &&
      valueSize <= MAX_PART_BYTES
    )
      yield await reader.take(valueSize);
    else await reader.skip(valueSize);
  }
  const digest = reader.hash.copy().digest();
  if (reader.left !== digest.length || !digest.equals(await reader.take(digest.length)))
    throw new RangeError('its checksum is wrong');
  if (!engines.includes(engine))
    throw new RangeError(`it has no engine "${engine}", only ${engines.join(', ')}`);
}

class Reader {
  readonly hash = createHash(HASH);
  private buffer = Buffer.alloc(0);
  private position = 0;

  /** @param left the bytes that have not been taken */
  constructor(
    private readonly file: FileHandle,
    public left: number,
  ) {}

  async take(size: number): Promise<Buffer> {
    while (this.buffer.length < size) {
      const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
      const { bytesRead } = await this.file.read(chunk, 0, CHUNK_BYTES, this.position);
      if (bytesRead === 0) throw new RangeError('it is cut short or damaged');
      this.position += bytesRead;
      this.buffer = Buffer.concat([this.buffer, chunk.subarray(0, bytesRead)]);
    }
    const bytes = this.buffer.subarray(0, size);
    this.buffer = this.buffer.subarray(size);
    this.left -= size;
    this.hash.update(bytes);
    return bytes;
  }

  async skip(size: number): Promise<void> {
    for (; size > 0; size -= CHUNK_BYTES) await this.take(Math.min(size, CHUNK_BYTES));
  }
}
