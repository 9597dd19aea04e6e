import assert from 'node:assert/strict';
import { CsError, csErrorName, empty, type Codec, type Infer, type NodeId } from '@coterie/sdk';
import { CheckpointsEngine } from '@coterie/engine-checkpoints';
import * as wire from '@coterie/engine-checkpoints/messages';
import {
  cluster,
  pluginIn,
  type ClusterOptions,
  type SimulatedClient,
  type SimulatedCluster,
} from '@coterie/testkit';

export const plugin = await pluginIn(new URL('..', import.meta.url));
const { CheckpointsRequest, NEVER, ANY_VERSION } = wire;

export async function started(options: ClusterOptions): Promise<SimulatedCluster> {
  const c = cluster({ plugins: [plugin], ...options });
  c.start();
  await c.settled();
  return c;
}

export function tables(c: SimulatedCluster, id: NodeId): CheckpointsEngine['tables'] {
  return c.node(id).engine(CheckpointsEngine).tables;
}

/** May programs of this node use the engine? */
export function serves(c: SimulatedCluster, id: NodeId): boolean {
  const client = c.node(id).connect(wire.SERVICE);
  client.disconnect();
  return client.refused === undefined;
}

/** Waits until the ring is formed, and all nodes have everything. */
export async function settled(c: SimulatedCluster): Promise<void> {
  await c.settled();
  const all = await c.runUntil(() => c.nodes.every(({ id }) => serves(c, id)), 60_000, 10);
  assert.ok(all, 'a node never gets everything');
  await c.run(200);
}

/** All nodes have the same tables. */
export function agree(c: SimulatedCluster, why = ''): void {
  const [first, ...others] = c.nodes.map(({ id }) => id);
  const expected = [...tables(c, first!).entries()];
  for (const id of others) {
    const actual = [...tables(c, id).entries()];
    // One at a time, because a diff of megabytes takes many seconds.
    for (let at = 0; at < Math.max(actual.length, expected.length); at++)
      assert.deepEqual(actual[at], expected[at], `nodes ${first} and ${id} differ ${why}`);
  }
}

/** An answer that comes, or the end of the connection. */
export interface Answer<A> {
  done: boolean;
  /** Undefined: the connection has ended before. */
  error?: CsError;
  value?: A;
}

/** A program beside a simulated node. */
export class Program {
  readonly client: SimulatedClient;
  readonly changes: string[] = [];
  private readonly waiting: ((error: CsError | undefined, body: DataView | undefined) => void)[] = [];

  constructor(
    readonly c: SimulatedCluster,
    node: NodeId,
  ) {
    this.client = c.node(node).connect(wire.SERVICE);
    this.client.onFrame = ({ kind, error, body }) => {
      if (kind === 'response') this.waiting.shift()?.(error, body);
      else this.changed(body);
    };
    this.client.onClosed = () => {
      for (const settle of this.waiting.splice(0)) settle(undefined, undefined);
    };
  }

  /** @param settled is called when the answer has come, or the connection has ended */
  ask<Q, A>(
    id: number,
    codec: Codec<Q>,
    value: Q,
    answer: Codec<A>,
    settled: (answer: Answer<A>) => void = () => undefined,
  ): Answer<A> {
    const result: Answer<A> = { done: false };
    if (!this.client.connected) return { done: true };
    this.waiting.push((error, body) => {
      result.done = true;
      if (error !== undefined) result.error = error;
      if (error === CsError.OK && body !== undefined) {
        const decoded = answer.decode(body, 0, body.byteLength);
        assert.ok(decoded.ok, decoded.ok ? '' : decoded.reason);
        result.value = decoded.value;
      }
      settled(result);
    });
    this.client.request(id, codec, value);
    return result;
  }

  /** Returns the answer, or the name of the error. */
  async call<Q, A>(id: number, codec: Codec<Q>, value: Q, answer: Codec<A>): Promise<A | string> {
    const result = this.ask(id, codec, value, answer);
    assert.ok(await this.c.runUntil(() => result.done, 30_000), `no answer to request ${id}`);
    return result.error === CsError.OK ? (result.value as A) : csErrorName(result.error ?? 0);
  }

  /** Opens a table and returns its number. */
  async open(name: string, about: Partial<Infer<typeof wire.Open>> = {}): Promise<number> {
    const request = { limits: NO_LIMITS, keepFor: 0, flags: 1, name: Buffer.from(name), ...about };
    const opened = await this.call(CheckpointsRequest.open, wire.Open, request, wire.Opened);
    assert.ok(typeof opened !== 'string', `opening ${name}: ${String(opened)}`);
    return opened.table;
  }

  /** Returns the version, or the name of the error. */
  async set(table: number, key: string, value: string, about: Partial<Write> = {}): Promise<number | string> {
    const request = writeOf(table, key, value, about);
    const written = await this.call(CheckpointsRequest.write, wire.Write, request, wire.Version);
    return typeof written === 'string' ? written : written.version;
  }

  /** Returns the value, or the name of the error. */
  async get(table: number, key: string): Promise<string> {
    const request = { table, offset: 0, size: wire.MAX_PIECE, key: Buffer.from(key) };
    const entry = await this.call(CheckpointsRequest.read, wire.Read, request, wire.Entry);
    return typeof entry === 'string' ? entry : Buffer.from(entry.data).toString();
  }

  async delete(table: number, key: string, ifVersion = ANY_VERSION): Promise<string> {
    const request = { table, ifVersion, flags: 0, key: Buffer.from(key) };
    const deleted = await this.call(CheckpointsRequest.delete, wire.Delete, request, empty);
    return deleted ?? 'CS_OK';
  }

  async close(table: number): Promise<string> {
    return (await this.call(CheckpointsRequest.close, wire.Table, { table }, empty)) ?? 'CS_OK';
  }

  async unlink(name: string): Promise<string> {
    const request = { name: Buffer.from(name) };
    return (await this.call(CheckpointsRequest.unlink, wire.Name, request, empty)) ?? 'CS_OK';
  }

  private changed(body: DataView): void {
    const event = wire.Change.decode(body, 0, body.byteLength);
    assert.ok(event.ok);
    const { kind, key, data } = event.value;
    const value = kind === wire.ChangeKind.deleted ? ' deleted' : `=${Buffer.from(data).toString()}`;
    this.changes.push(`${Buffer.from(key).toString()}${value}`);
  }
}

export const NO_LIMITS = { size: 0, valueSize: 0, keySize: 0, entries: 0, flags: 0 };
type Write = Infer<typeof wire.Write>;

export function writeOf(table: number, key: string, value: string, about: Partial<Write> = {}): Write {
  const fixed = { ifVersion: ANY_VERSION, expires: NEVER, offset: 0, flags: 0 };
  return { table, ...fixed, key: Buffer.from(key), data: Buffer.from(value), ...about } as Write;
}
