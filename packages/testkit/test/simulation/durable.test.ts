import assert from 'node:assert/strict';
import {
  Cluster,
  CsError,
  Delivery,
  Request,
  ServiceEngine,
  Stability,
  definePlugin,
  inject,
  list,
  replicate,
  replicateEntries,
  u32,
  type Client,
  type NodeId,
  type Synchroniser,
} from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import { Prng, cluster, type SimulatedCluster, type SimulatedPlugin } from '@coterie/testkit';

const SERVICE = 2005;
/** Makes the delivery handler throw. */
const POISON = 0;
const Numbers = list(u32);

type Replication = (numbers: Set<number>) => Synchroniser;

const snapshots = (numbers: Set<number>) => ({
  snapshot: () => [...numbers],
  restore: (state: readonly number[]) => {
    numbers.clear();
    for (const number of state) numbers.add(number);
  },
});
const replications: Readonly<Record<string, Replication>> = {
  snapshots: (numbers) => replicate(Numbers, snapshots(numbers), { durable: true }),
  'merged snapshots': (numbers) =>
    replicate(
      Numbers,
      { ...snapshots(numbers), merge: (a, b) => [...new Set([...a, ...b])] },
      { durable: true },
    ),
  entries: (numbers) =>
    replicateEntries(
      u32,
      {
        entries: () => numbers,
        clear: () => numbers.clear(),
        add: (number) => void numbers.add(number),
        keyed: () => [...numbers].map((number) => [`${number}`, number]),
      },
      { durable: true },
    ),
};

/** A cluster whose engine keeps a set of numbers, and what it has acknowledged. */
class Trial {
  readonly c: SimulatedCluster;
  readonly acknowledged = new Set<number>();
  readonly numbersOf: (node: NodeId) => ReadonlySet<number>;
  private last = 0;

  /** @param options for `Stability.reached` */
  constructor(replication: Replication, nodes: number, seed = 1, options?: { durable: boolean }) {
    const { acknowledged } = this;

    @ServiceEngine({ name: 'numbers', service: SERVICE, onFailure: 'restart' })
    class Engine {
      readonly numbers = new Set<number>();
      readonly sync = replication(this.numbers);

      constructor(
        @inject(Cluster) private readonly ring: Cluster,
        @inject(Stability) private readonly stability: Stability,
      ) {}

      @Request(0, u32, { flowControl: true })
      add(number: number, client: Client): void {
        const sent = this.ring.quorate && this.ring.multicast(0, u32, number);
        client.respond(0, sent ? CsError.OK : CsError.TRY_AGAIN);
      }

      @Delivery(0, u32)
      added(number: number): void {
        if (number === POISON) throw new Error('poison');
        this.numbers.add(number);
        this.stability.reached((stable) => void (stable && acknowledged.add(number)), options);
      }
    }
    const plugin: SimulatedPlugin = { name: 'numbers', plugin: definePlugin({ engines: [Engine] }) };
    this.c = cluster({ nodes, seed, plugins: [plugin] });
    this.numbersOf = (node) => this.c.node(node).engine(Engine).numbers;
  }

  send(node: NodeId, number = ++this.last): number {
    this.c.alive(node)?.connect(SERVICE).request(0, u32, number);
    return number;
  }

  /** Waits until the cluster acknowledges writes, and returns those that a node lacks. */
  async lost(): Promise<number[]> {
    const { c, acknowledged } = this;
    const sent: number[] = [];
    for (let attempt = 0; !sent.some((number) => acknowledged.has(number)); attempt++) {
      assert.ok(
        attempt < 120,
        `it accepts no writes:\n${c.nodes.map(({ log }) => log.slice(-4).join('\n')).join('\n')}`,
      );
      if (c.stable) sent.push(this.send(c.nodes[0]!.id));
      await c.run(500);
    }
    await c.run(500);
    return [...acknowledged].filter((number) => c.nodes.some(({ id }) => !this.numbersOf(id).has(number)));
  }

  /** Writes through crashes, cuts, and slow and failing disks, with a power loss after each round. Returns what was lost. */
  async run(random: Prng): Promise<number[]> {
    const { c } = this;
    const pick = () => c.ids[random.below(c.ids.length)]!;
    const faults = [
      () => c.restart(pick()),
      () => c.alive(pick())?.crash(),
      () => {
        const apart = c.ids.filter(() => random.chance(0.4));
        c.partition(
          apart,
          c.ids.filter((id) => !apart.includes(id)),
        );
      },
      () => c.heal(),
      () => (c.disk(pick()).latency = random.below(400)),
      () => (c.disk(pick()).latency = random.below(40)),
      () => (c.disk(pick()).syncFails = true),
    ];
    c.start();
    for (let round = 0; round < 3; round++) {
      const lost = await this.lost();
      if (lost.length > 0) return lost;
      for (let step = 0; step < 40; step++) {
        if (random.chance(0.15)) faults[random.below(faults.length)]!();
        this.send(pick());
        await c.run(random.below(random.chance(0.1) ? 3000 : 10));
      }
      for (const { id } of c.nodes) c.crash(id);
      c.heal();
      for (const id of c.ids) Object.assign(c.disk(id), { latency: 0, syncFails: false });
      const pause = [1, 20, 3000][random.below(3)]!;
      for (const down = [...c.ids]; down.length > 0; await c.run(random.below(pause))) {
        c.start(...down.splice(random.below(down.length), 1));
        for (const id of c.ids) this.send(id);
      }
    }
    return this.lost();
  }
}

describe('durable state of an engine', function () {
  this.timeout(120_000);

  for (const [name, replication] of Object.entries(replications)) {
    explore(
      `loses no acknowledged write in random schedules with power losses, as ${name}`,
      2,
      async (seed) => {
        const trial = new Trial(replication, [3, 5, 2, 3][seed % 4]!, seed);
        assert.deepEqual(await trial.run(new Prng(seed)), [], `seed ${seed}`);
      },
    );

    it(`comes back from the disk when the engine fails on all nodes, as ${name}`, async () => {
      const trial = new Trial(replication, 3);
      trial.c.start();
      await trial.lost();
      trial.send(1, POISON);
      await trial.c.run(100);
      assert.ok(trial.c.node(2).log.some((line) => line.includes('started again')));
      assert.deepEqual(await trial.lost(), []);
    });
  }

  for (const durable of [true, false])
    it(`${durable ? 'keeps' : 'loses'} a write at a power loss if it is acknowledged ${durable ? 'after' : 'before'} the disks have it`, async () => {
      const trial = new Trial(replications['entries']!, 3, 1, { durable });
      const { c } = trial;
      c.start();
      await trial.lost();
      for (const id of c.ids) Object.assign(c.disk(id), { latency: 100, keepsUnsynced: false });
      const number = trial.send(1);
      assert.ok(await c.runUntil(() => trial.acknowledged.has(number)));
      for (const id of c.ids) c.crash(id);
      c.start();
      assert.deepEqual(await trial.lost(), durable ? [] : [number]);
    });
});
