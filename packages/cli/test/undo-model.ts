/* Seeded histories in which `changes` and `undo` have to match a model. They run on node 1 of three nodes. */
import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import type * as Define from '@coterie/sdk/define';
import type { SimulatedCluster } from '@coterie/testkit';
import { SimulatedArchive } from './simulated-archive.js';

export type Sdk = typeof Define;
type Rows = Map<string, number>;
type Writes = readonly (readonly [key: string, n: number | null])[];
type Row = Record<string, number>;
type Code = ReturnType<typeof codeOf>;

const COMMANDS = ['good', 'bad', 'worse'] as const;
/** Later records delete the rows of a table of this size. */
const MANY_ROWS = 1100;
export const FAULTS = [
  'kill',
  'partition',
  'wipe',
  'restore',
  'force',
  'shift',
  'migration',
  'clear',
] as const;

interface Call {
  /** The name that the history shows. */
  readonly command: string;
  readonly writes: readonly (readonly [key: string, before: number | undefined, after: number | undefined])[];
}

/** The migration renames the only field of a row. */
function codeOf({ defineEngine, table }: Sdk, isMigrated: boolean) {
  const field = isMigrated ? 'm' : 'n';
  const migrations = [{ up: ({ n }: Row) => ({ m: n! }), down: ({ m }: Row) => ({ n: m! }) }];
  const write = (
    { rows }: { rows: Define.EngineTable<Row, string> },
    writes: Writes,
    clears: boolean,
  ): void => {
    if (clears) rows.clear();
    for (const [key, n] of writes) {
      if (n === null) rows.delete(key);
      else rows.set(key, { [field]: n });
    }
  };
  return defineEngine({
    name: 'db',
    tables: { rows: isMigrated ? table<Row, string>({ migrations }) : table<Row, string>() },
    commands: { good: write, bad: write, worse: write },
    queries: { all: ({ rows }) => new Map(Array.from(rows, ([key, row]) => [key, row[field]!])) },
  });
}

export class ModelledHistory {
  private rows: Rows = new Map();
  /** The calls that are in force. */
  private calls: Call[] = [];
  /** The ids of all calls that were ever listed. */
  private readonly ids = new Set<string>();
  private count = 0;
  private since = '';
  private isMigrated = false;
  /** By how much the clocks were stepped. */
  private shiftMs = 0;
  private readonly c: SimulatedCluster;

  private constructor(
    readonly site: SimulatedArchive,
    private readonly sdks: readonly Sdk[],
  ) {
    this.c = site.c;
  }

  /** @param sdks the release of each node. The calls of a node with another release than node 1 have no names. */
  static async start(sdks: readonly [Sdk, Sdk, Sdk], seed: number): Promise<ModelledHistory> {
    const site = await SimulatedArchive.start((node) => codeOf(sdks[node - 1]!, false), { nodes: 3, seed });
    return new ModelledHistory(site, sdks);
  }

  /** Passes through all faults in a random order, with calls during each and an undo after each. */
  async run(): Promise<void> {
    const { random } = this.c;
    await this.fill(60);
    this.calls = [];
    this.since = await this.mark();
    const faults = [...FAULTS];
    while (faults.length > 0) {
      await this[faults.splice(random.below(faults.length), 1)[0]!]();
      await this.undo(random.pick(this.calls.filter(({ command }) => command !== 'good'))?.command);
    }
    for (const command of [...COMMANDS, undefined]) await this.undo(command);
    assert.equal(this.rows.size, 60);
  }

  async kill(): Promise<void> {
    await this.work(3, () => this.c.kill(2));
    await this.restart(2);
  }

  async partition(): Promise<void> {
    await this.work(2, () => this.c.partition([1, 2], [3]));
    this.c.heal();
    await this.c.settled();
  }

  async wipe(): Promise<void> {
    await this.work(1, () => this.c.crash(3));
    this.c.disk(3).wipe();
    await this.restart(3);
  }

  async restore(): Promise<void> {
    const { c } = this;
    const backup = c.node(1).backup()!;
    await this.abandoning(() => this.work(1));
    for (const node of c.ids) c.crash(node);
    for (const node of c.ids) c.disk(node).restore(backup);
    await this.restart(...c.ids);
    await this.work(1);
  }

  /** Nodes 2 and 3 accept calls that node 1 misses, and then lose their data for good. */
  async force(): Promise<void> {
    const { c } = this;
    c.partition([1], [2, 3]);
    await this.abandoning(() => this.call(2, this.plan(2, 3)));
    for (const node of [2, 3]) c.crash(node);
    for (const node of [2, 3]) c.disk(node).wipe();
    c.heal();
    await this.restart(2);
    const { database } = c.node(1).executive;
    assert.ok(await c.runUntil(() => Boolean(database.get('runtime.state.force')?.value)));
    database.set('runtime.force_state', value.string('yes'));
    await this.work(1);
    await this.restart(3);
  }

  async shift(): Promise<void> {
    const { c } = this;
    await this.work(3);
    for (const node of c.ids) c.stepClock(node, 3_600_000);
    this.shiftMs += 3_600_000;
    await c.run(4000);
    await this.work(2);
  }

  async migration(): Promise<void> {
    await this.work(1);
    this.isMigrated = true;
    await this.site.deploy((node) => this.codeOn(node));
    await this.work(3);
    await using client = this.clientOn(1);
    while ((await client.migrate()) !== 'done') await this.c.run(100);
  }

  async clear(): Promise<void> {
    await this.fill(MANY_ROWS);
    const kept = this.c.random.pick([...this.rows.keys()]);
    const writes = [...this.rows].map(
      ([key, n]) => [key, n, key === kept ? ++this.count : undefined] as const,
    );
    this.apply({ command: 'worse', writes });
    await using client = this.clientOn(1);
    await client.worse([[kept, this.count]], true);
    assert.deepEqual(await client.all(), this.rows);
    await this.undo('worse');
    // The next undos are cheaper without these rows.
    await this.undo('good');
  }

  private codeOn(node: number): Code {
    return codeOf(this.sdks[node - 1]!, this.isMigrated);
  }

  private clientOn(node: number): Define.EngineClient<Code> {
    return this.c.use(this.codeOn(1), node, { timeout: 60_000 });
  }

  private async mark(): Promise<string> {
    return new Date(Date.parse(await this.site.mark()) + this.shiftMs).toISOString();
  }

  private async restart(...nodes: number[]): Promise<void> {
    this.c.start(...nodes);
    await this.c.settled();
  }

  private async abandoning(work: () => Promise<void>): Promise<void> {
    const [rows, calls] = [new Map(this.rows), [...this.calls]];
    await work();
    [this.rows, this.calls] = [rows, calls];
  }

  private set(key: string, n: number | undefined): void {
    if (n === undefined) this.rows.delete(key);
    else this.rows.set(key, n);
  }

  private apply(call: Call): Call {
    for (const [key, , after] of call.writes) this.set(key, after);
    this.calls.push(call);
    return call;
  }

  private fill(count: number): Promise<void> {
    const writes = Array.from({ length: count }, () => [`k${++this.count}`, undefined, this.count] as const);
    return this.call(1, [this.apply({ command: 'good', writes })]);
  }

  private isNamed(node: number): boolean {
    return this.sdks[node - 1] === this.sdks[0];
  }

  /** Makes up calls, and applies them to the model. */
  private plan(node: number, length: number): Call[] {
    const { random } = this.c;
    return Array.from({ length }, () => {
      const keys = new Set(
        Array.from({ length: random.between(1, 3) }, () => random.pick([...this.rows.keys()])),
      );
      if (random.chance(0.3)) keys.add(`new${++this.count}`);
      const writes = [...keys].map((key) => {
        const isDeleted = key.startsWith('k') && random.chance(0.2);
        return [key, this.rows.get(key), isDeleted ? undefined : ++this.count] as const;
      });
      return this.apply({ command: this.isNamed(node) ? random.pick(COMMANDS) : '?', writes });
    });
  }

  private async call(node: number, calls: readonly Call[], fault?: () => void): Promise<void> {
    await using client = this.clientOn(node);
    const answers: Promise<void>[] = [];
    for (const { command, writes } of calls) {
      const name = command === '?' ? 'bad' : (command as (typeof COMMANDS)[number]);
      answers.push(
        client[name](
          writes.map(([key, , after]) => [key, after ?? null]),
          false,
        ),
      );
      if (answers.length === calls.length) fault?.();
      // Named calls share batches, in which they overwrite each other's rows. The others would appear as one call.
      if (command === '?') await answers.at(-1);
    }
    await Promise.all(answers);
  }

  /** Makes calls on a node, and compares them with what `changes` lists. */
  private async work(node: number, fault?: () => void): Promise<void> {
    const since = await this.mark();
    const made = this.plan(node, 8);
    await this.call(node, made, fault);
    const listed = await this.site.changes({ since });
    const ids = [...new Set(listed.map(({ id }) => id))];
    for (const id of ids) assert.ok(!this.ids.has(id) && this.ids.add(id), `the id ${id} repeats`);
    const sorted = (writes: readonly (readonly unknown[])[]): unknown[] =>
      writes.toSorted(([a], [b]) => (String(a) < String(b) ? -1 : 1));
    const numberIn = (row: unknown): unknown => row && Object.values(row)[0];
    assert.deepEqual(
      ids.map((id) => {
        const own = listed.filter((each) => each.id === id);
        return [
          own[0]!.command,
          sorted(own.map(({ key, before, after }) => [key, numberIn(before), numberIn(after)])),
        ];
      }),
      made.map(({ command, writes }) => [command, sorted(writes)]),
    );
  }

  /** Without a command, this takes back all calls. */
  private async undo(command: string | undefined): Promise<void> {
    const isChosen = (call: Call): boolean => call.command === (command ?? call.command);
    const staying: Call[] = [];
    const covered = new Set<string>();
    for (const call of this.calls.toReversed())
      if (!isChosen(call) || call.writes.some(([key]) => covered.has(key))) {
        staying.unshift(call);
        for (const [key] of call.writes) covered.add(key);
      } else for (const [key, before] of call.writes) this.set(key, before);
    this.calls = staying;
    const { site, since } = this;
    const isComplete = await site.undo({ since, command });
    await using client = this.clientOn(1);
    assert.deepEqual(await client.all(), this.rows, site.output);
    const hasDoubts = !this.isNamed(3) && site.output.includes('cannot tell whether');
    assert.equal(isComplete, !staying.some(isChosen) && !hasDoubts, site.output);
  }
}
