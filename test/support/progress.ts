import { execFileSync } from 'node:child_process';
import { createHash } from 'node:crypto';
import { appendFileSync, existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';

/**
 * What a long run has done, in a file under `build/progress`, so that the same command resumes it after an interruption. That
 * takes the same commit and a clean tree: otherwise the run starts afresh. The file has the commit in its first line, and then a
 * line of JSON for each unit of work. Other processes may append such lines.
 */
export class Progress<T> {
  /** The results from before the interruption, by unit. */
  readonly earlier: ReadonlyMap<string, T> = new Map();
  private path: string | undefined;
  private readonly commit = cleanCommit();

  /** @param options whatever decides which units there are, and what their results mean */
  constructor(name: string, options: unknown) {
    if (this.commit === undefined) return;
    const key = createHash('sha256')
      .update(JSON.stringify([options, process.version]))
      .digest('hex');
    const path = (this.path = join(
      git('rev-parse', '--show-toplevel'),
      'build',
      'progress',
      `${name}-${key.slice(0, 12)}.jsonl`,
    ));
    // A kill may have cut the last line.
    const [commit, ...lines] = existsSync(path) ? readFileSync(path, 'utf8').split('\n').slice(0, -1) : [];
    const kept = commit === this.commit ? lines : [];
    this.earlier = new Map(kept.map((line) => JSON.parse(line) as [string, T]));
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, `${[this.commit, ...kept].join('\n')}\n`);
  }

  /** Undefined: nothing is kept, because the tree is not clean. */
  get file(): string | undefined {
    return this.path;
  }

  record(unit: string, result: T): void {
    if (this.path !== undefined) appendFileSync(this.path, `${JSON.stringify([unit, result])}\n`);
  }

  /** For a run that loads code as it goes: stops recording if the tree has changed. */
  checkTree(): void {
    if (this.path !== undefined && cleanCommit() !== this.commit) this.finish();
  }

  /** The run is complete, so the next one starts afresh. */
  finish(): void {
    if (this.path !== undefined) rmSync(this.path, { force: true });
    this.path = undefined;
  }
}

/** Undefined: the tree has changes, or is no clone. */
function cleanCommit(): string | undefined {
  try {
    return git('status', '--porcelain') === '' ? git('rev-parse', 'HEAD') : undefined;
  } catch {
    return undefined;
  }
}

function git(...args: string[]): string {
  return execFileSync('git', args, { encoding: 'utf8', stdio: ['ignore', 'pipe', 'ignore'] }).trim();
}
