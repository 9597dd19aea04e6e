import assert from 'node:assert/strict';
import { CommitHooks, definePlugin, extend, type Commit, type CommitHook } from '@coterie/sdk';
import { defineEngine, snapshotOfEntries, table } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';
import { LATEST } from '../dist/reading/moments.js';
import { ArchiveReader } from '../dist/reading/reader.js';
import { temporaryFolders } from './folder.js';
import { WrittenFolder } from './written-archive.js';

type Rows = Map<string, unknown>;

const effects = {
  put: (rows: Rows, key: string, n: number) => void rows.set(key, { n, note: `é"😀${n}` }),
  drop: (rows: Rows, key: string) => void rows.delete(key),
  fill(rows: Rows, key: string, n: number) {
    for (let at = 0; at < 400; at++) rows.set(`${key}/${at}`, { n, note: 'x'.repeat(500) });
  },
  wipe(rows: Rows, key: string, n: number) {
    rows.clear();
    rows.set(key, { n });
  },
};
type Effect = keyof typeof effects;

const db = defineEngine({
  name: 'db',
  tables: { rows: table<{ n: number }, string>().index('n') },
  commands: {
    run({ rows, now }, effect: Effect, key: string, n: number) {
      effects[effect](rows as unknown as Rows, key, n);
      return now;
    },
  },
});

const FAULTS = ['kill', 'partition', 'wipe', 'restore', 'shift'] as const;
const EFFECTS: Effect[] = ['put', 'put', 'put', 'put', 'drop', 'drop', 'fill', 'wipe'];

describe('The archives of a simulated cluster', function () {
  this.timeout(300_000);
  const newFolder = temporaryFolders();

  for (const seed of [1, 2])
    it(`show each moment as a model has it, through ${FAULTS.join(', ')} and clear, with the seed ${seed}`, async () => {
      const folder = newFolder();
      const commits = new Map<number, Commit[]>([1, 2, 3].map((node) => [node, []]));
      const hookOn = (node: number) => {
        const hook: CommitHook = { follow: () => (commit) => void commits.get(node)!.push(commit) };
        return {
          name: 'hook',
          plugin: definePlugin({ provides: [extend(CommitHooks, { useValue: hook })] }),
        };
      };
      const c = cluster({ nodes: 3, seed, plugins: (node) => [hookOn(node), db] });
      const { random } = c;
      c.start();
      await c.settled();

      let rows: Rows = new Map();
      const states: [time: number, rows: Rows][] = [];
      /** The period in which all nodes were down for a restore. */
      let downtime = [0, 0];
      const work = async (node: number, during?: () => void): Promise<void> => {
        const client = c.use(db, node, { timeout: 60_000 });
        for (let round = 0; round < 3; round++) {
          const calls = Array.from(
            { length: random.between(1, 4) },
            () => [random.pick(EFFECTS), `k${random.below(6)}`, random.below(1000)] as const,
          );
          const answers = Promise.all(calls.map((call) => client.run(...call)));
          if (round === 1) during?.();
          (await answers).forEach((time, at) => {
            const [effect, key, n] = calls[at]!;
            effects[effect]((rows = new Map(rows)), key, n);
            states.push([time, rows]);
          });
          await c.run(random.between(1, 300));
        }
        await client.close();
      };
      const backUp = async (node: number) => {
        await c.run(1000);
        const { history, position, time } = commits.get(node)!.at(-1)!;
        const backup = c.node(node).backup()!;
        await new WrittenFolder(folder, 'db', history, node).base(time, position, backup.get('db')!);
        return { backup, rows };
      };

      await work(1);
      const first = states.length - 1;
      let saved = await backUp(1);
      for (const fault of FAULTS) {
        const victim = random.pick(c.ids);
        const other = (victim % 3) + 1;
        if (fault === 'restore') {
          const stopped = states.at(-1)![0];
          for (const node of c.ids) c.crash(node);
          for (const node of c.ids) c.disk(node).restore(saved.backup);
          await c.run(1000);
          c.start();
          await c.settled();
          await c.run(1000);
          downtime = [stopped, c.wall];
          states.push([c.wall, (rows = saved.rows)]);
        } else if (fault === 'shift') {
          for (const node of c.ids) c.stepClock(node, 3_600_000);
          await c.run(5000);
        } else {
          await work(other, () => {
            // This write can never become safe.
            if (fault !== 'partition') return c.kill(victim);
            c.partition(
              [victim],
              c.ids.filter((node) => node !== victim),
            );
            c.use(db, victim, { timeout: 1 })
              .run('put', 'lost', 0)
              .catch(() => undefined);
          });
          if (fault === 'partition') c.crash(victim);
          if (fault === 'wipe') c.disk(victim).wipe();
          c.heal();
          c.start(victim);
          await c.settled();
        }
        await work(victim);
        if (fault === 'partition') saved = await backUp(other);
      }
      await c.run(1000);

      for (const [node, all] of commits)
        for (let from = 0, to = 1; from < all.length; to++) {
          if (all[to]?.follows === all[to - 1]!.position && !random.chance(0.2)) continue;
          await new WrittenFolder(folder, 'db', all[from]!.history, node).chunk(all.slice(from, to));
          from = to;
        }
      const reader = await ArchiveReader.open({ folder, runDir: () => '', remark: assert.fail });
      const rowsAt = async (moment: number): Promise<Rows> => {
        const { records } = (await reader.stateAt('db', moment))!;
        const { batches } = await snapshotOfEntries(async function* () {
          for (const [, entry] of records.slice(0, -1)) yield entry;
        }, 'rows');
        const found: Rows = new Map();
        for await (const batch of batches) for (const { key, row } of batch) found.set(key as string, row);
        return found;
      };
      const moments = new Set(states.slice(first + 2).flatMap(([time]) => [time - 1, time]));
      const checked = [...moments].filter(
        (moment) => moment > states[first]![0] + 1000 && !(moment > downtime[0]! && moment < downtime[1]!),
      );
      assert.ok(checked.length > 30);
      for (const moment of [...checked, LATEST])
        assert.deepEqual(
          await rowsAt(moment),
          states.findLast(([time]) => time <= moment)![1],
          `at ${moment}`,
        );
      await assert.rejects(rowsAt(downtime[1]! - 1900), /has a gap from/);
    });
});
