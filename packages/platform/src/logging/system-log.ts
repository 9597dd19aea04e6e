import { execFile, spawn, type ChildProcess } from 'node:child_process';
import { existsSync } from 'node:fs';

const SOCKET = '/dev/log';
const TAG = 'coteried';
/** Every system log takes messages of this many bytes: RFC 3164 allows 1,024 with the header. */
const MESSAGE = 900;
/** The largest number of bytes that wait for a slow system log. */
const ROOM = 1024 * 1024;
/** Milliseconds until a program that has ended is started again. */
const RESTART = 10_000;
/** Syslog's names of the levels, by number. */
const LEVELS = ['emerg', 'alert', 'crit', 'err', 'warning', 'notice', 'info', 'debug'];

/**
 * Writes to the system log. That has a datagram socket, which Node cannot open, so the program `logger` passes the
 * lines on. The one of util-linux takes a priority with each line. Others, such as Alpine's, have one priority for
 * all lines, so each priority has a program of its own.
 */
export class SystemLog {
  /** By priority. If one program does for all, it is under 0. */
  private readonly programs = new Map<number, ChildProcess>();
  private readonly startedAt = new Map<number, number>();
  /** Lines from the time before it is known which kind of program this is. */
  private early: [string, number][] | undefined = [];
  private prefixed = false;
  private readonly known: Promise<void>;

  /** @param failed gets the error if lines cannot reach the system log */
  constructor(
    private readonly facility: string,
    private readonly failed: (why: string) => void,
  ) {
    if (!existsSync(SOCKET)) failed(`there is no ${SOCKET} yet, so the system log gets no messages`);
    this.known = new Promise((resolve) => {
      const asked = execFile('logger', ['--version'], { timeout: 1000 }, (_, output) => {
        this.prefixed = output.includes('util-linux');
        const { early = [] } = this;
        this.early = undefined;
        for (const [line, priority] of early) this.write(line, priority);
        resolve();
      });
      asked.stdin?.on('error', () => undefined).end();
    });
  }

  write(line: string, priority: number): void {
    if (this.early !== undefined) {
      this.early.push([line, priority]);
      return;
    }
    const input = this.program(this.prefixed ? 0 : priority)?.stdin;
    if (!input?.writable || input.writableLength >= ROOM) return;
    const prefix = this.prefixed ? `<${priority}>` : '';
    input.write(
      pieces(line)
        .map((piece) => `${prefix}${piece}\n`)
        .join(''),
    );
  }

  /** Resolves when the programs have passed on all their lines. */
  async close(): Promise<void> {
    await this.known;
    const ended = [...this.programs.values()].map(
      (program) =>
        new Promise<void>((resolve) => {
          if (program.exitCode !== null || program.pid === undefined) return resolve();
          program.once('exit', () => resolve());
          program.stdin?.end();
        }),
    );
    await Promise.all(ended);
  }

  private program(priority: number): ChildProcess | undefined {
    const running = this.programs.get(priority);
    if (running?.exitCode === null && running.signalCode === null && running.pid !== undefined)
      return running;
    const now = performance.now();
    if (now - (this.startedAt.get(priority) ?? -Infinity) < RESTART || !existsSync(SOCKET)) return undefined;
    this.startedAt.set(priority, now);
    const started = this.start(priority);
    this.programs.set(priority, started);
    return started;
  }

  private start(priority: number): ChildProcess {
    const level = `${this.facility}.${this.prefixed ? 'info' : LEVELS[priority]}`;
    const prefixed = this.prefixed ? ['--prio-prefix'] : [];
    // It is detached, because an interrupt from the terminal would end it before the last lines of the daemon.
    const program = spawn('logger', ['-t', TAG, '-p', level, ...prefixed], {
      stdio: ['pipe', 'ignore', 'ignore'],
      detached: true,
    });
    program.on('error', (error) => this.failed(`nothing goes to the system log: ${error.message}`));
    program.stdin.on('error', () => undefined);
    program.unref();
    (program.stdin as { unref?: () => void }).unref?.();
    return program;
  }
}

/** Divides a line into messages that are short enough. All but the first begin with dots. */
function pieces(line: string): string[] {
  const bytes = Buffer.from(line);
  const found: string[] = [];
  for (let at = 0; at < bytes.length;) {
    let end = Math.min(at + MESSAGE, bytes.length);
    // Do not cut within a character: its further bytes are 10xxxxxx in UTF-8.
    while (end < bytes.length && (bytes[end]! & 0xc0) === 0x80) end--;
    found.push((at > 0 ? '... ' : '') + bytes.subarray(at, end).toString());
    at = end;
  }
  return found;
}
