import { createReadStream } from 'node:fs';
import type { StoreRecord } from '@coterie/sdk';
import { commitsOf, type Chunk, type LoggedCommit } from '../archive/chunks.js';
import { eachChunk, filesIn, type Base } from '../archive/files.js';
import { readBackup } from '../backup-file.js';
import { ignoreMissing } from '../folders.js';

/** A chunk or a backup has turned out to be unusable. The work can be repeated, and then does without it. */
export class Unusable extends Error {}

/** What all nodes have archived of one history of an engine. Nodes add and delete files while this is read. */
export class HistoryFiles {
  /** The chunks that were damaged, or whose files have expired. */
  readonly lost: Chunk[] = [];
  private readonly lostBases = new Set<string>();
  private readonly remarks = new Set<string>();

  constructor(
    readonly engine: string,
    readonly history: string,
    private readonly folders: readonly string[],
    private readonly remark: (text: string) => void,
  ) {}

  /** The oldest first. */
  async bases(): Promise<Base[]> {
    const all = await Promise.all(this.folders.map(filesIn));
    const bases = all.flatMap((each) => each.bases).filter(({ file }) => !this.lostBases.has(file));
    return bases.sort((a, b) => a.time - b.time);
  }

  /** A day has a chunk for each second and node, so callers keep only the chunks that they need. */
  async visit(visitor: (chunk: Chunk) => void): Promise<void> {
    const lost = new Set(this.lost.map(placeOf));
    for (const folder of this.folders)
      for (const log of (await filesIn(folder)).logs)
        await eachChunk(
          log,
          (chunk) => (lost.size > 0 && lost.has(placeOf(chunk))) || visitor(chunk),
          (offset) => this.damaged(log, offset),
        );
  }

  async chunks(isNeeded: (chunk: Chunk) => boolean): Promise<Chunk[]> {
    const chunks: Chunk[] = [];
    await this.visit((chunk) => isNeeded(chunk) && chunks.push(chunk));
    return chunks;
  }

  /** @throws Unusable */
  async commits(chunk: Chunk): Promise<LoggedCommit[]> {
    const commits = await commitsOf(chunk).catch((error: unknown) => (ignoreMissing(error), null));
    if (commits) return commits;
    if (commits === undefined) this.damaged(chunk.file, chunk.offset);
    return this.reject(chunk);
  }

  /** Does without this chunk from now on. @throws Unusable */
  reject(chunk: Chunk): never {
    this.lost.push(chunk);
    throw new Unusable();
  }

  /** @throws Unusable */
  async records({ file }: Base): Promise<StoreRecord[]> {
    try {
      const records = (await readBackup(createReadStream(file))).get(this.engine);
      if (records === undefined) throw new RangeError('it contains another engine');
      return records;
    } catch (error) {
      if (error instanceof RangeError) this.remark(`${file} cannot be used: ${error.message}.`);
      else ignoreMissing(error);
      this.lostBases.add(file);
      throw new Unusable();
    }
  }

  private damaged(file: string, offset: number): void {
    const text = `${file} is damaged at byte ${offset}.`;
    if (!this.remarks.has(text)) this.remark(text);
    this.remarks.add(text);
  }
}

function placeOf({ file, offset }: Chunk): string {
  return `${offset} ${file}`;
}

/** Repeats the work until it meets no unusable file. Each repetition does without one more, so this ends. */
export async function withUsable<T>(work: () => Promise<T>): Promise<T> {
  for (;;)
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof Unusable)) throw error;
    }
}
