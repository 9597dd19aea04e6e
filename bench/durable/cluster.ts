import { execFileSync, type ChildProcess } from 'node:child_process';
import { existsSync, readFileSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { killAll, launch, temporaryFolder } from '@coterie/test-support';
import { NODES } from '../locks/service.js';
import { processorTime } from '../processor-time.js';

const TIMEOUT_MS = 120_000;

/** One connection to one node, which has many writes underway. */
export interface Writer {
  put(key: string, value: Buffer): Promise<unknown>;
  close(): Promise<void>;
}

/** What differs between the products. Node N keeps its files in `folder/N`. */
export interface Product {
  command(node: number, folder: string): readonly [program: string, ...args: string[]];
  connect(node: number, folder: string): Promise<Writer>;
}

/** Three nodes on this machine, with a connection to each. */
export class Cluster {
  writers: readonly Writer[] = [];
  private children: ChildProcess[] = [];
  private readonly folder: string;

  constructor(
    private readonly product: Product,
    parent: string,
  ) {
    this.folder = temporaryFolder('coterie-bench-', parent);
  }

  /** Megabytes that the files of node 1 take. */
  get diskUse(): number {
    return parseInt(execFileSync('du', ['-sk', join(this.folder, '1')], { encoding: 'utf8' })) * 0.001024;
  }

  /** Milliseconds that the three nodes have computed. */
  get processorTime(): number {
    return processorTime(this.children);
  }

  /** How often the present threads of the three nodes have gone to sleep. */
  get wakeUps(): number {
    const threads = this.children.flatMap(({ pid }) =>
      readdirSync(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`),
    );
    const sleeps = (thread: string): number =>
      existsSync(thread)
        ? Number(/^voluntary_ctxt_switches:\s*(\d+)/m.exec(readFileSync(`${thread}/status`, 'latin1'))![1])
        : 0;
    return threads.reduce((sum, thread) => sum + sleeps(thread), 0);
  }

  /** Returns the milliseconds until each node has acknowledged a write. */
  async start(): Promise<number> {
    const began = performance.now();
    this.children = NODES.map((node) => launch(this.product.command(node, this.folder)));
    this.writers = await Promise.all(NODES.map((node) => this.connect(node, began + TIMEOUT_MS)));
    return performance.now() - began;
  }

  async kill(): Promise<void> {
    await Promise.all(this.writers.map((writer) => writer.close()));
    this.writers = [];
    await killAll(this.children.splice(0));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    rmSync(this.folder, { recursive: true });
  }

  private async connect(node: number, deadline: number): Promise<Writer> {
    for (; ; await setTimeout(20)) {
      let writer: Writer | undefined;
      try {
        writer = await this.product.connect(node, this.folder);
        await writer.put('first', Buffer.of(1));
        return writer;
      } catch (error) {
        await writer?.close();
        if (performance.now() > deadline) throw error;
      }
    }
  }
}
