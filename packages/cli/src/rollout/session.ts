import { spawn } from 'node:child_process';
import type { Readable, Writable } from 'node:stream';
import { Channel, refusal, type Direction, type Message, type Requests } from './protocol.js';

/**
 * The only text that a shell of the node interprets. The folder arrives as the first line of the input. As npx does,
 * the script prefers the command of the project or of its workspace. Every login shell passes it on unchanged.
 */
const REMOTE = `sh -c '${[
  'IFS= read -r p && cd -- "$p" || exit',
  'p=$PWD',
  'until [ -z "$p" ] || [ -x "$p/node_modules/.bin/coterie" ]; do p=${p%/*}; done',
  'exec "${p:+$p/node_modules/.bin/}coterie" rollout-node',
].join('; ')}'`;
const SSH_FAILED = 255;
const NOT_FOUND = 127;

/** A program that reaches a node. */
export interface Connection {
  readonly input: Readable;
  readonly output: Writable;
  /** Ends the program, and says how it has ended. */
  close(): Promise<{ readonly code: number | null; readonly errors: string }>;
}

/** @param project the folder on the node in which the command runs */
export function ssh(host: string, project = '/'): Connection {
  const child = spawn('ssh', ['-T', '--', host, REMOTE]);
  let errors = '';
  child.stderr.setEncoding('utf8').on('data', (text: string) => (errors = (errors + text).slice(-2000)));
  const ended = new Promise<number | null>((resolve) => {
    child.on('error', ({ message }) => ((errors = `cannot run ssh: ${message}`), resolve(null)));
    child.on('close', resolve);
    // A master connection that ssh has left in the background may keep the pipes open.
    child.on('exit', (code) => setTimeout(resolve, 1000, code).unref());
  });
  child.stdin.write(`${project}\n`);
  return {
    input: child.stdout,
    output: child.stdin,
    async close() {
      child.stdin.end();
      const timer = setTimeout(() => child.kill(), 30_000);
      const code = await ended;
      clearTimeout(timer);
      for (const stream of [child.stdout, child.stderr]) stream.destroy();
      return { code, errors };
    },
  };
}

/** The operator's end of the session with one host. */
export class Session {
  /** Whether ssh has ended before the node has said anything. */
  isUnreachable = false;
  onNote: (note: string) => void = () => {};
  /** Returns the reason why the node must not stop its daemon now. */
  onStop: (direction: Direction) => Promise<string | undefined> = async () => 'no step is in progress';
  private readonly channel: Channel;
  private readonly pending = new Map<number, (reply: Message) => void>();
  private readonly lost: Promise<Message>;
  private requests = 0;
  private hasAnswered = false;

  constructor(
    readonly host: string,
    connection: Connection,
  ) {
    this.channel = new Channel(connection.input, connection.output, (message) => this.receive(message));
    this.lost = this.channel.ended.then(async (reason) => {
      const { code, errors } = await connection.close();
      this.isUnreachable = code === SSH_FAILED && !this.hasAnswered;
      const detail = reason ?? (errors.trim().split('\n').slice(-5).join(' ') || `exit code ${code}`);
      return { error: this.explain(code, detail) };
    });
  }

  /** @throws CoterieError COTERIE_E_ROLLOUT */
  async ask<K extends keyof Requests>(
    request: K,
    ...[value]: Parameters<Requests[K]>
  ): Promise<Awaited<ReturnType<Requests[K]>>> {
    const id = ++this.requests;
    const replied = new Promise<Message>((resolve) => this.pending.set(id, resolve));
    this.channel.send({ id, request, value });
    const reply = await Promise.race([replied, this.lost]);
    this.pending.delete(id);
    if (reply.error !== undefined) throw refusal(`${this.host}: ${reply.error}`);
    return reply.value as Awaited<ReturnType<Requests[K]>>;
  }

  async close(): Promise<void> {
    this.channel.close();
    await this.lost;
  }

  private receive(message: Message): void {
    const { id, note, mayStop } = message;
    this.hasAnswered = true;
    if (id !== undefined) this.pending.get(id)?.(message);
    if (note !== undefined) this.onNote(note);
    if (mayStop !== undefined)
      void this.onStop(mayStop).then((objection = '') => this.channel.send({ objection }));
  }

  private explain(code: number | null, detail: string): string {
    if (this.hasAnswered) return `the connection is lost (${detail})`;
    if (code === SSH_FAILED) return `ssh cannot log in (${detail})`;
    const advice =
      code === NOT_FOUND
        ? 'For a generated daemon, name its folder with --project. The PATH of an ssh command must contain Node.js'
        : 'The node needs a release later than 0.1.11, and a login that is root, runs the daemon, or may use sudo without a password';
    return `"coterie" does not start there (${detail}). ${advice}`;
  }
}
