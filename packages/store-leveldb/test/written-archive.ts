import { appendFileSync, mkdirSync } from 'node:fs';
import { join } from 'node:path';
import type { StoreRecord } from '@coterie/sdk';
import { encodeChunk, type LoggedCommit } from '../dist/archive/chunks.js';
import { baseName, logName, nodeFolder } from '../dist/archive/files.js';
import { pagesOf, writeBackup } from '../dist/backup-file.js';
import { backupParts } from '../dist/backup-format.js';

/** Writes the files of one node for one history, as a test dictates them. */
export class WrittenFolder {
  private readonly path: string;

  constructor(
    archive: string,
    private readonly engine: string,
    history: string,
    node: number,
  ) {
    this.path = nodeFolder(archive, engine, history, node).path;
    mkdirSync(this.path, { recursive: true });
  }

  /** Appends a chunk, and returns the path of its log. */
  async chunk(commits: readonly LoggedCommit[], log = 0): Promise<string> {
    const file = join(this.path, logName(log, 'ab'));
    appendFileSync(file, await encodeChunk(commits));
    return file;
  }

  async base(time: number, position: string, records: Iterable<StoreRecord>): Promise<string> {
    const file = join(this.path, baseName(time, position));
    await writeBackup(file, pagesOf(backupParts(new Map([[this.engine, records]]))));
    return file;
  }
}
