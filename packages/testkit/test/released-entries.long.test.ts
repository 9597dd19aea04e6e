import assert from 'node:assert/strict';
import {
  Cluster,
  Delivery,
  Request,
  ServiceEngine,
  definePlugin,
  inject,
  replicateEntries,
  u32,
  type Codec,
} from '@coterie/sdk';
import { Prng, cluster, type SimulatedCluster } from '@coterie/testkit';

const SERVICE = 2006;
const KEYS = 40;
/** Deletes many keys that were never stored, as a queue or a redo log does over time. */
const CHURN = 0xffffffff;

/** `loans` counts how often replication has got the entry and not released it. It is undefined until the state has the entry. */
interface Entry {
  readonly number: number;
  loans?: number;
}

let misuses: string[] = [];

const Entry: Codec<Entry> = {
  size: () => 4,
  encode(entry, into, offset) {
    if (entry.loans === 0) misuses.push(`${entry.number} is read after its release`);
    return u32.encode(entry.number, into, offset);
  },
  decode: (from, offset) => ({ ok: true, value: { number: from.getUint32(offset, true) } }),
};

function lend(entry: Entry): Entry {
  entry.loans = (entry.loans ?? 0) + 1;
  return entry;
}

@ServiceEngine({ name: 'loans', service: SERVICE })
class Loans {
  readonly entries = new Map<string, Entry>();
  private changed!: (key: string, entry: Entry | undefined) => void;
  private temporaryKeys = 0;

  readonly sync = replicateEntries(
    Entry,
    {
      entries: () => Array.from(this.entries.values(), lend),
      keyed: () => Array.from(this.entries, ([key, entry]) => [key, lend(entry)] as const),
      clear: () => this.entries.clear(),
      add: (entry) => void this.entries.set(`${entry.number % KEYS}`, lend(entry)),
      track: (changed) => (this.changed = changed),
      release: (entry) => void (--entry.loans! < 0 && misuses.push(`${entry.number} is released too often`)),
    },
    { durable: true, compare: () => this.entries.size },
  );

  constructor(@inject(Cluster) private readonly ring: Cluster) {}

  @Request(0, u32, { flowControl: true, oneWay: true })
  write(number: number): void {
    if (this.ring.quorate) this.ring.multicast(0, u32, number);
  }

  @Delivery(0, u32)
  written(number: number): void {
    if (number === CHURN) {
      for (let count = 0; count < 50_000; count++)
        this.changed(`temporary ${this.temporaryKeys++}`, undefined);
      return;
    }
    const entry = lend({ number });
    this.entries.set(`${number % KEYS}`, entry);
    this.changed(`${number % KEYS}`, entry);
  }
}

async function started(seed: number): Promise<SimulatedCluster> {
  const c = cluster({
    nodes: 3,
    seed,
    plugins: [{ name: 'loans', plugin: definePlugin({ engines: [Loans] }) }],
  });
  c.start();
  await c.settled();
  return c;
}

async function write(c: SimulatedCluster, node: number, from: number, to: number): Promise<void> {
  const client = c.alive(node)?.connect(SERVICE);
  for (let number = from; number < to; number++) client?.request(0, u32, number);
  await c.run(300);
}

describe('the release of entries', () => {
  beforeEach(() => (misuses = []));

  it('ends the loans of a load, a transfer and a commit', async () => {
    const c = await started(1);
    // The first commit compares all entries in place of the tracked ones, whose loans then remain.
    await write(c, 1, 0, 1);
    await write(c, 1, KEYS, 2 * KEYS);
    c.crash(3);
    await c.settled();
    await write(c, 1, 2 * KEYS, 2.5 * KEYS);
    c.start(3);
    await c.settled();
    await c.run(2000);
    for (const node of c.nodes)
      assert.deepEqual(
        Array.from(node.engine(Loans).entries.values(), ({ loans }) => loans),
        Array(KEYS).fill(0),
      );
    assert.deepEqual(misuses, []);
  });

  for (const fault of ['hangs', 'fails'])
    it(`needs no list of all changes while a disk ${fault}, and stores the state afterwards`, async () => {
      const c = await started(1);
      await write(c, 1, 0, KEYS);
      const disk = c.disk(3);
      if (fault === 'hangs') disk.hang();
      else disk.full = true;
      await write(c, 1, KEYS, KEYS + 1);
      for (let round = 0; round < 6; round++) {
        await write(c, 1, CHURN, CHURN + 1);
        await c.run(1000);
      }
      await write(c, 1, KEYS + 1, KEYS + 2);
      const records = (node: number): Map<string, Uint8Array> =>
        [...c.disk(node).contents.stores.values()][0]!.records;
      let deletions = 0;
      records(3).delete = () => ++deletions > 0;
      disk.resume();
      disk.full = false;
      await c.run(3000);
      assert.ok(deletions < 200_000, `${deletions}`);
      const entries = (node: number): unknown => [...records(node)].filter(([key]) => key !== 'head').sort();
      assert.deepEqual(entries(3), entries(1));
      assert.deepEqual(misuses, []);
    });

  it('never comes early or twice when crashes interrupt transfers', async () => {
    for (let seed = 1; seed <= 5; seed++) {
      const [c, random] = [await started(seed), new Prng(seed)];
      for (let round = 0; round < 12; round++) {
        await write(c, 1 + random.below(3), 15 * round, 15 * (round + 1));
        const node = 1 + random.below(3);
        if (c.alive(node) === undefined) c.start(node);
        else c.crash(node);
        await c.run(random.below(2) === 0 ? random.below(100) : 8000);
      }
    }
    assert.deepEqual(misuses, []);
  });
});
