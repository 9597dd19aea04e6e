import type { ChildProcess } from 'node:child_process';
import { rmSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { launch, temporaryFolder } from '@coterie/test-support';
import { DelayedNetwork } from './delayed-network.js';
import type { Connection, Product } from './products.js';

const START_TIMEOUT_MS = 60_000;
const KEYS = 1000;
const VALUE_BYTES = 64;

/** A cluster of one product on its own network. Writes go to a node that does not lead. */
export class Site {
  readonly network: DelayedNetwork;
  /** A node that neither leads nor takes the writes. */
  bystander!: ChildProcess;
  children: readonly ChildProcess[] = [];
  leader = 0;
  private writer = 0;
  private readonly connections: Connection[] = [];
  private readonly folder: string;

  constructor(
    private readonly product: Product,
    size: number,
    roundTripMs: number,
    parent: string,
  ) {
    this.network = new DelayedNetwork(
      Array.from({ length: size }, (_, at) => at + 1),
      roundTripMs,
    );
    this.folder = temporaryFolder('coterie-bench-', parent);
  }

  async start(): Promise<void> {
    const { network, folder, connections } = this;
    await network.build(folder);
    this.children = this.product
      .commands(network, folder)
      .map((command, at) => launch(network.hosts.on(at + 1, ...command), { cwd: folder }));
    for (const node of network.nodes) connections.push(await this.connect(node));
    const leading = await Promise.all(connections.map((connection) => connection.leads()));
    this.writer = leading.indexOf(false) + 1;
    this.leader = leading.indexOf(true) + 1;
    this.bystander = this.children[leading.lastIndexOf(false)]!;
  }

  /** Returns the milliseconds that it took. */
  async write(node = this.writer): Promise<number> {
    const began = performance.now();
    await this.connections[node - 1]!.put(
      `key-${Math.floor(Math.random() * KEYS)}`,
      `${Math.random()}`.padEnd(VALUE_BYTES),
    );
    return performance.now() - began;
  }

  async close(): Promise<void> {
    await Promise.all(this.connections.map((connection) => connection.close()));
    await this.network.dispose();
    rmSync(this.folder, { recursive: true, force: true });
  }

  private async connect(node: number): Promise<Connection> {
    for (const deadline = performance.now() + START_TIMEOUT_MS; ; await sleep(100)) {
      const connection = this.product.connect(node, this.folder);
      try {
        await connection.put('first', `${node}`);
        return connection;
      } catch (error) {
        await connection.close();
        if (performance.now() > deadline) throw error;
      }
    }
  }
}
