import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, resolve } from 'node:path';
import { until } from '../index.js';

/** A code block of a page: commands to type, or a file to write. */
interface Step {
  readonly kind: 'commands' | 'file';
  readonly path: string;
  readonly text: string;
}

/** The output of the commands of a block, and the milliseconds that they took. */
export interface Typed {
  readonly commands: string;
  /** Grows while a command keeps running. */
  readonly output: string;
  readonly took: number;
}

/** Milliseconds that a block may take. */
const PATIENCE = 240_000;
/** The commands that keep running, and what each prints when it is ready. */
const STAYS_UP: readonly (readonly [command: string, ready: RegExp])[] = [
  ['coterie dev', /The cluster stays up/],
  ['coterie cpg listen', /\b\d+:\d+\b/],
];
/** What `coterie dev --watch` prints when a save has taken effect. */
const RESTARTED = /Saved: [^]*Ready in /;

/** Follows a page like a reader who copies its blocks one after the other. */
export class Walkthrough {
  private readonly steps: readonly Step[];
  /** Commands that still run, each as in its own terminal. */
  private readonly terminals: ChildProcess[] = [];

  /** The folder that a `coterie dev --watch` watches, and what it has printed. */
  private watcher: { readonly folder: string; output(): string } | undefined;

  /** @param user who types; by default this process's user */
  constructor(
    page: string,
    private folder: string,
    private readonly environment: NodeJS.ProcessEnv,
    private readonly user: { readonly uid?: number; readonly gid?: number } = {},
  ) {
    const text = readFileSync(page, 'utf8');
    this.steps = Array.from(text.matchAll(/```(sh|ts|js)\n([^]*?)```/g), ([, language, block]): Step => {
      if (language === 'sh') return { kind: 'commands', path: '', text: block! };
      const [, path] = /^\/\/ (\S+)\n/.exec(block!) ?? [];
      if (path === undefined) throw new Error(`a file without its path:\n${block}`);
      return { kind: 'file', path, text: block! };
    });
  }

  /** @throws Error with the output of a command that fails */
  async walk(): Promise<readonly Typed[]> {
    const typed: Typed[] = [];
    for (const { kind, path, text } of this.steps) {
      if (kind === 'commands') typed.push(await this.type(text));
      else await this.save(join(this.folder, path), text);
    }
    return typed;
  }

  /** Interrupts the commands that still run, as Ctrl-C does. */
  async end(): Promise<void> {
    for (const terminal of this.terminals) {
      if (terminal.exitCode !== null || terminal.signalCode !== null) continue;
      // Ctrl-C reaches the whole process group: the shell, npx and the command.
      process.kill(-terminal.pid!, 'SIGINT');
      await once(terminal, 'close');
    }
  }

  /** A reader sees the nodes restart before the next command. */
  private async save(path: string, text: string): Promise<void> {
    const { watcher } = this;
    const seen = watcher?.output().length;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, text);
    if (watcher === undefined || !path.startsWith(`${watcher.folder}/`)) return;
    await until(
      () => RESTARTED.test(watcher.output().slice(seen)),
      () => `a restart in:\n${watcher.output()}`,
      PATIENCE,
    );
  }

  private async type(commands: string): Promise<Typed> {
    const began = performance.now();
    const where = join(this.folder, '.where');
    const [, ready] = STAYS_UP.find(([command]) => commands.includes(command)) ?? [];
    const staysUp = ready !== undefined;
    const script = staysUp ? commands : `${commands}\npwd >'${where}'`;
    const shell = spawn('bash', ['-ec', script], {
      cwd: this.folder,
      env: this.environment,
      stdio: ['ignore', 'pipe', 'pipe'],
      detached: true,
      ...this.user,
    });
    this.terminals.push(shell);
    let output = '';
    for (const stream of [shell.stdout, shell.stderr])
      stream.on('data', (chunk: Buffer) => (output += chunk.toString()));
    const [, watched] = /coterie dev --watch (\S+)/.exec(commands) ?? [];
    if (watched !== undefined) this.watcher = { folder: resolve(this.folder, watched), output: () => output };
    const closed = once(shell, 'close');
    const patience = setTimeout(() => process.kill(-shell.pid!, 'SIGKILL'), PATIENCE);
    try {
      while (staysUp && !ready.test(output)) {
        if ((await Promise.race([once(shell.stdout, 'data'), closed.then(() => 'over')])) === 'over') break;
      }
      if (!staysUp) await closed;
    } finally {
      clearTimeout(patience);
    }
    const failed = staysUp ? !ready.test(output) : shell.exitCode !== 0;
    if (failed) throw new Error(`in ${this.folder}:\n${commands}\nended with ${shell.exitCode}:\n${output}`);
    if (!staysUp) this.folder = readFileSync(where, 'utf8').trim();
    return {
      commands,
      get output() {
        return output;
      },
      took: performance.now() - began,
    };
  }
}
