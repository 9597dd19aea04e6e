import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  LastWriter,
  Request,
  ServiceEngine,
  definePlugin,
  inject,
  struct,
  u32,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 1501;
const DELETE_KEY_0 = 0xffffffff;
const SET_MARKED_KEY = 0xfffffffe;
const Number32 = struct({ value: u32 });
/** Nodes that only their own nodelist has, as replicas without a vote. */
let unlisted: readonly NodeId[] = [];

/** Gives each number that it is told a key, and takes it away again. */
@ServiceEngine({ name: 'passing', service: SERVICE })
class PassingEngine {
  readonly map = new LastWriter(Number32);
  readonly sync = this.map.sync;

  constructor(@inject(Cluster) private readonly cluster: Cluster) {
    const connect = this.sync.connect!.bind(this.sync);
    const nodes = () => cluster.nodes!.filter((node) => node === cluster.nodeId || !unlisted.includes(node));
    this.sync.connect = (ring) =>
      connect(new Proxy(ring, { get: (_, key) => (key === 'nodes' ? nodes() : Reflect.get(ring, key)) }));
  }

  @Request(0, Number32, { flowControl: true, oneWay: true })
  pass(number: Infer<typeof Number32>): void {
    this.cluster.multicast(0, Number32, number);
  }

  @Delivery(0, Number32)
  passed({ value }: Infer<typeof Number32>): void {
    if (value === DELETE_KEY_0) return this.map.delete('key 0');
    if (value === SET_MARKED_KEY) return this.map.set('\ufeffkey 0', { value });
    this.map.set(`key ${value}`, { value });
    if (value > 0) this.map.delete(`key ${value}`);
  }
}

describe('deleted keys of a map in which the last write counts', () => {
  let c: SimulatedCluster;
  let last = 0;
  const engine = (id: NodeId) => c.node(id).engine(PassingEngine);
  /** Keys that a node remembers, deleted ones too. */
  const remembered = (id: NodeId) =>
    (engine(id).map as unknown as { entries: Map<string, unknown> }).entries.size;
  const pass = async (count: number) => {
    const program = c.node(1).connect(SERVICE);
    for (let i = 0; i < count; i++) {
      program.request(0, Number32, { value: ++last });
      if (i % 50 === 0) await c.run(20);
    }
    await c.run(2000);
    program.disconnect();
  };

  beforeEach(async () => {
    c = cluster({
      nodes: 3,
      plugins: [{ name: 'passing', plugin: definePlugin({ engines: [PassingEngine] }) }],
    });
    c.start();
    await c.settled();
    c.node(2).connect(SERVICE).request(0, Number32, { value: 0 });
  });

  afterEach(() => (unlisted = []));

  it('are not brought back by an unlisted node that was cut off', async () => {
    await c.run(100);
    unlisted = [3];
    c.crash(2);
    await c.settled();
    c.start(2);
    await c.settled();
    c.partition([1, 2], [3]);
    await c.settled();
    c.node(1).connect(SERVICE).request(0, Number32, { value: DELETE_KEY_0 });
    await pass(2500);
    c.heal();
    await c.settled();
    assert.deepEqual(
      c.ids.flatMap((id) => engine(id).map.keys()),
      [],
    );
    await pass(1500);
    for (const id of c.ids) assert.ok(remembered(id) <= 1000, `${remembered(id)} on node ${id}`);
  });

  it('include none that only begins with a byte order mark', async () => {
    c.node(1).connect(SERVICE).request(0, Number32, { value: SET_MARKED_KEY });
    await c.run(100);
    c.restart(3);
    await c.settled();
    for (const id of c.ids) assert.deepEqual(engine(id).map.keys(), ['key 0', '\ufeffkey 0']);
  });

  it('are forgotten when all nodes have heard of them', async () => {
    await pass(5500);
    for (const id of c.ids) {
      assert.ok(remembered(id) <= 1000, `${remembered(id)} on node ${id}`);
      assert.deepEqual(engine(id).map.keys(), ['key 0']);
    }
  });

  it('are kept as long as a node is away that could bring them back', async () => {
    c.partition([1, 2], [3]);
    await c.settled();
    await pass(2500);
    assert.ok(remembered(1) > 2500);
    c.heal();
    await c.settled();
    await pass(1500);
    for (const id of c.ids) {
      assert.ok(remembered(id) <= 1000, `${remembered(id)} on node ${id}`);
      assert.deepEqual(engine(id).map.keys(), ['key 0']);
    }
  });
});
