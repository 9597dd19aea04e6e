import assert from 'node:assert/strict';
import {
  AgreedTime,
  Cluster,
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
  struct,
  u32,
  type Client,
  type Infer,
} from '@coterie/sdk';
import { cluster, type SimulatedClient, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 2003;
const Entry = struct({ owner: Session, number: u32, until: f64 });
type Entry = Infer<typeof Entry>;
const Wish = struct({ number: u32, milliseconds: u32 });

/** Keeps a number for each wish, until its program is gone or its time has come. */
@ServiceEngine({ name: 'wishes', service: SERVICE })
class Wishes {
  entries: readonly Entry[] = [];
  /** What has happened, in the order of the ring. */
  readonly history: string[] = [];
  readonly stable: string[] = [];

  readonly sync = replicate(list(Entry), {
    snapshot: () => this.entries,
    restore: (entries) => this.keep(entries),
  });

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(Sessions) private readonly sessions: Sessions,
    @inject(AgreedTime) private readonly time: AgreedTime,
    @inject(Stability) private readonly stability: Stability,
  ) {
    sessions.onEnd((ended) => {
      const gone = this.entries.filter(({ owner }) => ended(owner));
      for (const { number } of gone) this.history.push(`${number} gone`);
      this.keep(this.entries.filter(({ owner }) => !ended(owner)));
    });
    time.onTick(() => {
      const over = this.entries.filter(({ until }) => until <= time.now);
      for (const { number } of over) this.history.push(`${number} over`);
      this.keep(this.entries.filter(({ until }) => until > time.now));
    });
  }

  @Request(0, Wish, { oneWay: true })
  wish({ number, milliseconds }: Infer<typeof Wish>, client: Client): void {
    const until = milliseconds === 0 ? 1e15 : this.time.after(milliseconds);
    this.outbox.send(0, Entry, { owner: this.sessions.of(client), number, until });
  }

  @Delivery(0, Entry)
  wished(entry: Entry): void {
    this.history.push(`${entry.number}`);
    this.keep([...this.entries, entry]);
    if (entry.owner.node === this.cluster.nodeId)
      this.stability.reached((stable) => this.stable.push(`${entry.number} ${stable}`));
  }

  private keep(entries: readonly Entry[]): void {
    this.entries = entries;
    for (const { until } of entries) if (until < 1e15) this.time.wait(until);
  }
}

const plugin = { name: 'wishes', plugin: definePlugin({ engines: [Wishes] }) };

async function started(nodes: number, seed = 1): Promise<SimulatedCluster> {
  const c = cluster({ nodes, seed, plugins: [plugin] });
  c.start();
  await c.settled();
  return c;
}

const engine = (c: SimulatedCluster, id: number) => c.node(id).engine(Wishes);
const numbers = (c: SimulatedCluster, id: number) => engine(c, id).entries.map(({ number }) => number);
const everywhere = (c: SimulatedCluster, ...expected: readonly number[]) =>
  c.runUntil(() => c.nodes.every(({ id }) => numbers(c, id).join() === expected.join()), 10_000);

function wishes(
  c: SimulatedCluster,
  id: number,
  ...all: readonly (readonly [number, number])[]
): SimulatedClient {
  const program = c.node(id).connect(SERVICE);
  for (const [number, milliseconds] of all) program.request(0, Wish, { number, milliseconds });
  return program;
}

describe('sessions', () => {
  it('end with the program, and with its node, at one place in the order', async () => {
    const c = await started(3);
    const [first] = [wishes(c, 1, [1, 0]), wishes(c, 1, [2, 0]), wishes(c, 2, [3, 0]), wishes(c, 3, [4, 0])];
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => numbers(c, id).length === 4)));
    first.disconnect();
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => !numbers(c, id).includes(1))));
    c.crash(2);
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => !numbers(c, id).includes(3))));
    assert.deepEqual(engine(c, 1).history, engine(c, 3).history);
    c.restart(3);
    await c.settled();
    assert.ok(await everywhere(c, 2));
  });

  it('of a node that was partitioned end on it too, and their programs are disconnected', async () => {
    const c = await started(3);
    const program = wishes(c, 1, [1, 0]);
    wishes(c, 2, [2, 0]);
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => numbers(c, id).length === 2)));
    c.node(1).process.pause(10_000);
    await c.run(12_000);
    await c.settled();
    assert.ok(await everywhere(c, 2));
    assert.match(program.closed ?? '', /this node was apart/);
  });
});

describe('agreed time', () => {
  for (const seed of [1, 2, 3]) {
    it(`ends things in the same order everywhere, and nothing too early (seed ${seed})`, async () => {
      const c = await started(3, seed);
      await c.run(5000);
      const since = c.now;
      wishes(c, 2, [1, 3000], [2, 1000]);
      await c.run(700);
      wishes(c, 3, [3, 1000]);
      assert.ok(await everywhere(c, 1, 2, 3));
      const ends = new Map<string, number>();
      await c.runUntil(() => {
        for (const line of engine(c, 1).history)
          if (line.endsWith('over') && !ends.has(line)) ends.set(line, c.now - since);
        return ends.size === 3;
      }, 10_000);
      assert.deepEqual([...ends.keys()], ['2 over', '3 over', '1 over']);
      for (const [what, least] of [
        ['2 over', 1000],
        ['3 over', 1700],
        ['1 over', 3000],
      ] as const) {
        const at = ends.get(what)!;
        assert.ok(at >= least && at < least + 200, `${what} after ${at} ms`);
      }
      await c.run(100);
      for (const id of [2, 3]) assert.deepEqual(engine(c, id).history, engine(c, 1).history);
    });
  }

  it('is the same for a program beside a node that has come while others wait', async () => {
    const c = await started(3);
    wishes(c, 1, [1, 9000]);
    await c.run(5000);
    c.restart(3);
    await c.settled();
    await c.run(100);
    const since = c.now;
    wishes(c, 3, [2, 2000]);
    assert.ok(await c.runUntil(() => engine(c, 1).history.includes('2 over'), 10_000));
    assert.ok(c.now - since >= 2000, `it was over after ${c.now - since} ms`);
  });

  it('continues when the node that tells it fails, and on nodes that come later', async () => {
    const c = await started(3);
    wishes(c, 2, [1, 8000]);
    assert.ok(await everywhere(c, 1));
    c.crash(3);
    await c.settled();
    c.start(3);
    await c.settled();
    assert.ok(await everywhere(c, 1));
    c.crash(1);
    await c.run(1000);
    assert.deepEqual(numbers(c, 3), [1]);
    assert.ok(await c.runUntil(() => [2, 3].every((id) => numbers(c, id).length === 0), 12_000));
  });
});

describe('stability', () => {
  it('is told when all members have a message, also when the ring changes meanwhile', async () => {
    const c = await started(3);
    wishes(c, 1, [1, 0]);
    assert.ok(await c.runUntil(() => engine(c, 1).stable.length === 1, 1000));
    wishes(c, 1, [2, 0]);
    assert.ok(await c.runUntil(() => numbers(c, 1).includes(2), 1000, 0.1));
    assert.equal(engine(c, 1).stable.length, 1);
    c.crash(3);
    await c.settled();
    assert.ok(await c.runUntil(() => engine(c, 1).stable.length === 2));
    assert.deepEqual(engine(c, 1).stable, ['1 true', '2 true']);
  });

  it('is denied where a message can still be lost, because this part of the cluster has no quorum', async () => {
    const c = await started(3);
    wishes(c, 2, [1, 0]);
    assert.ok(await everywhere(c, 1));
    c.partition([1], [2, 3]);
    wishes(c, 1, [2, 0]);
    assert.ok(await c.runUntil(() => numbers(c, 1).includes(2), 10_000, 0.1));
    await c.settled();
    assert.deepEqual(engine(c, 1).stable, ['2 false']);
    c.heal();
    await c.settled();
    assert.ok(await everywhere(c, 1));
  });
});

describe('an outbox', () => {
  it('keeps the order of messages that are sent while the ring changes', async () => {
    const c = await started(3);
    const many = Array.from({ length: 3000 }, (_, i) => [i, 0] as const);
    c.crash(3);
    wishes(c, 1, ...many);
    await c.run(1500);
    wishes(c, 1, [3000, 0]);
    c.start(3);
    await c.settled();
    assert.ok(await c.runUntil(() => numbers(c, 1).length === 3001, 60_000));
    assert.deepEqual(
      numbers(c, 1),
      Array.from({ length: 3001 }, (_, i) => i),
    );
  });
});
