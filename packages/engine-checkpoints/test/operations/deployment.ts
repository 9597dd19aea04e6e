import assert from 'node:assert/strict';
import { CsError, value, type NodeId } from '@coterie/sdk';
import * as wire from '@coterie/engine-checkpoints/messages';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { NO_LIMITS, Program, plugin, serves, tables, writeOf } from '../program.js';

const { CheckpointsRequest, NEVER } = wire;
const TABLE = { limits: NO_LIMITS, keepFor: NEVER, flags: 1, name: Buffer.from('t') };

export interface DeploymentOptions extends ClusterOptions {
  readonly durable?: boolean;
}

/** A simulated cluster that is operated as containers are, and the writes that it has acknowledged. Each has a key of its own. */
export class Deployment {
  readonly c: SimulatedCluster;
  readonly acknowledged: string[] = [];
  readonly violations: string[] = [];
  private highest = 0;
  private written = 0;
  private readonly busy = new Map<NodeId, Program>();

  constructor(private readonly options: DeploymentOptions) {
    this.c = cluster({ plugins: [plugin], ...options });
  }

  /** Starts these nodes with a list of them, or all, and writes once. */
  static async started(options: DeploymentOptions, ...ids: readonly NodeId[]): Promise<Deployment> {
    const deployment = new Deployment(options);
    if (ids.length > 0) deployment.c.list(ids);
    deployment.c.start(...ids);
    await deployment.ready();
    assert.ok(await deployment.write(1));
    return deployment;
  }

  key(id: NodeId, name: string): unknown {
    return this.c.node(id).executive.database.get(`runtime.${name}`)?.value;
  }

  isReady(id: NodeId): boolean {
    return this.key(id, 'state.ready') === 1;
  }

  /** Waits until the ring is formed and these nodes, or all that run, are ready. */
  async ready(ids: readonly NodeId[] = this.c.nodes.map(({ id }) => id), limit = 8000): Promise<void> {
    const ready = await this.c.runUntil(() => this.c.stable && ids.every((id) => this.isReady(id)), limit, 5);
    assert.ok(
      ready,
      `not ready: ${ids.map((id) => `${id}: ${String(this.key(id, 'state.waiting'))}`).join(', ')}`,
    );
  }

  force(id: NodeId): void {
    this.c.node(id).executive.database.set('runtime.force_state', value.string('yes'));
  }

  /** Stops nodes in order, all at once. */
  async stop(...ids: readonly NodeId[]): Promise<void> {
    for (const id of ids) this.c.leave(id);
    assert.ok(
      await this.c.runUntil(() => ids.every((id) => this.c.alive(id) === undefined)),
      'a node does not stop',
    );
  }

  /** Begins a write, unless the last one of this node has no answer yet. */
  ask(id: NodeId, size = 1): void {
    if (this.busy.get(id)?.client.connected) return;
    const program = new Program(this.c, id);
    this.busy.set(id, program);
    const key = `${id}.${++this.written}`;
    const before = this.highest;
    const flags = TABLE.flags | (this.options.durable ? wire.OpenFlag.durable : 0);
    program.ask(CheckpointsRequest.open, wire.Open, { ...TABLE, flags }, wire.Opened, ({ value: opened }) => {
      if (opened === undefined) return program.client.disconnect();
      const write = writeOf(opened.table, key, 'x'.repeat(size));
      program.ask(CheckpointsRequest.write, wire.Write, write, wire.Version, ({ error, value: written }) => {
        program.client.disconnect();
        if (error !== CsError.OK || written === undefined) return;
        this.acknowledged.push(key);
        if (written.version <= before) this.violations.push(`the version of ${key} is not above ${before}`);
        this.highest = Math.max(this.highest, written.version);
      });
    });
  }

  /** True: the write was acknowledged. */
  async write(id: NodeId, size = 1): Promise<boolean> {
    this.ask(id, size);
    const key = `${id}.${this.written}`;
    await this.c.runUntil(() => !this.busy.get(id)!.client.connected, 10_000);
    return this.acknowledged.includes(key);
  }

  /** The acknowledged writes that a node lacks. */
  missing(id: NodeId): readonly string[] {
    const keys = new Set([...tables(this.c, id).entries()].map((entry) => ('key' in entry ? entry.key : '')));
    return this.acknowledged.filter((key) => !keys.has(key));
  }

  hasEverything(id: NodeId): boolean {
    return this.c.alive(id) !== undefined && serves(this.c, id) && this.missing(id).length === 0;
  }

  /** All nodes that run get ready, accept a write, and have every acknowledged one. */
  async intact(limit?: number): Promise<void> {
    await this.ready(undefined, limit);
    assert.ok(await this.write(this.c.nodes[0]!.id), 'a write is refused');
    await this.c.run(100);
    for (const { id } of this.c.nodes) assert.deepEqual(this.missing(id), [], `node ${id} has lost writes`);
    assert.deepEqual(this.violations, []);
  }

  logged(id: NodeId, pattern: RegExp): boolean {
    return this.c.node(id).log.some((line) => pattern.test(line));
  }
}
