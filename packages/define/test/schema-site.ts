import assert from 'node:assert/strict';
import * as currentSdk from '@coterie/sdk/define';
import type { EngineTable, TableType } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { z } from 'zod';
import type { Catalog, CatalogTable } from '../dist/definition/catalog.js';
import { REPAIR } from '../dist/wire/repair.js';

export type Row = Record<string, unknown>;
export type Sdk = Pick<typeof currentSdk, 'defineEngine' | 'table'>;
export type Code = ReturnType<typeof codeOf>;
type Client = currentSdk.EngineClient<Code>;

export const Device = z.object({ host: z.string() });
export const WithEnv = Device.extend({ env: z.enum(['prod', 'test']).default('prod') });
export const WithCredits = Device.extend({ credits: z.number() });

const keysOf = (devices: Pick<EngineTable<Row>, 'by'>, field: string, value: unknown): string[] =>
  Array.from(devices.by(field).all(value as string), ([key]) => key);

/** A service whose releases differ in the declaration of one table. */
export function codeOf(
  devices: TableType<unknown, unknown>,
  { defineEngine }: Sdk = currentSdk,
  maxBytes = 2 ** 28,
) {
  return defineEngine({
    name: 'ipam',
    maxBytes,
    tables: { devices: devices as TableType<Row, string> },
    actions: { probe: async () => undefined },
    commands: {
      probeAll: ({ after }, count: number) => Array.from({ length: count }, () => after(0, 'probe')),
      put: ({ devices }, key: string, row: Row) => void devices.set(key, row),
      patch: ({ devices }, key: string, fields: Row) => void Object.assign(devices.get(key)!, fields),
      remove: ({ devices }, key: string) => devices.delete(key),
      fill({ devices }, from: number, count: number, fields: Row) {
        for (let at = from; at < from + count; at++) devices.set(`d${at}`, { host: `h${at}`, ...fields });
      },
      move({ devices }, from: string, to: string, fields: Row = {}) {
        const row = devices.get(from);
        devices.delete(from);
        devices.set(to, { ...row, ...fields });
      },
      reset({ devices }, key: string, row: Row) {
        devices.clear();
        devices.set(key, row);
      },
      /** Holds a row while a lookup may store its default. */
      countThenTest({ devices }, key: string) {
        const row = devices.get(key)!;
        const { length } = keysOf(devices, 'env', 'prod');
        row['env'] = 'test';
        return length;
      },
    },
    queries: {
      get: ({ devices }, key: string) => devices.get(key),
      by: ({ devices }, field: string, value: unknown) => keysOf(devices, field, value),
      count: ({ devices }, field: string, value: unknown) => keysOf(devices, field, value).length,
    },
  });
}

/** A simulated cluster on which an operator deploys releases of {@link codeOf}. */
export class Site {
  readonly c: SimulatedCluster;
  private readonly codes = new Map<number, Code>();
  private readonly clients = new Map<number, Client>();

  private constructor(first: Code, nodes: number, seed: number) {
    const totem = { token: 1000, join: 200, merge: 400, seqno_unchanged_const: 3 };
    this.c = cluster({ nodes, seed, plugins: (node) => [this.codes.get(node) ?? first], config: { totem } });
    for (const node of this.c.ids) this.codes.set(node, first);
  }

  /** The rows are `d0`, `d1` and so on, with the hosts `h0`, `h1` and so on, and with `fields`. */
  static async of(first: Code, { nodes = 3, rows = 3, seed = 1, fields = {} } = {}): Promise<Site> {
    const site = new Site(first, nodes, seed);
    site.c.start();
    await site.c.settled();
    await site.fill(1, 0, rows, fields);
    await site.c.run(1000);
    return site;
  }

  codeOn(node: number): Code {
    return this.codes.get(node)!;
  }

  on(node: number): Client {
    if (!this.clients.has(node)) this.clients.set(node, this.newClient(node));
    return this.clients.get(node)!;
  }

  /** A client whose calls do not queue behind those of {@link on}. */
  newClient(node: number): Client {
    return this.c.use(this.codeOn(node), node, { timeout: 60_000 });
  }

  async fill(node: number, from: number, count: number, fields: Row = {}): Promise<void> {
    for (let done = 0; done < count; done += 500)
      await this.on(node).fill(from + done, Math.min(500, count - done), fields);
  }

  accept(node: number): Promise<unknown> {
    return this.on(node).call(REPAIR, { kind: 'accept', table: 'devices' });
  }

  isReady(node: number): boolean {
    return this.key(node, 'runtime.state.ready') === 1;
  }

  waiting(node: number): string {
    return String(this.key(node, 'runtime.state.waiting') ?? '');
  }

  /** Whether the status would show the code `unfitRows` while the node waits. */
  isBlocked(node: number): boolean {
    return this.key(node, 'runtime.state.blocking.unfit.ipam') !== undefined;
  }

  /** What the status says of this kind of problem, or an empty string. */
  problem(node: number, kind: string): string {
    return String(this.key(node, `runtime.problem.ipam.${kind}`) ?? '');
  }

  /** All that the status says of the engine, once it has had time to report it. */
  async problems(node = 1): Promise<string> {
    await this.c.run(2000);
    return ['unfit', 'stuck', 'building', 'duplicates', 'threw']
      .map((kind) => this.problem(node, kind))
      .join('');
  }

  stored(key: string, node = 1): Row | undefined {
    return (this.engine(node).state as { devices: Map<string, Row> }).devices.get(key);
  }

  catalog(node = 1): CatalogTable {
    return (this.engine(node) as unknown as { dump(): { catalog: Catalog } }).dump().catalog.tables[0]!;
  }

  async stop(node: number): Promise<void> {
    this.c.leave(node);
    assert.ok(await this.c.runUntil(() => this.c.alive(node) === undefined));
  }

  /** Restarts a node with this code, and returns as soon as its process runs. */
  async install(node: number, code: Code): Promise<void> {
    if (this.c.alive(node) !== undefined) await this.stop(node);
    this.codes.set(node, code);
    this.clients.delete(node);
    this.c.start(node);
  }

  /** Returns at the first moment at which the node is ready, or false if it does not become ready. */
  async deploy(node: number, code: Code): Promise<boolean> {
    await this.install(node, code);
    return this.becomesReady(node);
  }

  becomesReady(node: number): Promise<boolean> {
    return this.c.runUntil(() => this.isReady(node), 15_000);
  }

  async rollOut(code: Code): Promise<void> {
    for (const node of this.c.ids)
      assert.ok(await this.deploy(node, code), `node ${node}: ${this.waiting(node)}`);
    await this.c.run(2000);
  }

  private key(node: number, name: string): unknown {
    return this.c.alive(node)?.executive?.database.get(name)?.value;
  }

  private engine(node: number): { readonly state: unknown } {
    return this.c.node(node).engine(this.codeOn(node).engine);
  }
}
