import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  Request,
  ServiceEngine,
  bytes,
  definePlugin,
  inject,
  replicateEntries,
  struct,
  u32,
  type Infer,
} from '@coterie/sdk';
import { explore } from '@coterie/test-support';
import {
  Prng,
  cluster,
  type ClusterOptions,
  type SimulatedClient,
  type SimulatedCluster,
  type SimulatedNode,
} from '@coterie/testkit';

const SERVICE = 2004;
const Book = struct({ number: u32, size: u32, text: bytes('size') });
type Book = Infer<typeof Book>;

/** Books to which programs append. So a member that misses a change, or makes it twice, has another text for ever. */
@ServiceEngine({ name: 'shelf', service: SERVICE })
class Shelf {
  readonly books = new Map<number, Book>();
  /** Books that came from other members. */
  received = 0;
  synchronised = 0;

  readonly sync = replicateEntries(Book, {
    entries: () => this.books.values(),
    clear: () => this.books.clear(),
    add: (book) => {
      this.books.set(book.number, book);
      this.received++;
    },
  });

  constructor(@inject(Cluster) private readonly cluster: Cluster) {}

  @Request(0, Book, { flowControl: true, oneWay: true })
  write(book: Book): void {
    this.cluster.multicast(0, Book, book);
  }

  @Delivery(0, Book)
  written({ number, text }: Book): void {
    const before = this.books.get(number)?.text ?? new Uint8Array();
    this.books.set(number, { number, text: Buffer.concat([before, text]) });
  }

  onSynchronised(): void {
    this.synchronised++;
  }
}

const shelf = { name: 'shelf', plugin: definePlugin({ engines: [Shelf] }) };

async function started(options: ClusterOptions): Promise<SimulatedCluster> {
  const c = cluster({ plugins: [shelf], ...options });
  c.start();
  await c.settled();
  return c;
}

const engine = (c: SimulatedCluster, id: number): Shelf => c.node(id).engine(Shelf);
/** May programs of this node use the engine? */
const serves = (c: SimulatedCluster, id: number): boolean => {
  const program = c.node(id).connect(SERVICE);
  program.disconnect();
  return program.refused === undefined;
};
const served = (c: SimulatedCluster): Promise<boolean> =>
  c.runUntil(() => c.nodes.every(({ id }) => serves(c, id)), 60_000, 10);

/** The program with which each node writes. */
const writers = new WeakMap<SimulatedNode, SimulatedClient>();

function write(c: SimulatedCluster, id: number, number: number, text: string): void {
  const node = c.node(id);
  let writer = writers.get(node);
  if (!writer?.connected) writers.set(node, (writer = node.connect(SERVICE)));
  if (writer.connected) writer.request(0, Book, { number, text: Buffer.from(text) });
}

/** What a node has, in its order. */
const content = (c: SimulatedCluster, id: number): string[] =>
  [...engine(c, id).books.values()].map(({ number, text }) => `${number} ${Buffer.from(text).toString()}`);

function agree(c: SimulatedCluster, what = ''): void {
  const [first, ...others] = c.nodes;
  for (const { id } of others)
    assert.deepEqual(content(c, id), content(c, first!.id), `nodes ${id} and ${first!.id} ${what}`);
}

describe('the strategy replicateEntries', () => {
  it('gives a node that starts everything, while the others continue', async () => {
    const c = await started({ nodes: 3 });
    for (let number = 0; number < 300; number++) write(c, 1, number, `${number}`.padStart(10_000, '.'));
    write(c, 2, 300, 'x'.repeat(900_000));
    for (let i = 0; i < 8; i++) write(c, 2, 301, 'y'.repeat(900_000));
    assert.ok(await c.runUntil(() => engine(c, 3).books.get(301)?.text.length === 7_200_000));
    c.crash(3);
    await c.settled();
    c.start(3);
    await c.settled();
    assert.equal(serves(c, 3), false);
    const { synchronised } = engine(c, 3);
    let told = 0;
    while (!serves(c, 3)) {
      const number = told++ % 302;
      write(c, 1 + (told % 2), number, ` and ${told}`);
      await c.run(1);
      // The change is there at once, although node 3 has not got everything yet.
      const end = () => Buffer.from(engine(c, 1).books.get(number)!.text.subarray(-20)).toString();
      assert.ok(await c.runUntil(() => end().endsWith(` and ${told}`), 100));
    }
    assert.ok(told > 20, `node 3 had everything after ${told} changes`);
    assert.equal(engine(c, 3).synchronised, synchronised + 1);
    await c.run(500);
    agree(c);
  });

  it('sends a node that was partitioned what is new only', async () => {
    const c = await started({ nodes: 3 });
    for (let number = 0; number < 3000; number++) write(c, 1, number, `${number}`);
    assert.ok(await c.runUntil(() => c.nodes.every(({ id }) => engine(c, id).books.size === 3000)));
    c.partition([1, 2], [3]);
    await c.settled();
    write(c, 1, 7, ' new');
    write(c, 2, 3000, 'new');
    await c.run(100);
    let large = 0;
    c.network.filter = (_, to, bytes) => {
      if (to === 3 && bytes.length > 1000) large++;
      return true;
    };
    c.heal();
    await c.settled();
    assert.ok(await served(c));
    agree(c);
    // The digests of 3,001 books have 48 KB.
    assert.ok(large < 150, `${large} large packets`);
  });

  it('takes the state of the quorate side', async () => {
    const quorate = { quorum: { auto_tie_breaker: 1, auto_tie_breaker_node: 'highest' } };
    const c = await started({ nodes: 4, config: quorate });
    c.partition([1, 2], [3, 4]);
    await c.settled();
    write(c, 1, 1, 'without');
    write(c, 3, 1, 'quorate');
    await c.run(100);
    c.heal();
    await c.settled();
    assert.ok(await served(c));
    agree(c);
    assert.deepEqual(content(c, 1), ['1 quorate']);
  });

  it('keeps what a node had before, if those with the newer state are gone before it has it', async () => {
    const c = await started({ nodes: 3 });
    write(c, 1, 1, 'old');
    for (let number = 2; number < 100; number++) write(c, 1, number, 'x'.repeat(100_000));
    assert.ok(await c.runUntil(() => engine(c, 3).books.size === 99));
    c.partition([1, 2], [3]);
    await c.settled();
    for (let number = 1; number < 100; number++) write(c, 1, number, ' and new'.repeat(10_000));
    assert.ok(await c.runUntil(() => engine(c, 1).books.get(99)!.text.length > 100_000));
    c.heal();
    await c.settled();
    assert.equal(serves(c, 3), false);
    c.crash(1);
    c.crash(2);
    await c.settled();
    assert.ok(await served(c));
    assert.equal(engine(c, 3).books.size, 99);
    assert.equal(Buffer.from(engine(c, 3).books.get(1)!.text).toString(), 'old');
  });

  explore('makes members agree whatever happens meanwhile', 2, async (seed) => {
    const c = await started({ nodes: 4, seed });
    const random = new Prng(seed);
    const fill = 'x'.repeat(random.pick([10, 5000, 40_000]));
    for (let number = 0; number < 60; number++) write(c, 1 + (number % 4), number, fill);
    for (let step = 0; step < 12; step++) {
      const { id } = random.pick(c.nodes);
      if (random.chance(0.2) && c.nodes.length > 1) c.crash(id);
      else if (random.chance(0.1)) c.node(id).process.pause(1500);
      else if (random.chance(0.4)) c.partition([1, random.pick([2, 3])], [4, random.pick([2, 3])]);
      else c.heal();
      for (const down of c.ids) if (c.alive(down) === undefined && random.chance(0.6)) c.start(down);
      const end = c.now + random.pick([20, 300, 1000, 2050, 2100, 2200, 3500]);
      while (c.now < end) {
        for (const node of c.nodes) write(c, node.id, random.below(70), ` ${node.id}.${step}`);
        await c.run(random.pick([3, 20, 200]));
      }
    }
    c.heal();
    for (const down of c.ids) if (c.alive(down) === undefined) c.start(down);
    // After a short fault the ring looks stable until it misses the token.
    await c.run(3000);
    await c.settled();
    assert.ok(await served(c), 'a node never gets everything');
    await c.run(1000);
    agree(c, `differ with seed ${seed}`);
    const harm = c.nodes.flatMap(({ log }) => log.filter((line) => line.includes(' threw: ')));
    assert.deepEqual(harm, []);
  });
});
