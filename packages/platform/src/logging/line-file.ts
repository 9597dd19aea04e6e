import { closeSync, constants, fchmodSync, fstatSync, open, openSync, write, writeSync } from 'node:fs';
import { attempt, SPECIAL_FILE } from '@coterie/contract/internal';

/** The largest number of characters that wait. Further lines are left out. */
const ROOM = 4 * 1024 * 1024;
/** Milliseconds until the next attempt after a reader was too slow, or after an error. */
const RETRY_SLOW = 20;
const RETRY_FAILED = 1000;
/** These flags refuse a FIFO without a reader, and do not wait for one. */
const FLAGS = constants.O_WRONLY | constants.O_APPEND | constants.O_CREAT | constants.O_NONBLOCK;
/** The log contains the output of programs, so other users get no rights. */
const MODE = 0o660;
const STDERR = 2;
const DISK_ERRORS = ['ENOSPC', 'EDQUOT', 'EROFS', 'EIO'];

/** What a line file reports about itself. */
export interface LineFileEvents {
  /** The file cannot be written. Called again only after it was written in between. */
  failed(error: Error): void;
  /** Returns the line that is written instead of this many others. */
  gap(lines: number): string;
}

/**
 * Writes lines to a file in the background. A full or stuck disk and a slow reader do not stop the daemon: lines
 * wait, and if there is no room, they are left out.
 */
export class LineFile {
  /** Undefined if the disk has no room for the file yet. */
  private file: number | undefined;
  private lines: string[] = [];
  private characters = 0;
  private missing = 0;
  /** The bytes that are being written, or that the next attempt will write. */
  private rest: Buffer | undefined;
  private sending = false;
  private retry: NodeJS.Timeout | undefined;
  private failing = false;
  private closed: (() => void) | undefined;

  /**
   * @param path undefined: standard error
   * @throws the error of node:fs, unless the disk is at fault and may recover
   */
  constructor(
    private readonly path: string | undefined,
    private readonly events: LineFileEvents,
  ) {
    try {
      this.file = path === undefined ? standardError() : closedToOthers(openSync(path, FLAGS, MODE));
    } catch (error) {
      if (!isOfDisk(error)) throw error;
    }
  }

  /** Waits until `before` is settled: another object is still writing to the same file. */
  follow(before: Promise<void>): void {
    if (this.sending) return;
    this.sending = true;
    void before.then(() => {
      this.sending = false;
      this.next();
    });
  }

  /** Returns false if there was no room for the line, or the file is being closed. */
  write(line: string): boolean {
    if (this.closed !== undefined) return false;
    if (this.characters >= ROOM) {
      this.missing++;
      return false;
    }
    if (this.missing > 0) this.add(this.events.gap(this.missing));
    this.missing = 0;
    this.add(line);
    if (!this.sending && this.rest === undefined) this.next();
    return true;
  }

  /** Writes the waiting lines and `last` at once, as far as that is possible, because the process ends. */
  flush(last?: string): void {
    if (last !== undefined) this.add(last);
    const text = this.lines.splice(0).join('');
    // The process ends, so an error can no longer be reported.
    if (text !== '' && this.file !== undefined) attempt(() => writeSync(this.file!, text));
  }

  /** Resolves when the waiting lines were written, or cannot be. */
  close(): Promise<void> {
    const closed = new Promise<void>((resolve) => (this.closed = resolve));
    if (!this.sending) this.end();
    return closed;
  }

  private add(line: string): void {
    this.lines.push(`${line}\n`);
    this.characters += line.length + 1;
  }

  private next(): void {
    if (this.lines.length > 0) {
      this.rest = Buffer.from(this.lines.join(''));
      this.lines = [];
      this.send();
    } else if (this.closed !== undefined) this.end();
  }

  private send(): void {
    this.sending = true;
    const { file, path } = this;
    if (file === undefined) {
      return open(path!, FLAGS, MODE, (error, opened) => {
        if (error) return this.refused(error);
        this.file = closedToOthers(opened);
        this.send();
      });
    }
    const rest = this.rest!;
    write(file, rest, 0, rest.length, null, (error, written) => {
      if (error) return this.refused(error);
      this.failing = false;
      if (written < rest.length) {
        this.rest = rest.subarray(written);
        return this.send();
      }
      this.sending = false;
      this.rest = undefined;
      this.characters = this.lines.reduce((sum, line) => sum + line.length, 0);
      this.next();
    });
  }

  private refused(error: NodeJS.ErrnoException): void {
    const slow = error.code === 'EAGAIN';
    if (!slow && !this.failing) this.events.failed(error);
    this.failing = !slow;
    if (this.closed !== undefined && this.failing) return this.end();
    this.sending = slow;
    this.retry = setTimeout(() => this.send(), slow ? RETRY_SLOW : RETRY_FAILED);
    this.retry.unref();
  }

  private end(): void {
    clearTimeout(this.retry);
    if (this.file !== undefined && this.file !== STDERR) closeSync(this.file);
    this.closed?.();
  }
}

/** Takes the rights of other users from a file that already existed. A file of another owner stays as it is. */
function closedToOthers(file: number): number {
  attempt(() => {
    const status = fstatSync(file, SPECIAL_FILE);
    if (status.isFile() && (status.mode & 0o007n) !== 0n) fchmodSync(file, Number(status.mode & 0o770n));
  });
  return file;
}

/** Standard error must not block. If lines still waited in the background, the process could not end. */
function standardError(): number {
  // Node.js makes it so when the stream is first used. It opens terminals a second time.
  if (!process.stderr.isTTY) return STDERR;
  const flags = constants.O_WRONLY | constants.O_NONBLOCK | constants.O_NOCTTY;
  return attempt(() => openSync('/dev/stderr', flags)) ?? STDERR;
}

/** Returns true if the disk is at fault, and false if the path is. */
export function isOfDisk(error: unknown): boolean {
  return DISK_ERRORS.includes((error as NodeJS.ErrnoException).code ?? '');
}
