import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  Request,
  ServiceEngine,
  Storage,
  definePlugin,
  inject,
  list,
  replicate,
  u32,
} from '@coterie/sdk';
import { cluster, engineConformance, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 2001;
const HANDOVER_TIMEOUT_MS = 20_000;

@ServiceEngine({ name: 'appender', service: SERVICE })
class Appender {
  items: readonly number[] = [];
  readonly sync = replicate(list(u32), {
    snapshot: () => this.items,
    restore: (items) => (this.items = items),
    merge: (a, b) => (b.length > a.length ? b : a),
  });

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Storage) private readonly storage: Storage,
  ) {}

  async start(): Promise<void> {
    await this.storage.save('started', Uint8Array.of(1));
  }

  @Request(0, u32, { flowControl: true, oneWay: true })
  append(item: number): void {
    this.cluster.multicast(0, u32, item);
  }

  @Delivery(0, u32)
  appended(item: number): void {
    this.items = [...this.items, item];
  }
}

const plugin = { name: 'appender', plugin: definePlugin({ engines: [Appender] }) };

async function withItem(): Promise<SimulatedCluster> {
  const c = cluster({ nodes: 3, plugins: [plugin], folders: false });
  c.start();
  await c.settled();
  c.node(3).connect(SERVICE).request(0, u32, 7);
  await c.run(100);
  return c;
}

describe('a state that is merged', function () {
  this.timeout(60_000);

  const demands = engineConformance({
    plugin,
    engine: Appender,
    state: ({ items }) => items,
    change: (program, n) => program.request(0, u32, n),
  });
  for (const { title, run } of demands.filter(({ title }) => title.includes('rolling'))) it(title, run);

  it('lets a node leave at once while another one stays', async () => {
    const c = await withItem();
    c.leave(1);
    assert.ok(await c.runUntil(() => c.alive(1) === undefined, 100));
  });

  it('keeps one of its last holders when they leave together, until another node has come', async () => {
    const c = await withItem();
    c.kill(1);
    await c.settled();
    for (const id of [2, 3]) c.leave(id);
    await c.run(HANDOVER_TIMEOUT_MS / 2);
    assert.equal(c.nodes.length, 1);
    c.start(1);
    assert.ok(await c.runUntil(() => !c.alive(2) && !c.alive(3), HANDOVER_TIMEOUT_MS / 4));
    assert.deepEqual(c.node(1).engine(Appender).items, [7]);
  });

  it('lets the last node go after the timeout, with a warning', async () => {
    const c = await withItem();
    const nodes = c.nodes;
    for (const id of c.ids) c.leave(id);
    assert.ok(await c.runUntil(() => c.nodes.length === 0, HANDOVER_TIMEOUT_MS + 1000));
    assert.equal(nodes.filter(({ log }) => /leaves before it has handed over/.test(log.join())).length, 1);
  });
});
