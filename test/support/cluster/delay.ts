import { spawn, type ChildProcess } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { ip, type Need, program, untilNone } from '../index.js';

/** The needs of a test with delayed packets. */
export const delayNeeds: readonly Need[] = ['vde_switch', 'wirefilter'].map(program);

/** Milliseconds to wait for these programs. */
const PATIENCE = 10_000;

/**
 * A path with a delay: packets from {@link bridge} reach the other bridge later. The kernels of small virtual machines have no
 * netem, so a program takes the packets from one tap device and writes them to another.
 */
export class Delay {
  /** The bridge at the beginning of the delayed path. */
  readonly bridge: string;
  private readonly near: string;
  private readonly far: string;
  private readonly folder = mkdtempSync(join(tmpdir(), 'coterie-delay-'));
  private readonly programs: ChildProcess[] = [];

  /** @param name a short name that is unique in this namespace, for the devices */
  constructor(
    private readonly namespace: string,
    name: string,
  ) {
    this.bridge = `slow${name}`;
    this.near = `near${name}`;
    this.far = `far${name}`;
  }

  /** Connects the path to `bridge`, with this delay in each direction. */
  async start(milliseconds: number, bridge: string): Promise<void> {
    const { near, far, namespace } = this;
    await ip('-n', namespace, 'link', 'add', this.bridge, 'type', 'bridge', 'mcast_snooping', '0');
    await ip('-n', namespace, 'link', 'set', this.bridge, 'up');
    for (const [tap, master] of [
      [near, this.bridge],
      [far, bridge],
    ] as const) {
      await ip('-n', namespace, 'tuntap', 'add', tap, 'mode', 'tap');
      await ip('-n', namespace, 'link', 'set', tap, 'master', master, 'up');
    }
    const hub = join(this.folder, 'hub');
    this.run('vde_switch', '--hub', '--tap', near, '--sock', hub);
    await untilNone(
      () => (existsSync(join(hub, 'ctl')) ? undefined : 'it is not there'),
      'the hub',
      PATIENCE,
    );
    this.run('wirefilter', '-v', `${hub}:tap://${far}`, '-d', `${milliseconds}`);
    // A tap device has a carrier while a program has it open.
    await untilNone(
      async () => {
        const state = await ip('-n', namespace, '-o', 'link', 'show', far);
        return state.includes('LOWER_UP') ? undefined : state;
      },
      'the delay',
      PATIENCE,
    );
  }

  async end(): Promise<void> {
    for (const child of this.programs) child.kill('SIGKILL');
    for (const name of [this.near, this.far, this.bridge])
      await ip('-n', this.namespace, 'link', 'del', name);
    rmSync(this.folder, { recursive: true, force: true });
  }

  private run(name: string, ...args: string[]): void {
    const command = ['--pdeathsig', 'KILL', 'ip', 'netns', 'exec', this.namespace, name, ...args];
    // Both programs end with their standard input.
    this.programs.push(spawn('setpriv', command, { stdio: ['pipe', 'ignore', 'ignore'] }));
  }
}
