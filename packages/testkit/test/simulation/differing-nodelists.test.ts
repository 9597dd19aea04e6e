import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { rotate } from '@coterie/test-support';
import { CpgProgram, cluster, type SectionSettings, type SimulatedCluster } from '@coterie/testkit';

/** corosync's default timeouts. */
const DEFAULTS = { token: 3000, token_coefficient: 650 };
/** Milliseconds between two messages of a program. */
const TALK = 500;
/** Milliseconds for which the members are watched: longer than the first wait of a node that was left out. */
const WATCHED = 30_000;

/** What the members have experienced while they talked. */
interface Service {
  /** The longest time in which one of them heard nothing, in milliseconds. */
  readonly longestGap: number;
  /** The most rings that one of them has installed. */
  readonly rings: number;
}

async function talk(world: SimulatedCluster, members: readonly NodeId[], time: number): Promise<Service> {
  const start = world.now;
  const programs = members.map((id) => new CpgProgram(world, world.node(id), 'g', Math.ceil(start) + id));
  while (world.now < start + time) {
    await world.run(TALK);
    for (const program of programs) program.say(100);
  }
  const events = world.trace.events.filter(({ at }) => at > start);
  const timesOf = (id: NodeId, wanted: string): number[] =>
    events.filter(({ node, kind }) => node === id && kind === wanted).map(({ at }) => at);
  const gaps = members.flatMap((id) =>
    [start, ...timesOf(id, 'hear'), world.now].map((at, i, all) => at - (all[i - 1] ?? at)),
  );
  const rings = members.map((id) => timesOf(id, 'regular').length);
  return { longestGap: Math.max(...gaps), rings: Math.max(...rings) };
}

function assertRing(world: SimulatedCluster, members: readonly NodeId[]): void {
  for (const id of members) {
    assert.deepEqual(world.node(id).view?.members, members, `the ring of node ${id}`);
    assert.equal(world.node(id).executive.dump().quorate, true, `quorum of node ${id}`);
  }
}

const wirings = [
  ...rotate(0, [
    ['knet', 'knet', {}],
    ['udpu', 'udpu', {}],
  ] as const),
  ['udpu without block_unlisted_ips', 'udpu', { block_unlisted_ips: 'no' }],
] as const;

for (const [name, transport, totem] of wirings) {
  const config: SectionSettings = { totem: { ...DEFAULTS, ...totem } };

  /** Three members, of which only `listing` have the stranger in their files. It has just started. */
  const visited = async (stranger: NodeId, listing: readonly NodeId[]) => {
    const world = cluster({ nodes: 4, transport, config });
    const members = world.ids.filter((id) => id !== stranger);
    world.list(members, ...members.filter((id) => !listing.includes(id)));
    world.start(...members);
    await world.settled();
    await world.run(DEFAULTS.token);
    world.start(stranger);
    return { world, members };
  };

  describe(`nodelists that differ, over ${name}`, function () {
    this.timeout(120_000);

    for (const [stranger, listing] of [
      [4, [1]],
      [4, [3]],
      [4, [1, 2]],
      [4, [1, 3]],
      [1, [2]],
      [1, [3, 4]],
      [2, [1, 3]],
    ] as const) {
      it(`let the others work when node ${stranger} starts, which only ${listing.join(' and ')} list`, async () => {
        const { world, members } = await visited(stranger, listing);
        const { longestGap, rings } = await talk(world, members, WATCHED);
        assert.ok(longestGap < 2 * TALK, `no message for ${longestGap} ms`);
        assert.ok(rings <= 1, `${rings} rings`);
        assertRing(world, members);
        assert.equal(world.node(stranger).executive.dump().quorate, false);
      });
    }

    it('are named in the log, and the node joins as soon as all list it', async () => {
      const { world, members } = await visited(4, [1]);
      await talk(world, members, WATCHED);
      for (const id of [2, 3]) {
        const lines = world.node(id).log.filter((line) => line.includes('node 4 is not in the nodelist'));
        assert.equal(lines.length, 1);
      }
      world.list(world.ids);
      world.reload({}, 2, 3);
      await world.settled(DEFAULTS.token);
      assertRing(world, world.ids);
    });

    it('leave the unlisted node time for its own programs, although it receives from a busy member', async () => {
      const { world, members } = await visited(4, [1]);
      let looks = 0;
      let working = 0;
      const look = (): void => {
        looks++;
        if (world.node(4).state === 'operational') working++;
        world.schedule.after(100, look);
      };
      look();
      await talk(world, members, WATCHED);
      assert.ok(working > looks / 4, `it works at ${working} of ${looks} looks`);
    });

    it('take the node in if the reload comes while it is being refused', async () => {
      for (const state of ['gather', 'commit', 'recovery']) {
        const { world } = await visited(4, [1]);
        assert.ok(await world.runUntil(() => world.node(3).state === state));
        world.list(world.ids);
        world.reload({}, 2, 3);
        await world.settled(DEFAULTS.token);
      }
    });

    it('keep the new node when one with an old file returns, and take that one in after its reload', async () => {
      const world = cluster({ nodes: 4, transport, config });
      world.list([1, 2, 3], 3);
      world.start(1, 2, 4);
      await world.settled();
      world.start(3);
      const { longestGap } = await talk(world, [1, 2, 4], WATCHED);
      assert.ok(longestGap < 2 * TALK, `no message for ${longestGap} ms`);
      assertRing(world, [1, 2, 4]);
      world.list(world.ids);
      world.reload({}, 3);
      await world.settled(3 * WATCHED);
    });

    it('let the others work when the node restarts again and again', async () => {
      const { world, members } = await visited(4, [1]);
      for (let i = 1; i < 10; i++) world.schedule.after(i * 3000, () => world.restart(4));
      const { longestGap, rings } = await talk(world, members, WATCHED);
      assert.ok(longestGap < 2 * TALK && rings <= 1, `no message for ${longestGap} ms, ${rings} rings`);
    });

    it('let three nodes work if all four start together', async () => {
      for (const [stranger, listing] of [
        [4, 1],
        [1, 2],
        [1, 4],
      ] as const) {
        const world = cluster({ nodes: 4, transport, config });
        const members = world.ids.filter((id) => id !== stranger);
        world.list(members, ...members.filter((id) => id !== listing));
        world.start();
        await world.run(WATCHED / 2);
        assertRing(world, members);
        const { longestGap } = await talk(world, members, WATCHED);
        assert.ok(longestGap < 2 * TALK, `no message for ${longestGap} ms`);
      }
    });

    for (const [removed, files] of [
      [4, [2, 3]],
      [4, [1]],
      [1, [2, 3]],
      [1, [2]],
    ] as const) {
      it(`let the others work when member ${removed} is removed from the files of ${files.join(' and ')}`, async () => {
        const world = cluster({ nodes: 4, transport, config });
        const members = world.ids.filter((id) => id !== removed);
        world.start();
        await world.settled();
        await world.run(DEFAULTS.token);
        world.list(members, ...files);
        world.reload({}, ...files);
        await world.run(WATCHED);
        const { longestGap, rings } = await talk(world, members, WATCHED);
        assert.ok(longestGap < 2 * TALK && rings <= 1, `no message for ${longestGap} ms, ${rings} rings`);
        // It stays as long as the token gets through.
        assertRing(world, world.node(members[0]!).view!.members.includes(removed) ? world.ids : members);
      });
    }
  });
}
