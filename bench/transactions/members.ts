import { spawn, type ChildProcess } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import type { JoinOptions } from '@coterie/member';
import { use, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { temporaryFolder } from '@coterie/test-support';
import { NODES } from '../locks/service.js';

const TIMEOUT_MS = 600_000;

/** Three members on this machine, which can be restarted one by one. */
export class Members {
  readonly folder: string;
  private readonly children = new Map<number, ChildProcess>();
  private readonly clients: { close(): Promise<void> }[] = [];

  constructor(
    parent: string,
    private readonly ports: readonly number[],
    /** The members that it starts. */
    private readonly nodes: readonly number[] = NODES,
  ) {
    this.folder = temporaryFolder('coterie-bench-', parent);
    for (const node of nodes) this.start(node, nodes === NODES ? 1 : undefined);
  }

  /** Milliseconds that the members have computed. */
  get processorTime(): number {
    const ticks = NODES.flatMap((node) => this.proc(node, 'stat').split(') ')[1]!.split(' ').slice(11, 13));
    return ticks.reduce((sum, each) => sum + 10 * Number(each), 0);
  }

  /** A field of each member's status in /proc. */
  megabytes(field: string): number[] {
    return NODES.map(
      (node) => Number(new RegExp(`${field}:\\s*(\\d+)`).exec(this.proc(node, 'status'))![1]) * 0.001024,
    );
  }

  /** The highest resident memory of each member since the last call. */
  takePeaks(): number[] {
    const peaks = this.megabytes('VmHWM');
    for (const { pid } of this.children.values()) writeFileSync(`/proc/${pid}/clear_refs`, '5');
    return peaks;
  }

  runDir(node: number): string {
    return join(this.folder, `run${node}`);
  }

  /** A client on each node. */
  use<D extends EngineDescription>(engine: D): EngineClient<D>[] {
    const clients = NODES.map((node) =>
      use(engine, { runDir: this.runDir(node), wait: TIMEOUT_MS }, { timeout: TIMEOUT_MS }),
    );
    this.clients.push(...clients);
    return clients;
  }

  optionsOf(node: number): JoinOptions {
    const members = Object.fromEntries(
      NODES.map((id) => [id, { ring0_addr: '127.0.0.1', ring0_port: this.ports[id - 1]! }]),
    );
    return {
      cluster: 'bench',
      node,
      members,
      runDir: this.runDir(node),
      folder: join(this.folder, `${node}`),
    };
  }

  /** @param release of the bank's code. With one, the member also samples the turns of its event loop. */
  start(node: number, release?: number): void {
    const args = [fileURLToPath(new URL('member.js', import.meta.url)), JSON.stringify(this.optionsOf(node))];
    this.children.set(
      node,
      spawn(process.execPath, args, {
        stdio: ['pipe', 'ignore', 'inherit'],
        env: {
          ...process.env,
          ...(release !== undefined && { BANK_RELEASE: `${release}`, BANK_TURNS: '1' }),
        },
      }),
    );
  }

  async kill(node: number): Promise<void> {
    const child = this.children.get(node)!;
    if (child.kill('SIGKILL')) await once(child, 'exit');
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.clients.map((client) => client.close()));
    await Promise.all(this.nodes.map((node) => this.kill(node)));
    rmSync(this.folder, { recursive: true });
  }

  private proc(node: number, file: string): string {
    return readFileSync(`/proc/${this.children.get(node)!.pid}/${file}`, 'utf8');
  }
}
