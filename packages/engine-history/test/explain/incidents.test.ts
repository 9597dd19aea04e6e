import assert from 'node:assert/strict';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { readHistory, type NodeHistory } from '@coterie/sdk/history';
import { alignClocks, beginOfIncident } from '../../dist/explain/changes.js';
import { explain } from '../../dist/explain/explain.js';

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

  it('says "unknown" about a second node whose history is missing', async () => {
    const histories = await historiesAfter(async (world) => {
      world.leave(2);
      await world.run(5 * SECOND);
      world.crash(3);
    }, 'knet');
    assert.deepEqual(faultsBy([histories[0]!, histories[3]!], 1), ['goodbye 2', 'unknown 3']);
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
