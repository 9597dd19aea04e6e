import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { plugin as locks } from '@coterie/engine-locks';
import { cluster, Prng, type Settings, type SimulatedCluster } from '@coterie/testkit';
import { plugin } from '../dist/index.js';
import { schema } from './lab.js';

const SINGLETON = { name: 'web', command: 'web', singleton: 'yes', kill_timeout: 80_000 };

describe('a stopping daemon', () => {
  let c: SimulatedCluster;
  /** What has happened to the programs of all nodes. */
  let events: { readonly node: number; readonly what: string }[];
  let gone: Set<number>;
  let holder: number;
  let others: number[];

  const history = (id?: number): string[] =>
    events.filter(({ node }) => node === (id ?? node)).map(({ what }) => what);

  /** @param saving milliseconds that each program needs to end */
  async function start(
    nodes: number,
    process: Settings[],
    saving = 4000,
    quorum: Settings = {},
  ): Promise<void> {
    events = [];
    gone = new Set();
    const plugins = [
      { name: 'sam', plugin, schema },
      { name: 'locks', plugin: locks },
    ];
    c = cluster({
      nodes,
      plugins,
      config: { sam: { process }, quorum: { provider: 'corosync_votequorum', ...quorum } },
    });
    for (const node of c.ids) {
      for (const name of ['web', 'db']) {
        c.programs(node).install(name, (program) => {
          const note = (what: string): void => void events.push({ node, what: `${name} ${what}` });
          note('started');
          program.onSignal = () => {
            note('warned');
            c.schedule.after(saving, () => {
              const runs = c.programs(node).running.includes(program);
              note(runs && c.node(node).executive.dump()['quorate'] ? 'saved' : 'lost');
              if (runs) program.exit(0);
            });
          };
        });
      }
    }
    c.start();
    await c.settled();
    await c.run(2000);
    holder = events[0]!.node;
    others = c.ids.filter((id) => id !== holder);
    events = [];
  }

  async function stop(ids: readonly number[], milliseconds: number): Promise<void> {
    for (const id of ids) {
      void c.node(id).executive.ended.then(() => gone.add(id));
      c.leave(id);
    }
    await c.run(milliseconds);
  }

  it('lets the program end its own workers, since quorum lasts', async () => {
    await start(3, [SINGLETON]);
    const signal = mock.method(c.programs(holder).running[0]!, 'signal');
    await stop(others, 1000);
    assert.deepEqual(signal.mock.calls[0]!.arguments, ['SIGTERM', 0.8 * SINGLETON.kill_timeout]);
  });

  it('keeps its vote only if quorum depends on it, and the singleton returns with quorum', async () => {
    await start(3, [SINGLETON]);
    await stop([others[0]!], 400);
    assert.deepEqual([gone.size, history()], [1, []]);
    await stop([others[1]!], 3900);
    assert.equal(gone.size, 1);
    await c.run(1000);
    assert.deepEqual([gone.size, history()], [2, ['web warned', 'web saved']]);
    c.start(others[0]!);
    await c.run(5000);
    assert.deepEqual(history().slice(2), ['web started']);
  });

  it('leaves as soon as another node replaces its vote', async () => {
    await start(3, [SINGLETON]);
    await stop(others, 500);
    c.start(...gone);
    await c.run(2500);
    assert.equal(gone.size, 2);
    await c.run(3000);
    assert.deepEqual(history(), ['web warned', 'web saved', 'web started']);
  });

  it('hands no singleton over to a node that is about to lose quorum', async () => {
    await start(2, [SINGLETON]);
    await stop([holder], 6000);
    assert.deepEqual([gone.size, history()], [1, ['web warned', 'web saved']]);
  });

  it('ends no program of a node that stays quorate alone', async () => {
    await start(2, [SINGLETON], 4000, { two_node: 1 });
    await stop(others, 400);
    assert.deepEqual([gone.size, history()], [1, []]);
  });

  it('leaves within 90 s', async () => {
    await start(2, [SINGLETON], 500_000);
    // Its process is stuck in the kernel.
    Object.assign(c.programs(holder).running[0]!, { signal: () => true });
    await stop(others, 88_000);
    assert.equal(gone.size, 0);
    await c.run(1900);
    assert.equal(gone.size, 1);
  });

  it('does not wait for a node that has died', async () => {
    await start(2, [SINGLETON], 500_000);
    await stop(others, 1000);
    c.crash(holder);
    await c.run(5000);
    assert.equal(gone.size, 1);
  });

  for (let seed = 1; seed <= 8; seed++) {
    it(`lets all programs end in order and with quorum, with the stops of seed ${seed}`, async () => {
      const random = new Prng(seed);
      const db = { name: 'db', command: 'db', requires_quorum: 'yes' };
      await start(2 + (seed % 4), [db, { ...SINGLETON, after: 'db' }], 1000);
      const running = [...c.ids];
      while (running.length > 0)
        await stop(running.splice(random.below(running.length), 1), random.below([3, 1500, 4000][seed % 3]!));
      assert.ok(await c.runUntil(() => gone.size === c.ids.length, 6000));
      for (const id of c.ids)
        assert.match(history(id).join(), /^((web started,)?web warned,web saved,)?db warned,db saved$/);
    });
  }
});
