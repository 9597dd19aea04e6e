import { CsError, empty, type NodeId } from '@coterie/sdk';
import * as wire from '@coterie/engine-checkpoints/messages';
import { Prng, cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { NO_LIMITS, Program, agree, plugin, settled, writeOf } from '../program.js';
import { Lineage } from './lineage.js';

const { CheckpointsRequest, NEVER, ANY_VERSION, WriteFlag } = wire;
const STEPS = 8;

interface Setting extends Pick<ClusterOptions, 'nodes' | 'config' | 'nodelist'> {
  readonly nodes: number;
  /** Two parts of the cluster can be quorate at the same time. */
  readonly apart?: boolean;
}

const settings: readonly Setting[] = [
  { nodes: 3 },
  { nodes: 5 },
  { nodes: 4, config: { quorum: { auto_tie_breaker: 1, auto_tie_breaker_node: '1' } } },
  { nodes: 4, nodelist: { 4: { quorum_votes: 3 } } },
  { nodes: 2, config: { quorum: { two_node: 1 } }, apart: true },
  // Each node goes by the lowest member of its own last quorate ring, so nodes that were apart may mean two different ones.
  { nodes: 4, config: { quorum: { auto_tie_breaker: 1 } }, apart: true },
  {
    nodes: 4,
    config: { quorum: { auto_tie_breaker: 1, last_man_standing: 1, last_man_standing_window: 1500 } },
    apart: true,
  },
];

/** Programs on all nodes change a table while faults strike. Returns what is wrong, and nothing if all is well. */
export async function runSchedule(seed: number): Promise<readonly string[]> {
  const random = new Prng(seed);
  const { apart = false, ...setting } = random.pick(settings);
  const c = cluster({ ...setting, plugins: [plugin], seed });
  const lineage = new Lineage(c, apart);
  for (const id of c.ids) lineage.start(id);
  await c.settled();
  const writers = new Map(c.ids.map((id) => [id, new Writer(c, id, random, lineage)]));
  const size = random.pick([1, 1000, 20_000]);
  await fill(c, size);
  for (let step = 0; step < STEPS; step++) {
    strike(c, random);
    for (const id of c.ids) if (c.alive(id) === undefined && random.chance(0.5)) lineage.start(id);
    const end = c.now + random.pick([5, 50, 300, 1100, 2050, 2200, 3500]);
    while (c.now < end) {
      for (const { id } of c.nodes) writers.get(id)!.act();
      await c.run(random.pick([1, 10, 60, 200]));
    }
  }
  return conclude(c, lineage);
}

/** Ends all faults, and returns what is wrong. */
export async function conclude(c: SimulatedCluster, lineage: Lineage): Promise<readonly string[]> {
  c.network.calm();
  c.heal();
  for (const id of c.ids) if (c.alive(id) === undefined) lineage.start(id);
  const violations = [...lineage.violations];
  try {
    await settled(c);
    // A node may still be paused, with messages that it has yet to read.
    await c.run(5000);
    agree(c);
  } catch (error) {
    violations.push(error instanceof Error ? error.message.slice(0, 2000) : String(error));
  }
  for (const { log } of c.nodes) violations.push(...log.filter((line) => line.includes(' threw: ')));
  return [...new Set([...lineage.violations, ...violations])];
}

/** Fills the table, so that a node needs some time to get it. */
async function fill(c: SimulatedCluster, size: number): Promise<void> {
  const program = new Program(c, 1);
  const table = await program.open('t', { keepFor: NEVER });
  for (let n = 0; n < 30; n++)
    await program.set(table, `fill ${n}`, 'x'.repeat(size), { flags: WriteFlag.soon });
  program.client.disconnect();
}

function strike(c: SimulatedCluster, random: Prng): void {
  const { nodes, ids } = c;
  const lot = random.below(10);
  if (nodes.length === 0) return;
  const { id } = random.pick(nodes);
  if (lot < 2) c.crash(id);
  else if (lot === 2) c.node(id).process.pause(random.pick([400, 1200, 4000]));
  else if (lot === 3) c.network.cutOneWay(id, random.pick(ids));
  else if (lot === 4) c.network.losses.push({ rate: random.pick([0.02, 0.2]) });
  else if (lot === 5) c.network.cut(id, random.pick(ids));
  else if (lot < 8) {
    const side = ids.filter(() => random.chance(0.5));
    c.partition(
      side,
      ids.filter((other) => !side.includes(other)),
    );
  } else {
    c.network.calm();
    c.heal();
  }
}

/** A program that changes entries without a pause, and connects again when its daemon has closed the connection. */
class Writer {
  private program: Program | undefined;
  private table: number | undefined;
  private ready = true;
  private count = 0;
  private readonly versions = new Map<string, number>();

  constructor(
    private readonly c: SimulatedCluster,
    private readonly id: NodeId,
    private readonly random: Prng,
    private readonly lineage: Lineage,
  ) {}

  /** Makes a change, unless the answer to the last one has not come. */
  act(): void {
    const program = this.connected();
    if (program === undefined || !this.ready) return;
    if (this.table === undefined) this.begin(program);
    else this.change(program, this.table);
  }

  private connected(): Program | undefined {
    if (this.program?.client.connected) return this.program;
    this.table = undefined;
    this.ready = true;
    this.program = new Program(this.c, this.id);
    return this.program.client.connected ? this.program : undefined;
  }

  private begin(program: Program): void {
    this.ready = false;
    const request = { limits: NO_LIMITS, keepFor: NEVER, flags: 1, name: Buffer.from('t') };
    program.ask(CheckpointsRequest.open, wire.Open, request, wire.Opened, ({ value }) => {
      this.ready = true;
      this.table = value?.table;
    });
  }

  private change(program: Program, table: number): void {
    const { random } = this;
    this.ready = false;
    const number = random.below(12);
    const lot = random.below(10);
    const text = `${this.id}.${++this.count} `;
    if (lot === 0) {
      const request = { table, ifVersion: ANY_VERSION, flags: 0, key: Buffer.from(`short ${number}`) };
      program.ask(CheckpointsRequest.delete, wire.Delete, request, empty, () => (this.ready = true));
      return;
    }
    const key = lot < 3 ? `short ${number}` : `key ${number}`;
    const about =
      lot < 3
        ? { expires: Math.floor(this.c.node(this.id).process.wall()) + random.below(3000) }
        : lot < 5
          ? { ifVersion: this.versions.get(key) ?? 0 }
          : lot < 7
            ? { flags: WriteFlag.part, offset: random.below(50) }
            : {};
    const write = writeOf(table, key, text, about);
    program.ask(CheckpointsRequest.write, wire.Write, write, wire.Version, ({ error, value }) => {
      this.ready = true;
      if (error !== CsError.OK || value === undefined) return;
      this.versions.set(key, value.version);
      if (key.startsWith('key')) this.lineage.answered(this.id, key, value.version);
    });
  }
}
