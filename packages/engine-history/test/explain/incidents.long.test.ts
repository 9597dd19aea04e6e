import assert from 'node:assert/strict';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { readHistory, type NodeHistory } from '@coterie/sdk/history';
import { alignClocks, beginOfIncident } from '../../dist/explain/changes.js';
import { explain, explainEach } from '../../dist/explain/explain.js';

const SECOND = 1000;
const HOUR = 3600 * SECOND;

type Story = (world: SimulatedCluster) => Promise<void>;

async function historiesAfter(story: Story, transport?: 'knet'): Promise<NodeHistory[]> {
  const world = cluster({ nodes: 4, seed: 1, ...(transport && { transport }) });
  world.start();
  await world.settled();
  await world.run(35 * SECOND);
  await story(world);
  await world.run(20 * SECOND);
  return world.ids.map((id) => readHistory(world.disk(id).history.join('\n'))!);
}

/** The faults that a node names, in the order of the alphabet. */
function faultsBy(histories: readonly NodeHistory[], node: number): string[] {
  const own = histories.find((history) => history.node === node)!;
  const verdict = explain(
    own,
    histories.filter((history) => history !== own),
  )!;
  return [verdict, ...verdict.also].map(({ cause, nodes }) => `${cause} ${nodes.join()}`).sort();
}

const killed: Story = async (world) => {
  world.crash(3);
  await world.run(40 * SECOND);
  world.start(3);
};

const unplugged =
  (time: number): Story =>
  async (world) => {
    world.partition([1, 2, 4], [3]);
    await world.run(time);
    world.heal();
  };

const stories: readonly (readonly [title: string, faults: string[], Story, transport?: 'knet'])[] = [
  ['a node that is killed, and back after 40 s', ['crash 3'], killed, 'knet'],
  ['a cable that is put back after 15 s', ['cut 3'], unplugged(15 * SECOND), 'knet'],
  ['a cable that is put back after a minute', ['cut 3'], unplugged(60 * SECOND), 'knet'],
  ['a cable that is put back, without pings', ['cut 3'], unplugged(15 * SECOND)],
  [
    'a path that works in one direction',
    ['one-way 2,3'],
    async (world) => world.network.cutOneWay(2, 3),
    'knet',
  ],
  [
    'packet loss at one node, and a cable',
    ['cut 3', 'loss 2'],
    async (world) => {
      world.network.losses.push({ rate: 0.4, to: 2 });
      await world.run(20 * SECOND);
      await unplugged(15 * SECOND)(world);
    },
    'knet',
  ],
  [
    'two wrong keys',
    ['goodbye 2', 'goodbye 4', 'key 2,4'],
    async (world) => {
      for (const node of [4, 2]) {
        world.leave(node);
        await world.run(2 * SECOND);
        world.write({ totem: { key: `another key ${node}`.repeat(13) } }, node);
        world.start(node);
        await world.run(10 * SECOND);
      }
    },
    'knet',
  ],
  [
    'a pause and a kill',
    ['crash 3', 'pause 2'],
    async (world) => {
      world.node(2).process.pause(8 * SECOND);
      await world.run(5 * SECOND);
      await killed(world);
    },
    'knet',
  ],
  [
    'a clean stop and a cable',
    ['cut 3', 'goodbye 2'],
    async (world) => {
      world.leave(2);
      await world.run(5 * SECOND);
      await unplugged(15 * SECOND)(world);
      world.start(2);
    },
    'knet',
  ],
  [
    'a kill, while the clocks step',
    ['crash 3'],
    async (world) => {
      world.crash(3);
      await world.run(20 * SECOND);
      world.node(1).process.wallOffset += HOUR;
      world.node(2).process.wallOffset -= HOUR;
      await world.run(20 * SECOND);
      world.start(3);
      world.node(3).process.wallOffset += 2 * HOUR;
    },
    'knet',
  ],
  [
    'a pause, after which the clock steps forward',
    ['goodbye 2', 'pause 3'],
    async (world) => {
      world.node(3).process.pause(8 * SECOND);
      await world.run(12 * SECOND);
      world.node(3).process.wallOffset += HOUR;
      world.leave(2);
      await world.run(5 * SECOND);
      world.start(2);
    },
    'knet',
  ],
];

describe('The verdict on an incident', function () {
  this.timeout(120_000);

  for (const [title, faults, story, transport] of stories)
    it(`is the same on all nodes: ${title}`, async () => {
      const histories = await historiesAfter(story, transport);
      for (const { node } of histories)
        assert.deepEqual(faultsBy(histories, node), faults, `on node ${node}`);
    });

  const restarted: Story = async (world) => {
    world.leave(3);
    await world.run(2 * SECOND);
    world.start(3);
  };
  const stalled: Story = async (world) => world.node(3).process.pause(8 * SECOND);
  const earlierFaults = { restarted, stalled, unplugged: unplugged(15 * SECOND) };
  const latestFaults: readonly (readonly [cause: string, Story])[] = [
    ['crash', async (world) => world.crash(3)],
    ['goodbye', async (world) => world.leave(3)],
    ['cut', unplugged(15 * SECOND)],
  ];
  for (const [before, earlier] of Object.entries(earlierFaults))
    for (const [cause, latest] of latestFaults)
      it(`leads with the latest fault of a node that was ${before} before: ${cause}`, async () => {
        const [own, ...others] = await historiesAfter(async (world) => {
          await earlier(world);
          await world.run(20 * SECOND);
          await latest(world);
        }, 'knet');
        const verdict = explain(own!, others)!;
        assert.deepEqual([verdict.cause, verdict.nodes], [cause, [3]]);
        const without = others.filter(({ node }) => node !== 3);
        assert.equal(explain(own!, without)!.cause, cause === 'goodbye' ? cause : 'unknown');
      });

  const ownEnds: Readonly<Record<string, Story>> = {
    killed: async (world) => world.crash(1),
    stopped: async (world) => world.leave(1),
  };
  const incidents = { killed, away: async (world: SimulatedCluster) => world.crash(3) };
  for (const [how, end] of Object.entries(ownEnds))
    for (const [what, incident] of Object.entries(incidents))
      for (const seconds of [15, 60])
        it(`stays if another node was ${what}, and the asked node is ${how} and started ${seconds} s later`, async () => {
          let before: NodeHistory[] = [];
          const after = await historiesAfter(async (world) => {
            await incident(world);
            await world.run(seconds * SECOND);
            before = world.ids.map((id) => readHistory(world.disk(id).history.join('\n'))!);
            await end(world);
            await world.run(10 * SECOND);
            world.start(1);
          }, 'knet');
          const list = ([own, ...others]: NodeHistory[]) => [...explainEach(own!, others)];
          const [[restart] = [], ...earlier] = list(after);
          assert.deepEqual([restart?.cause, restart?.nodes], [how === 'killed' ? 'crash' : 'goodbye', [1]]);
          assert.deepEqual(earlier, list(before));
          for (const { ring } of earlier.flatMap(([, changes]) => changes))
            assert.deepEqual(
              explain(after[0]!, after.slice(1), ring),
              explain(before[0]!, before.slice(1), ring),
            );
        });

  it('says "unknown" about a second node whose history is missing', async () => {
    const histories = await historiesAfter(async (world) => {
      world.leave(2);
      await world.run(5 * SECOND);
      world.crash(3);
    }, 'knet');
    assert.deepEqual(faultsBy([histories[0]!, histories[3]!], 1), ['goodbye 2', 'unknown 3']);
  });

  it('is a crash, without the history of the node, if its leave message was sent for a dead daemon', async () => {
    const [own] = await historiesAfter(async (world) => world.leave(2));
    const records = own!.records.map((each) => (each.kind === 'goodbye' ? { ...each, crashed: true } : each));
    assert.deepEqual(faultsBy([own!], 1), ['goodbye 2']);
    assert.deepEqual(faultsBy([{ ...own!, records }], 1), ['crash 2']);
  });

  it('has the times of the new clock, although nothing has happened since it was set', async () => {
    const year = 365 * 24 * HOUR;
    const [stepped, other] = await historiesAfter(async (world) => {
      world.node(1).process.wallOffset += year;
    });
    assert.ok(Math.abs(explain(stepped!)!.change.at - explain(other!)!.change.at - year) < SECOND);
  });

  it('tells a broken path from a dead node without the history of that node', async () => {
    const after = async (strike: (world: SimulatedCluster) => void): Promise<string[]> => {
      const histories = await historiesAfter(async (world) => {
        strike(world);
        await world.run(5 * SECOND);
        world.leave(4);
      }, 'knet');
      return faultsBy(
        histories.filter(({ node }) => node !== 2),
        1,
      );
    };
    assert.deepEqual(await after((world) => world.network.cutOneWay(2, 3)), ['goodbye 4', 'one-way 2,3']);
    assert.deepEqual(await after((world) => world.crash(2)), ['goodbye 4', 'unknown 2']);
  });

  it('does not blame a daemon that stalled before it met the others', async () => {
    const [own, ...others] = await historiesAfter(async (world) => world.leave(2));
    const start = own!.records.findIndex(({ kind }) => kind === 'start');
    const { at, up } = own!.records[start]!;
    const records = own!.records.toSpliced(start + 1, 0, { at: at - 1, up, kind: 'stall', time: 4000 });
    const boot = own!.records.findLast((record) => record.kind === 'ring' && record.members.length === 4);
    assert.ok(boot?.kind === 'ring');
    assert.equal(explain({ ...own!, records }, others, boot.ring)!.cause, 'start');
  });

  it('blames one node for a short interruption that one of its paths shows less clearly', async () => {
    const pair = (node: number, peer: number) => [node, peer].sort().join();
    const marksOf = (node: number, peer: number) => (pair(node, peer) === '1,3' ? '+---' : '++--');
    const histories = (await historiesAfter(async (world) => world.leave(4))).map((history) => {
      const { node, records } = history;
      const peers = node === 3 ? [1, 2] : node === 4 ? [] : [3];
      const pings = Object.fromEntries(peers.map((peer) => [peer, marksOf(node, peer)]));
      const last = records.findLast(({ kind }) => kind === 'ring');
      return { ...history, records: records.map((each) => (each === last ? { ...each, pings } : each)) };
    });
    assert.deepEqual(faultsBy(histories, 1), ['cut 3', 'goodbye 4']);
  });

  it('needs the histories back to where a node went that has returned', async () => {
    const [own] = await historiesAfter(killed);
    const went = own!.records.findIndex((record) => record.kind === 'ring' && record.left.includes(3));
    assert.ok(beginOfIncident(own!) < own!.records[went]!.at);
    assert.equal(beginOfIncident({ ...own!, records: own!.records.slice(went) }), -Infinity);
  });

  it('has one timeline, although a clock was set while its daemon was down', async () => {
    const [own, , other] = await historiesAfter(killed);
    const restart = other!.records.findLastIndex(({ kind }) => kind === 'start');
    const records = other!.records.map((each, i) => (i < restart ? each : { ...each, at: each.at + HOUR }));
    const times = (history: NodeHistory) => alignClocks(own!, [history])[1]!.records.map(({ at }) => at);
    const expected = times(other!);
    for (const [i, at] of times({ ...other!, records }).entries())
      assert.ok(Math.abs(at - expected[i]!) < SECOND);
  });
});
