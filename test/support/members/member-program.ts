import { spawn, type ChildProcess } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ROOT, until } from '../index.js';

/** Milliseconds. Several programs start at once on a busy machine. */
export const PATIENCE = 60_000;
export const KEY = 'uT4mZ81qkXw0hLc93bRe';

const IMPORTS = `
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { LocksClient } from '@coterie/engine-locks/client';
import { QuorumClient } from '@coterie/engine-quorum/client';
import { join } from '@coterie/member';
`;

/** For a program with a `member`: says when it leads, and when it has to stop. */
export const LEAD = `
const locks = await LocksClient.connect(member);
await locks.lead('all', async (signal) => {
  console.log('leads');
  await new Promise((resolve) => signal.addEventListener('abort', resolve));
  console.log('stops');
});`;

/** For a program with a `member`: prints each ring. */
export const RINGS = `
void (async () => {
  const quorum = await QuorumClient.connect(member);
  for await (const { members } of quorum.watch()) console.log('ring', members.join(' '));
})().catch(() => undefined);`;

/** A user's program in a process of its own. */
export class MemberProgram {
  /** Standard output and standard error. */
  said = '';
  /** The exit code or the signal. Undefined: it runs. */
  end: number | string | undefined;

  constructor(readonly child: ChildProcess) {
    for (const stream of [child.stdout, child.stderr])
      stream?.on('data', (bytes: Buffer) => (this.said += bytes.toString()));
    child.once('close', (code, signal) => (this.end = signal ?? code ?? -1));
  }

  get leads(): boolean {
    return this.end === undefined && this.all(/^(leads|stops)$/gm).at(-1) === 'leads';
  }

  /** The first group of each match. */
  all(pattern: RegExp): string[] {
    return Array.from(this.said.matchAll(pattern), ([, group = '']) => group);
  }

  says(pattern: RegExp): Promise<void> {
    const what = (): string => `${pattern} in:\n${this.said}`;
    return until(() => pattern.test(this.said), what, PATIENCE);
  }

  async ended(): Promise<number | string> {
    const what = (): string => `the end of the program, which said:\n${this.said}`;
    await until(() => this.end !== undefined, what, PATIENCE / 3);
    return this.end!;
  }
}

/** A user's project with the packages of this repository, or of the one that $SCENARIO_PROJECT names. */
export class MemberProject {
  readonly folder = mkdtempSync(join(tmpdir(), 'coterie-app-'));
  private readonly programs: MemberProgram[] = [];

  /** @param packages the folder whose node_modules the project has */
  constructor(packages: string = process.env['SCENARIO_PROJECT'] ?? ROOT) {
    symlinkSync(join(packages, 'node_modules'), join(this.folder, 'node_modules'));
  }

  /** Runs a module that has `join` and the clients. @param wrap makes the command line, as `Machine.command` does */
  start(
    code: string,
    wrap: (...command: string[]) => readonly string[] = (...command) => command,
  ): MemberProgram {
    const file = join(this.folder, `program-${this.programs.length}.mjs`);
    writeFileSync(file, IMPORTS + code);
    return this.run(...wrap(process.execPath, file));
  }

  run(...[file = '', ...args]: readonly string[]): MemberProgram {
    const env = { ...process.env, COTERIE_RUN_DIR: join(this.folder, 'run') };
    const program = new MemberProgram(spawn(file, args, { cwd: this.folder, env, detached: true }));
    this.programs.push(program);
    return program;
  }

  /** Runs the command `coterie`, and waits for its end. */
  async coterie(...args: readonly string[]): Promise<MemberProgram> {
    const command = this.run(process.execPath, 'node_modules/@coterie/cli/bin/coterie.js', ...args);
    await command.ended();
    return command;
  }

  /** Waits for a condition, and shows what all programs have said if it does not come. */
  until(condition: () => boolean, what: string): Promise<void> {
    const said = (): string => [what, ...this.programs.map((program) => program.said)].join('\n---\n');
    return until(condition, said, PATIENCE);
  }

  async remove(): Promise<void> {
    const running = this.programs.filter(({ end }) => end === undefined);
    for (const { child } of running) {
      try {
        process.kill(-child.pid!, 'SIGKILL');
      } catch {
        // It has just ended.
      }
    }
    await Promise.all(running.map((program) => program.ended()));
    rmSync(this.folder, { recursive: true, force: true });
  }
}

/**
 * The statement that makes `member`. Members of a busy test machine get a token timeout that is long enough for it.
 * Unless the options name a folder, the member has none.
 */
export function joining(options: object): string {
  const all = {
    cluster: 'test',
    key: KEY,
    settings: { totem: { token: 2000 } },
    folder: false,
    ...options,
  };
  return `const member = await join(${JSON.stringify(all)});\n`;
}

/** Members 1, 2 and so on at these ports of this machine. */
export function onPorts(ports: readonly number[]): Record<number, object> {
  return Object.fromEntries(ports.map((port, i) => [i + 1, { ring0_addr: '127.0.0.1', ring0_port: port }]));
}
