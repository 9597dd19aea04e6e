import assert from 'node:assert/strict';
import {
  Cluster,
  CsError,
  Delivery,
  Outbox,
  Request,
  ServiceEngine,
  Session,
  Sessions,
  Stability,
  definePlugin,
  f64,
  inject,
  list,
  replicate,
  replicateEntries,
  struct,
  u32,
  type Client,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import { Prng, cluster, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 2003;
const Row = struct({ key: u32, value: f64 });
type Row = Infer<typeof Row>;
const Put = struct({ caller: Session, key: u32 });
/** Keys with a bug. */
const [THROWS, RANDOM, CLOCK, LOCAL, QUEUED] = [1001, 1002, 1003, 1004, 1005];
/** Virtual milliseconds in which the members have compared a small state. */
const ROUND = 10_000;

type Kind = 'replicate' | 'replicateEntries' | 'a sample';

/** Each node lists its rows in another order, and only from version 2 on do the members share `local`. */
async function started(kind: Kind, { seed = 1, upgraded = (_: NodeId): boolean => false } = {}) {
  @ServiceEngine({ name: 'rows', service: SERVICE })
  class Rows {
    readonly rows = new Map<number, Row>();
    /** Calls of `snapshot` and `entries`. */
    reads = 0;
    readonly sync =
      kind === 'replicate'
        ? replicate(
            { 1: list(Row), 2: list(struct({ key: u32, value: f64, local: u32 })) as never },
            {
              snapshot: () => this.listed(),
              restore: (rows) => (this.rows.clear(), rows.forEach((row) => this.add(row))),
            },
          )
        : replicateEntries(
            Row,
            { entries: () => this.listed(), clear: () => this.rows.clear(), add: (row) => this.add(row) },
            kind === 'a sample'
              ? { compare: () => [...this.rows.values()].sort((a, b) => a.key - b.key) }
              : {},
          );

    constructor(
      @inject(Cluster) private readonly ring: Cluster,
      @inject(Outbox) private readonly outbox: Outbox,
      @inject(Sessions) private readonly sessions: Sessions,
      @inject(Stability) private readonly stability: Stability,
    ) {}

    @Request(0, u32)
    ask(key: number, client: Client): void {
      const put = { caller: this.sessions.of(client), key };
      if (key === QUEUED) this.outbox.send(0, Put, put);
      else if (this.ring.synchronising || !this.ring.quorate || !this.ring.multicast(0, Put, put))
        client.respond(0, CsError.TRY_AGAIN);
    }

    @Delivery(0, Put)
    put({ caller, key }: Infer<typeof Put>): void {
      if (key === THROWS || key === QUEUED) throw new Error('boom');
      let value = (this.rows.get(key)?.value ?? 0) + 1;
      if (key === RANDOM) value = Math.random();
      // oxlint-disable-next-line no-restricted-properties
      if (key === CLOCK) value = new Date().getTime() - Date.now();
      if (key === LOCAL && this.ring.nodeId === 3) value++;
      this.add({ key, value });
      this.stability.reached(() => this.sessions.client(caller)?.respond(0, CsError.OK));
    }

    private add({ key, value }: Row): void {
      this.rows.set(key, { key, value });
    }

    private listed(): readonly Row[] {
      this.reads++;
      const { nodeId, wire } = this.ring;
      const rows = [...this.rows.values()].map((row) => ({ ...row, local: wire === 1 ? nodeId : 0 }));
      return nodeId % 2 === 0 ? rows.reverse() : rows;
    }
  }
  const plugin = definePlugin({ engines: [Rows] });
  const c = cluster({
    nodes: 3,
    seed,
    plugins: (node) => [{ name: 'rows', plugin, wire: { min: 1, max: upgraded(node) ? 2 : 1 } }],
  });
  c.start();
  await c.settled();
  await c.run(300);
  /** Sends all requests at once, and collects their answers. */
  const put = (node: NodeId, ...keys: number[]): string[] => {
    const answers: string[] = [];
    const client = c.node(node).connect(SERVICE);
    client.onFrame = ({ error, body }) =>
      answers.push(
        `${error} ${Buffer.from(body.buffer, body.byteOffset, body.byteLength).toString()}`.trim(),
      );
    for (const key of keys) client.request(0, u32, key);
    return answers;
  };
  return { c, put, engine: (node: NodeId) => c.node(node).engine(Rows) };
}

const key = (c: SimulatedCluster, node: NodeId, name: string) =>
  c.node(node).executive.database.get(name)?.value;
const diverged = (c: SimulatedCluster) => c.ids.map((id) => key(c, id, 'runtime.services.rows.diverged'));
const alarms = (c: SimulatedCluster) =>
  c.nodes.flatMap(({ log }) => log.filter((line) => line.includes('diverged')));
const FAILED = `${CsError.LIBRARY} delivery 0 (put) threw Error: boom`;
const OK = `${CsError.OK}`;

describe('a delivery handler that throws', () => {
  it('answers its caller alone, in the order of the requests', async () => {
    const { c, put } = await started('replicate');
    const [one, other] = [put(1, 1, THROWS, THROWS), put(2, 1)];
    await c.run(1000);
    assert.deepEqual([one, other], [[OK, FAILED, FAILED], [OK]]);
    assert.equal(key(c, 3, 'runtime.services.rows.failure'), 'delivery 0 (put) threw Error: boom');
  });

  it('answers a caller whose message has waited in the outbox', async () => {
    const { c, put } = await started('replicate');
    c.leave(3);
    assert.ok(await c.runUntil(() => c.node(1).executive.dump()['synchronising'] === true));
    const answers = put(1, QUEUED);
    await c.run(5000);
    assert.deepEqual(answers, [FAILED]);
  });
});

for (const kind of ['replicate', 'replicateEntries', 'a sample'] as const) {
  describe(`the comparison of states, with ${kind}`, () => {
    it('reports a difference once on every member, until the odd one has restarted', async () => {
      const { c, put } = await started(kind);
      put(1, 1, 2, LOCAL);
      await c.run(ROUND);
      put(2, 3);
      await c.run(ROUND);
      assert.deepEqual(diverged(c), Array(3).fill('{1 2} vs {3}'));
      assert.deepEqual(
        c.ids.map((id) => key(c, id, 'stats.rows.divergences')),
        [1n, 1n, 1n],
      );
      assert.equal(alarms(c).length, 3);
      c.restart(3);
      await c.settled();
      await c.run(ROUND);
      assert.deepEqual(diverged(c), Array(3).fill(undefined));
    });

    it('reads the state once in some seconds under load, and not at all at rest', async () => {
      const { c, put, engine } = await started(kind);
      const { reads } = engine(2);
      for (let n = 0; n < 100; n++) {
        put(1, n);
        await c.run(100);
      }
      await c.run(ROUND);
      const underLoad = engine(2).reads - reads;
      assert.ok(
        kind === 'a sample' ? underLoad === 0 : underLoad >= 3 && underLoad <= 5,
        `${underLoad} reads`,
      );
      await c.run(3 * ROUND);
      assert.equal(engine(2).reads - reads, underLoad);
    });

    it('raises no false alarm under partitions, crashes, loss and an upgrade', async () => {
      for (let seed = 1; seed <= Number(process.env['COTERIE_SEEDS'] ?? 1); seed++) {
        const random = new Prng(seed);
        const fresh = new Set<NodeId>();
        const { c, put } = await started(kind, { seed, upgraded: (node) => fresh.has(node) });
        c.network.filter = () => !random.chance(0.02);
        let rounds = 0;
        for (let step = 0; step < 25; step++) {
          const node = random.pick(c.ids);
          if (random.chance(0.2))
            c.partition(
              [node],
              c.ids.filter((id) => id !== node),
            );
          else if (random.chance(0.3)) {
            fresh.add(node);
            c.restart(node);
          } else c.heal();
          for (let turns = random.pick([1, 10, 29, 31, 60]); turns > 0; turns--) {
            for (const { id } of c.nodes) put(id, random.below(50));
            await c.run(100);
          }
          rounds = Math.max(rounds, Number(key(c, 1, `runtime.services.rows.${0xfff3}.rx`) ?? 0));
          assert.deepEqual(alarms(c), [], `seed ${seed}`);
        }
        assert.ok(rounds > 0, `seed ${seed} has compared nothing`);
      }
    }).timeout(600_000);
  });
}

describe('the comparison of a large state', () => {
  it('is rare, and still finds one entry', async () => {
    const { c, put, engine } = await started('replicateEntries');
    for (const id of c.ids) for (let n = 2000; n < 32_000; n++) engine(id).rows.set(n, { key: n, value: n });
    engine(2).rows.set(9000, { key: 9000, value: 1 });
    const { reads } = engine(1);
    for (let n = 0; n < 30; n++) {
      put(1, 1);
      await c.run(1000);
    }
    assert.deepEqual(diverged(c), Array(3).fill('{1 3} vs {2}'));
    assert.equal(engine(1).reads - reads, 1);
  });

  it('is given up for a snapshot that would block the event loop', async () => {
    const { c, put, engine } = await started('replicate');
    for (let n = 2000; n < 140_000; n++) engine(1).rows.set(n, { key: n, value: n });
    const { reads } = engine(1);
    for (let n = 0; n < 3; n++) {
      put(1, 1);
      await c.run(ROUND);
    }
    assert.ok(
      c
        .node(1)
        .log.some((line) => /is not compared with other members: its snapshot has \d+ bytes/.test(line)),
    );
    assert.equal(engine(1).reads - reads, 1);
  });
});

describe('a simulated node', () => {
  it('names the lines at which a delivery handler reads the clock or the random numbers of the process', async () => {
    const { c, put } = await started('replicate');
    const { random } = Math;
    put(1, 1);
    await c.run(1000);
    assert.equal(c.node(2).nondeterminism.size, 0);
    put(1, RANDOM, CLOCK);
    await c.run(1000);
    const found = [...c.node(2).nondeterminism];
    assert.deepEqual(
      found.map(
        (line) =>
          /^rows: delivery 0 \(put\) calls (.*) at Rows.put .*author-bugs.long.test.[jt]s:\d+/.exec(
            line,
          )?.[1],
      ),
      ['Math.random()', 'new Date()', 'Date.now()'],
    );
    assert.equal(Math.random, random);
  });
});
