import { spawn, type ChildProcessByStdio } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { untilNone } from '../index.js';

/** Milliseconds to wait for an expected line. */
const PATIENCE = 30_000;

/** A running Node.js program that uses a daemon, or is a member itself, and its output. */
export class RunningProgram {
  private readonly child: ChildProcessByStdio<Writable, Readable, Readable>;
  private text = '';
  /** The exit code; undefined until the program has ended and its output is complete. */
  private code: number | null | undefined;

  constructor(
    private readonly file: string,
    args: readonly string[],
    settings: Readonly<Record<string, string>>,
  ) {
    const env = { ...process.env, ...settings };
    this.child = spawn(process.execPath, [file, ...args], { env, stdio: ['pipe', 'pipe', 'pipe'] });
    this.child.stdin.on('error', () => undefined);
    for (const stream of [this.child.stdout, this.child.stderr])
      stream.on('data', (chunk: Buffer) => (this.text += chunk.toString()));
    this.child.once('close', (code) => (this.code = code));
  }

  get pid(): number {
    return this.child.pid!;
  }

  /** Returns the complete lines that match. */
  lines(pattern: RegExp): string[] {
    return this.text
      .split('\n')
      .slice(0, -1)
      .filter((line) => pattern.test(line));
  }

  /** Waits for this number of matching lines. @throws Error if they do not come or the program ends first */
  async says(pattern: RegExp, times = 1): Promise<void> {
    await untilNone(
      () => {
        if (this.lines(pattern).length >= times) return undefined;
        const said = `it said:\n${this.text}`;
        if (this.code !== undefined) throw new Error(`it ended with ${this.code}; ${said}`);
        return said;
      },
      `${times} x ${pattern} from ${this.file}`,
      PATIENCE,
    );
  }

  type(line: string): void {
    this.child.stdin.write(`${line}\n`);
  }

  /** Ends the standard input, as Ctrl-D does. */
  endInput(): void {
    this.child.stdin.end();
  }

  interrupt(): void {
    this.child.kill('SIGINT');
  }

  /** Waits for the end of the program. @returns its exit code, or null if a signal ended it */
  async ended(): Promise<number | null> {
    await untilNone(
      () => (this.code === undefined ? `it still runs:\n${this.text}` : undefined),
      `the end of ${this.file}`,
      PATIENCE,
    );
    return this.code!;
  }

  kill(): void {
    this.child.kill('SIGKILL');
  }
}
