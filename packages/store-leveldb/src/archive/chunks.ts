/*
 * A log consists of chunks. A chunk is the line `FOLLOWS POSITION FIRST_TIME LAST_TIME BYTES CRC`, and its commits,
 * which are compressed with Brotli. Each commit is the line `POSITION TIME GENERATION CHARS`, and its text.
 */
import { open } from 'node:fs/promises';
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompressSync, constants, crc32 } from 'node:zlib';
import type { Commit } from '@coterie/sdk';
import { countOf, type Range } from './positions.js';

/** A commit as a log stores it. The folder of the log names its history. */
export type LoggedCommit = Omit<Commit, 'history'>;

export interface Chunk extends Range {
  readonly file: string;
  /** The offset of the line in the file, and the size including the line. */
  readonly offset: number;
  readonly bytes: number;
}

const LINE = /^(\d+\.\d+) (\d+\.\d+) (\d+) (\d+) (\d+) \d+\n/;
const MAX_LINE_BYTES = 160;
const WINDOW_BYTES = 64 * 1024;
/** Every node compresses every write, and this is several times faster than the lowest level of gzip. */
const FASTEST = { [constants.BROTLI_PARAM_QUALITY]: 0, [constants.BROTLI_PARAM_LGWIN]: 18 };

/** @param commits at least one, of which each follows the one before it */
export async function encodeChunk(commits: readonly LoggedCommit[]): Promise<Buffer> {
  let room = 0;
  for (const { text } of commits) room += MAX_LINE_BYTES + 3 * text.length;
  // Joining the texts first would copy them once more.
  const plain = Buffer.allocUnsafe(room);
  let size = 0;
  for (const { position, time, generation, text } of commits) {
    size += plain.write(`${position} ${time} ${generation} ${text.length}\n`, size, 'latin1');
    size += plain.write(text, size);
  }
  const options = { params: FASTEST, chunkSize: Math.max(1024, size >> 1) };
  const body = await promisify(brotliCompress)(plain.subarray(0, size), options);
  const [first, last] = [commits[0]!, commits.at(-1)!];
  const fields = `${first.follows} ${last.position} ${first.time} ${last.time} ${body.length}`;
  return Buffer.concat([Buffer.from(`${fields} ${crc32(body, crc32(fields))}\n`), body]);
}

/** Reads the line at the start of these bytes. Returns undefined if there is none. */
export function chunkAt(start: Buffer, file: string, offset: number): Chunk | undefined {
  const match = LINE.exec(start.toString('latin1', 0, MAX_LINE_BYTES));
  if (match === null) return undefined;
  const [line, follows, position, first, last, size] = match as unknown as string[];
  // Whoever walks back from chunk to chunk relies on falling counts to reach an end.
  if (follows !== position && countOf(follows!) >= countOf(position!)) return undefined;
  const [firstTime, lastTime, bytes] = [Number(first), Number(last), line!.length + Number(size)];
  return { follows: follows!, position: position!, firstTime, lastTime, file, offset, bytes };
}

/** Returns the compressed commits of a whole chunk, or undefined if its checksum is wrong. */
export function bodyOf(chunk: Buffer): Buffer | undefined {
  const end = chunk.indexOf('\n');
  const space = chunk.lastIndexOf(' ', end);
  const body = chunk.subarray(end + 1);
  const checksum = crc32(body, crc32(chunk.subarray(0, space)));
  return chunk.toString('latin1', space + 1, end) === `${checksum}` ? body : undefined;
}

/**
 * Yields the chunks of a log without checking them. The log ends at its first incomplete chunk.
 * @param damaged receives the offset of a line that is complete but malformed, and so hides the rest of the log
 */
export async function* chunksIn(
  file: string,
  damaged?: (offset: number) => void,
): AsyncGenerator<Chunk, void> {
  await using handle = await open(file);
  const { size } = await handle.stat();
  const buffer = Buffer.allocUnsafe(WINDOW_BYTES);
  let [start, end] = [0, 0];
  for (let offset = 0; offset < size;) {
    if (offset + MAX_LINE_BYTES > end && end < size)
      [start, end] = [offset, offset + (await handle.read(buffer, 0, WINDOW_BYTES, offset)).bytesRead];
    const rest = buffer.subarray(offset - start, end - start);
    const chunk = chunkAt(rest, file, offset);
    if (chunk === undefined && rest.includes('\n')) damaged?.(offset);
    if (chunk === undefined || (offset += chunk.bytes) > size) return;
    yield chunk;
  }
}

/** Reads the bytes of a chunk, or a part of them. */
export async function bytesOf({ file, offset, bytes }: Chunk, skip = 0, most = Infinity): Promise<Buffer> {
  await using handle = await open(file);
  const length = Math.max(0, Math.min(most, bytes - skip));
  const { buffer, bytesRead } = await handle.read(Buffer.allocUnsafe(length), 0, length, offset + skip);
  return buffer.subarray(0, bytesRead);
}

/** Returns the commits of a chunk, the oldest first, or undefined if it is damaged. @throws the error of node:fs */
export async function commitsOf(chunk: Chunk): Promise<LoggedCommit[] | undefined> {
  const body = bodyOf(await bytesOf(chunk));
  if (body === undefined) return undefined;
  const all = brotliDecompressSync(body, { chunkSize: Math.max(16_384, 8 * body.length) }).toString();
  const commits: LoggedCommit[] = [];
  for (let at = 0, { follows } = chunk; at < all.length;) {
    const start = all.indexOf('\n', at) + 1;
    const [position = '', time, generation, chars] = all.slice(at, start - 1).split(' ');
    if (start === 0 || !(Number(chars) >= 0)) return undefined;
    at = start + Number(chars);
    const text = all.slice(start, at);
    commits.push({ follows, position, time: Number(time), generation: Number(generation), text });
    follows = position;
  }
  return commits;
}

/**
 * Returns the chunks of which these bytes consist, or undefined if one of them is incomplete or damaged.
 * @param offset the place of the bytes in the file
 */
export function splitChunks(bytes: Buffer, file: string, offset: number): Chunk[] | undefined {
  const chunks: Chunk[] = [];
  for (let at = 0; at < bytes.length;) {
    const chunk = chunkAt(bytes.subarray(at), file, offset + at);
    if (chunk === undefined || bodyOf(bytes.subarray(at, (at += chunk.bytes))) === undefined)
      return undefined;
    chunks.push(chunk);
  }
  return chunks;
}
