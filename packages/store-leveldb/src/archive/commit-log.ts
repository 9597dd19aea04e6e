import { randomBytes } from 'node:crypto';
import { open, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { syncFolder } from '../folders.js';
import { bytesOf, encodeChunk, splitChunks, type Chunk, type LoggedCommit } from './chunks.js';
import type { Disk } from './disk.js';
import { eachChunk, logName, timeInName } from './files.js';
import { countOf, leadsTo, timeOf } from './positions.js';

const CHUNK_CHARS = 1024 * 1024;
/** Beyond this, a folder that hangs costs commits, which the node copies later, and not the node's memory. */
const MAX_UNWRITTEN_CHARS = 32 * 1024 * 1024;
const COMMIT_OVERHEAD_CHARS = 200;
/** The most that one message carries to another node. Writes wait behind it on the ring. */
export const PART_BYTES = 32 * 1024;

/** The commits of a future chunk. */
interface Unwritten {
  readonly commits: LoggedCommit[];
  /** When the first of them arrived, by the monotonic clock. */
  readonly since: number;
  readonly logTime: number;
  chars: number;
  isClosed: boolean;
}

/** Some bytes of a run of chunks, and the size of that run. */
export interface Part {
  readonly bytes: Buffer;
  readonly total: number;
}

/** The logs in one node's folder, and the commits that have yet to be written to them. */
export class CommitLog {
  /** The index of the logs. Small consecutive chunks share an entry, because a day can have 86,400 of them. */
  spans: Chunk[] = [];
  /** The latest commit, whether or not it was written. */
  last: LoggedCommit | undefined;
  /** The position of the latest commit that this process has written. */
  writtenPosition: string | undefined;
  /** The size of each log. */
  private readonly sizes = new Map<string, number>();
  private readonly unwritten: Unwritten[] = [];
  private hasDropped = false;
  /** The time in the name of the log that gets the next commit. */
  private logTime = Date.now();
  /** The files to which this process appends, by their kind. */
  private readonly tails = new Map<'own' | 'copied', { time: number; file: string; size: number }>();

  constructor(
    private readonly folder: string,
    private readonly disk: Disk,
  ) {}

  /** For how long the oldest unwritten commit has waited. */
  get lagMs(): number {
    const [oldest] = this.unwritten;
    return oldest === undefined ? 0 : performance.now() - oldest.since;
  }

  get isWritten(): boolean {
    return this.unwritten.length === 0 && !this.hasDropped;
  }

  get files(): string[] {
    return [...this.sizes.keys()];
  }

  /** Returns the size of the logs that belong to the backup of this time, or to a later one. */
  bytesSince(time: number): number {
    let bytes = 0;
    for (const [file, size] of this.sizes) if (timeInName(file) >= time) bytes += size;
    return bytes;
  }

  add(commit: LoggedCommit): void {
    const { disk, last, logTime } = this;
    this.last = commit;
    let chunk = this.unwritten.at(-1);
    if (disk.unwrittenChars > MAX_UNWRITTEN_CHARS) {
      this.hasDropped = true;
      if (chunk !== undefined) chunk.isClosed = true;
      return;
    }
    const continues = commit.follows === last?.position && commit.time >= last.time;
    if (!continues || chunk?.isClosed !== false || chunk.logTime !== logTime) {
      // Times never fall within a chunk, so a commit that shifts the time backwards stays alone.
      const isClosed = timeOf(commit.position) < timeOf(commit.follows);
      this.unwritten.push((chunk = { commits: [], since: performance.now(), logTime, chars: 0, isClosed }));
    }
    const chars = commit.text.length + COMMIT_OVERHEAD_CHARS;
    chunk.commits.push(commit);
    chunk.chars += chars;
    chunk.isClosed ||= chunk.chars > CHUNK_CHARS;
    disk.unwrittenChars += chars;
  }

  /** Notes that the engine was still at its last position at this time. */
  announce({ time, generation }: Pick<LoggedCommit, 'time' | 'generation'> = this.last!): void {
    const { position } = this.last!;
    this.add({ follows: position, position, time, generation, text: '' });
  }

  /** Begins the log that belongs to the backup of this time, so that all earlier logs can expire before that backup. */
  rotate(time: number): void {
    this.logTime = time;
    this.announce();
  }

  /** Adds the chunks of existing logs to the index. */
  async load(logs: readonly string[]): Promise<void> {
    this.spans = [];
    this.sizes.clear();
    this.tails.clear();
    for (const log of logs) await eachChunk(log, (chunk) => this.index(chunk));
  }

  forget(files: ReadonlySet<string>): void {
    this.spans = this.spans.filter(({ file }) => !files.has(file));
    for (const file of files) this.sizes.delete(file);
    for (const [kind, { file }] of this.tails) if (files.has(file)) this.tails.delete(kind);
  }

  /** Writes the commits so far, and syncs them. Returns whether some of them lack the commits before them. */
  async write(): Promise<boolean> {
    let hasGap = false;
    for (let left = this.unwritten.length; left > 0; left--) {
      const chunk = this.unwritten[0]!;
      chunk.isClosed = true;
      const { follows } = chunk.commits[0]!;
      hasGap ||= follows !== this.writtenPosition;
      await this.append('own', chunk.logTime, await encodeChunk(chunk.commits));
      this.writtenPosition = chunk.commits.at(-1)!.position;
      this.unwritten.shift();
      this.disk.unwrittenChars -= chunk.chars;
    }
    if (!this.hasDropped) return hasGap;
    // The engine may stay idle from now on, and only a later chunk reveals the gap.
    this.hasDropped = false;
    this.announce();
    return hasGap;
  }

  /** Gives up the commits that are still in memory. */
  discard(): void {
    for (const { chars } of this.unwritten.splice(0)) this.disk.unwrittenChars -= chars;
  }

  /** Appends whole chunks to the log with this time in its name. */
  async append(kind: 'own' | 'copied', time: number, bytes: Buffer): Promise<void> {
    await this.disk.claim(bytes.length);
    const known = this.tails.get(kind);
    const name = (): string => logName(time, randomBytes(4).toString('hex'));
    const tail = known?.time === time ? known : { time, file: join(this.folder, name()), size: 0 };
    // After an error, the file may end with a part of a chunk, behind which no reader would look.
    this.tails.delete(kind);
    await using handle = await open(tail.file, 'a', 0o600);
    if ((await handle.stat()).size !== tail.size) throw new Error(`${tail.file} was deleted or changed`);
    try {
      await handle.appendFile(bytes);
      await handle.datasync();
    } catch (error) {
      // A full volume would otherwise gain a file with each attempt.
      if (tail.size === 0) await rm(tail.file, { force: true });
      throw error;
    }
    if (tail.size === 0) await syncFolder(this.folder);
    for (const chunk of splitChunks(bytes, tail.file, tail.size)!) this.index(chunk);
    tail.size += bytes.length;
    this.tails.set(kind, tail);
  }

  /**
   * Returns a part of the chunks that lead to a position, for another node.
   * @param after that node already has the commits up to this count
   */
  async part(position: string, after: number, skip: number): Promise<Part | undefined> {
    const span = this.spans.findLast((each) => leadsTo(each, position));
    if (span === undefined) return undefined;
    const bytes = await bytesOf(span, skip, PART_BYTES);
    if (span.bytes > PART_BYTES) return { bytes, total: span.bytes };
    const chunks = splitChunks(bytes, span.file, 0) ?? [];
    const last = chunks.find((each) => leadsTo(each, position));
    if (last === undefined) return undefined;
    // Older commits would keep deleted data in the other node's archive for too long.
    const first = chunks.find((each) => each === last || countOf(each.position) > after)!;
    const wanted = bytes.subarray(first.offset, last.offset + last.bytes);
    return { bytes: wanted, total: wanted.length };
  }

  private index(chunk: Chunk): void {
    const { spans } = this;
    const span = spans.at(-1);
    this.sizes.set(chunk.file, chunk.offset + chunk.bytes);
    const continues =
      span?.file === chunk.file &&
      span.position === chunk.follows &&
      span.lastTime <= chunk.firstTime &&
      span.bytes + chunk.bytes <= PART_BYTES &&
      timeOf(span.follows) <= timeOf(span.position) &&
      timeOf(chunk.follows) <= timeOf(chunk.position);
    if (!continues) return void spans.push(chunk);
    const { position, lastTime } = chunk;
    spans[spans.length - 1] = { ...span, position, lastTime, bytes: span.bytes + chunk.bytes };
  }
}
