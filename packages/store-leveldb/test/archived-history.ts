/* A seeded history of calls and faults, and the comparison of each of its moments with a model. */
import assert from 'node:assert/strict';
import { CsError, f64, value } from '@coterie/sdk';
import * as currentSdk from '@coterie/sdk/define';
import { LATEST } from '../dist/reading/moments.js';
import { ArchiveReader } from '../dist/reading/reader.js';
import { ArchivedCluster } from './archived-cluster.js';

export type Sdk = Pick<typeof currentSdk, 'defineEngine' | 'table'>;
/** The migration adds `isMigrated`. */
type Row = { n: number; note?: string; isMigrated?: true };
type Rows = Map<string, Row>;

const HOUR = 3_600_000;
/** The request of `coterie clock --reset`. */
const RESET_CLOCK = 8;
/** A node writes its log once a second. */
const FLUSH_MS = 1100;
/** A node needs a tick to begin a backup, and may first wait two seconds for a node that does not answer. */
const BACKUP_MS = 3500;

const effects = {
  put: (rows: Rows, key: string, row: Row) => void rows.set(key, { ...row, note: `é"😀${row.n}` }),
  drop: (rows: Rows, key: string) => void rows.delete(key),
  fill(rows: Rows, key: string, row: Row) {
    for (let at = 0; at < 400; at++) rows.set(`${key}/${at}`, { ...row, note: 'x'.repeat(200) });
  },
  clear(rows: Rows, key: string, row: Row) {
    rows.clear();
    rows.set(key, row);
  },
};
type Effect = keyof typeof effects;
const EFFECTS: Effect[] = ['put', 'put', 'put', 'put', 'put', 'drop', 'drop', 'clear'];

function codeOf({ defineEngine, table }: Sdk, isMigrated: boolean) {
  const migration = {
    up: (row: Row): Row => ({ ...row, isMigrated: true }),
    down: ({ isMigrated: _, ...row }: Row): Row => row,
  };
  return defineEngine({
    name: 'db',
    tables: { rows: table<Row, string>({ migrations: isMigrated ? [migration] : [] }).index('n') },
    commands: {
      run({ rows, now }, effect: Effect, key: string, n: number) {
        effects[effect](rows as unknown as Rows, key, isMigrated ? { n, isMigrated } : { n });
        return now;
      },
    },
  });
}

interface Period {
  readonly from: number;
  readonly to: number;
}

const isIn = (moment: number, { from, to }: Period): boolean => from <= moment && moment <= to;

export interface HistoryOptions {
  readonly folder: string;
  readonly seed: number;
  readonly isShared: boolean;
  /** The release of node 3, which then keeps no archive. */
  readonly released?: Sdk;
}

/** Runs each fault once, in an order that the seed decides. Each moment must be right, or refused for a known reason. */
export async function checkHistory({ released, ...layout }: HistoryOptions): Promise<void> {
  const hasArchive = (node: number): boolean => released === undefined || node !== 3;
  const codes = new Map<number, ReturnType<typeof codeOf>>();
  const install = (node: number, isMigrated: boolean): void =>
    void codes.set(node, codeOf(hasArchive(node) ? currentSdk : released!, isMigrated));
  for (const node of [1, 2, 3]) install(node, false);
  await using site = new ArchivedCluster({ ...layout, hasArchive, engineOf: (node) => codes.get(node)! });
  const { c } = site;
  const { random } = c;
  const archiving = c.ids.filter(hasArchive);
  const othersOf = (node: number): number[] => c.ids.filter((other) => other !== node);

  /** The model: each state that the cluster has held, in their order. */
  const states: [time: number, rows: Rows][] = [];
  const modelAt = (moment: number): Rows => states.findLast(([time]) => time <= moment)![1];
  /** The periods in which a node may refuse. `node` is undefined if all may. */
  const doubts: (Period & { node?: number })[] = [];
  /** The times that have occurred twice, which all nodes must refuse. */
  let repeated: Period = { from: 0, to: 0 };
  /** Moments outside of all doubts, at which all rows have the old shape, or the new one. */
  const shapes = new Map<number, boolean>();
  const restorable: number[] = [];
  /** When the archive of each node has last been empty. */
  const beginnings = new Map<number, number>();

  const call = async (node: number, calls: [Effect, string, number][], during?: () => Promise<void>) => {
    const client = c.use(codes.get(node)!, node, { timeout: 60_000 });
    const answers = Promise.all(calls.map((each) => client.run(...each)));
    await during?.();
    (await site.runFor(answers)).forEach((time, at) => {
      const [effect, key, n] = calls[at]!;
      const rows = new Map(states.at(-1)?.[1]);
      effects[effect](rows, key, { n });
      states.push([time, rows]);
    });
    await site.runFor(client.close());
  };
  const work = async (node = random.pick(c.ids), during?: () => Promise<void>): Promise<void> => {
    const draw = (): [Effect, string, number] => [
      random.pick(EFFECTS),
      `k${random.below(6)}`,
      random.below(99),
    ];
    await call(
      node,
      [['put', 'always', states.length], ...Array.from({ length: random.below(3) }, draw)],
      during,
    );
    await site.run(random.between(1, 300));
  };
  const restart = async (...nodes: number[]): Promise<void> => {
    c.heal();
    c.start(...nodes);
    await site.ready();
  };
  /** The nodes that lack the commits up to now can show a moment again once they have a new backup. */
  const recover = async (from: number, node?: number): Promise<void> => {
    await work();
    await site.run(BACKUP_MS);
    doubts.push({ from, to: site.now, ...(node && { node }) });
  };
  const cutOff = (node: number): void => c.partition([node], othersOf(node));

  const faults: Record<string, (victim: number, other: number) => Promise<void>> = {
    async kill(victim, other) {
      await work(other, () => site.end('kill', victim));
      await work(other);
      await restart(victim);
    },
    async partition(victim, other) {
      await work(other, async () => {
        cutOff(victim);
        // This write can never become safe.
        const lost = c.use(codes.get(victim)!, victim, { timeout: 1 });
        await site.runFor(lost.run('put', 'lost', 0).catch(() => lost.close()));
      });
      c.heal();
      await site.ready();
    },
    async wipe(victim, other) {
      await work(other, () => site.end('crash', victim));
      c.disk(victim).wipe();
      const losesArchive = !layout.isShared && hasArchive(victim);
      if (losesArchive) site.wipeArchive(victim);
      await restart(victim);
      if (!losesArchive) return;
      await recover(0, victim);
      beginnings.set(victim, site.now);
    },
    async killAll() {
      const from = site.now - FLUSH_MS;
      await work();
      await site.end('kill', ...c.ids);
      await restart();
      await recover(from);
    },
    async restore() {
      const moment = random.pick(restorable.filter((each) => !doubts.some((doubt) => isIn(each, doubt))));
      const source = archiving.find((node) => beginnings.get(node)! <= moment)!;
      const { records } = (await (await site.readerOn(source)).stateAt('db', moment))!;
      await site.run(FLUSH_MS);
      await site.end('crash', ...c.ids);
      for (const node of c.ids) c.disk(node).restore(new Map([['db', records]]));
      const from = states.at(-1)![0];
      states.push([site.now, modelAt(moment)]);
      await restart();
      await recover(from);
    },
    async force() {
      const survivor = random.pick(archiving);
      const others = othersOf(survivor);
      await site.run(FLUSH_MS);
      const [from, kept] = states.at(-1)!;
      cutOff(survivor);
      await work(others[0]);
      await work(others[1]);
      await site.run(FLUSH_MS);
      await site.end('crash', ...others);
      for (const node of others) c.disk(node).wipe();
      states.push([site.now, kept]);
      c.heal();
      c.start(...others);
      await site.runUntil(() => c.stable && site.key(survivor, 'state.force') !== undefined);
      // The ring has quorum by its votes, but must not vouch for the survivor's state.
      await site.run(3000);
      await assert.rejects(
        (await site.readerOn(survivor)).stateAt('db', LATEST),
        /may lack the latest writes/,
      );
      c.node(survivor).executive.database.set('runtime.force_state', value.string('yes'));
      await site.ready();
      await site.run(BACKUP_MS);
      doubts.push({ from, to: site.now });
      // An idle engine needs no write to end the gap.
      await site.run(FLUSH_MS);
      states.push([site.now, kept]);
      await site.run(FLUSH_MS);
    },
    async shift() {
      site.stepClocks(HOUR);
      await site.run(3000);
      await work();
      const to = site.now + 4000;
      site.stepClocks(-HOUR);
      await site.run(3000);
      const operator = c.node(1).connect(codes.get(1)!.service);
      let outcome: number | undefined;
      operator.onFrame = ({ error }) => void (outcome = error);
      operator.request(RESET_CLOCK, f64, -HOUR);
      await site.runUntil(() => outcome !== undefined);
      assert.equal(outcome, CsError.OK);
      repeated = { from: site.now, to: states.at(-1)![0] };
      doubts.push({ from: site.now - 1000, to });
      await work();
      site.stepClocks(2 * HOUR);
      await site.run(3000);
    },
    async migrate() {
      shapes.set(site.now, false);
      for (const node of c.ids) {
        await work(random.pick(othersOf(node)), () => site.end('leave', node));
        install(node, true);
        await restart(node);
      }
      const client = c.use(codes.get(1)!, 1);
      while ((await site.runFor(client.migrate())) !== 'done') await work();
      await site.runFor(client.close());
      await site.run(100);
      shapes.set(site.now, true);
    },
    async clear(victim, other) {
      await call(other, [['fill', 'many', 1]]);
      await site.run(10);
      await call(victim, [['clear', 'k0', 2]]);
    },
  };

  await restart();
  await recover(0);
  for (const node of archiving) beginnings.set(node, site.now);
  for (const left = Object.keys(faults); left.length > 0;) {
    const [name] = left.splice(random.below(left.length), 1) as [string];
    const victim = random.pick(c.ids);
    await work();
    restorable.push(site.now);
    await site.run(10);
    c.note(name);
    await faults[name]!(victim, random.pick(othersOf(victim)));
    await work(victim);
    // The next fault must not end the only node that has these commits in its memory.
    await site.run(FLUSH_MS);
  }

  const readers = layout.isShared ? [random.pick(archiving)] : archiving;
  const around = new Set(states.slice(1).flatMap(([time]) => [time - 1, time]));
  // Each moment costs a replay, so the nodes share those that no fault has touched.
  const isTouched = (moment: number): boolean =>
    doubts.some((doubt) => doubt.from > 0 && isIn(moment, doubt));
  const momentsOf = (node: number): number[] => [
    ...[...around].filter((moment, at) => isTouched(moment) || readers[at % readers.length] === node),
    ...shapes.keys(),
    site.now,
    LATEST,
  ];
  let [shown, refused] = [0, 0];
  const compare = async (reader: ArchiveReader, node: number, moment: number): Promise<void> => {
    const where = `node ${node} at ${moment}`;
    let rows: Rows;
    try {
      rows = await rowsAt(reader, moment);
    } catch (error) {
      const isDoubtful = doubts.some((doubt) => isIn(moment, doubt) && (doubt.node ?? node) === node);
      assert.ok(error instanceof RangeError && isDoubtful, `${where}: ${String(error)}`);
      return void refused++;
    }
    assert.ok(!isIn(moment, repeated), `${where} shows a time that has occurred twice`);
    const plain = new Map<string, Row>();
    for (const [key, { isMigrated = false, ...row }] of rows) {
      assert.equal(isMigrated, shapes.get(moment) ?? isMigrated, where);
      plain.set(key, row);
    }
    assert.deepEqual(plain, modelAt(moment), where);
    shown++;
  };
  for (const node of readers) {
    const reader = await site.readerOn(node);
    for (const moment of momentsOf(node)) await compare(reader, node, moment);
    const folder = site.folderOf(node);
    await compare(
      await ArchiveReader.open({ folder, runDir: assert.fail, remark: assert.fail }),
      node,
      LATEST,
    );
  }
  assert.ok(refused > 0 && shown > 30, `${shown} moments were shown, and ${refused} refused`);
  for (const node of archiving) {
    const since = Number(site.key(node, 'archive.since.db'));
    assert.ok(since <= beginnings.get(node)!, `node ${node} says that it reaches back to ${since}`);
  }
}

async function rowsAt(reader: ArchiveReader, moment: number): Promise<Rows> {
  const { records } = (await reader.stateAt('db', moment))!;
  const { batches } = await currentSdk.snapshotOfEntries(async function* () {
    for (const [, entry] of records.slice(0, -1)) yield entry;
  }, 'rows');
  const rows: Rows = new Map();
  for await (const batch of batches) for (const { key, row } of batch) rows.set(key as string, row as Row);
  return rows;
}
