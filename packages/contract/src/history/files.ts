import { appendFile, readFile, readdir, rm, stat } from 'node:fs/promises';
import { join } from 'node:path';
import type { Clock, Logger } from '../ports/runtime.js';
import type { LinePage, LinesWanted } from '../ports/kept-lines.js';
import { makeFolder } from '../system/make-folder.js';
import { waitAtMost } from '../time/wait-at-most.js';
import { HistoryPages } from './pages.js';
import { recordLine } from './record.js';
import type { HistoryStore } from './store.js';

/** The name of the subfolder of the state folder that contains the node's history. */
export const HISTORY_FOLDER = 'history';
const MAX_FILES = 8;
const ROTATE_AT_BYTES = 1024 * 1024;
/** The largest number of characters that wait for the disk. */
const MAX_QUEUED_CHARS = 256 * 1024;
/** Milliseconds that a daemon waits at its end for the last lines. */
const FLUSH_TIMEOUT_MS = 1000;
/** No daemon writes a larger file, in bytes. */
const MAX_FILE_BYTES = 4 * ROTATE_AT_BYTES;

/**
 * Writes the node's history to numbered files in the background, and deletes the oldest files. If the disk is full or
 * slow, records are dropped, and a later `gap` record states how many are missing.
 */
export class HistoryFiles implements HistoryStore {
  private readonly folder: string;
  private readonly pages = new HistoryPages({
    numbers: async () => historyFiles(await readdir(this.folder).catch(() => [])).slice(-MAX_FILES),
    content: (number) => this.content(number),
  });
  private lines: string[] = [];
  private characters = 0;
  private missing = 0;
  private head = '';
  private file: { readonly number: number; size: number } | undefined;
  private writing: Promise<void> | undefined;
  private failing = false;

  /** @param stateDir the state folder */
  constructor(
    stateDir: string,
    private readonly clock: Clock,
    private readonly log: Logger,
  ) {
    this.folder = join(stateDir, HISTORY_FOLDER);
  }

  begin(line: string): void {
    this.head = line;
    this.add(line);
  }

  add(line: string): void {
    if (this.characters + line.length > MAX_QUEUED_CHARS) {
      if (this.missing++ === 0) this.complain('the disk is too slow');
      return;
    }
    this.lines.push(line);
    this.characters += line.length;
    this.writing ??= this.write().finally(() => (this.writing = undefined));
  }

  read(wanted: LinesWanted, bytes: number): Promise<LinePage> {
    return this.pages.read(wanted, bytes);
  }

  close(): Promise<void> {
    return waitAtMost(FLUSH_TIMEOUT_MS, this.writing);
  }

  private async write(): Promise<void> {
    while (this.lines.length > 0) {
      const lines = this.lines.splice(0);
      this.characters = 0;
      const { missing } = this;
      const added = missing > 0 ? [this.head, this.gap(missing)] : [];
      try {
        await this.append([...added, ...lines]);
        this.missing -= missing;
        this.failing = false;
      } catch (error) {
        this.missing += lines.length;
        this.file = undefined;
        this.complain((error as Error).message);
      }
    }
  }

  private async append(lines: readonly string[]): Promise<void> {
    this.file ??= await this.newest();
    if (this.file.size >= ROTATE_AT_BYTES) {
      this.file = { number: this.file.number + 1, size: 0 };
      await rm(this.path(this.file.number - MAX_FILES), { force: true });
      lines = [this.head, ...lines];
    }
    // The last line of a daemon that was killed may have no end.
    const text = `\n${lines.join('\n')}\n`;
    await appendFile(this.path(this.file.number), text, { mode: 0o600 });
    this.file.size += Buffer.byteLength(text);
  }

  private async newest(): Promise<{ number: number; size: number }> {
    await makeFolder(this.folder, 0o700);
    const numbers = historyFiles(await readdir(this.folder));
    const number = numbers.at(-1) ?? 1;
    // A daemon that was killed may not have got this far.
    for (const old of numbers) if (old <= number - MAX_FILES) await rm(this.path(old), { force: true });
    const size = await stat(this.path(number)).then(
      (found) => found.size,
      () => 0,
    );
    return { number, size };
  }

  private async content(number: number): Promise<Buffer | undefined> {
    const path = this.path(number);
    const found = await stat(path).catch(() => undefined);
    return found?.isFile() && found.size <= MAX_FILE_BYTES ? readFile(path) : undefined;
  }

  private path(number: number): string {
    return join(this.folder, `${number}.jsonl`);
  }

  private gap(records: number): string {
    const { clock } = this;
    const times = { at: Math.round(clock.wall()), up: Math.round(clock.now()) };
    return recordLine({ ...times, kind: 'gap', records, why: 'the disk was full or slow' });
  }

  private complain(why: string): void {
    if (!this.failing) this.log.warn(`the history of this node has a gap: ${why}`);
    this.failing = true;
  }
}

/** Returns the numbers of the history files among the given file names, oldest first. */
export function historyFiles(names: readonly string[]): number[] {
  return names
    .flatMap((name) => /^([1-9]\d{0,14})\.jsonl$/.exec(name)?.[1] ?? [])
    .map(Number)
    .sort((a, b) => a - b);
}
