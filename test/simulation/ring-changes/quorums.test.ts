import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { oneIn } from '@coterie/test-support';
import type { ClusterOptions } from '@coterie/testkit';
import { KINDS, LEASE_MS, properSubsets, Quorum, type Kind } from './quorums.js';

/** A ring that does not wait serves within this time. A quorum device needs some of it to register and to poll. */
const AT_ONCE_MS = 200;
/** A run tests about so many of the ways to switch sides, for each kind of quorum. */
const SWITCHES = 5;

const without = (ids: readonly NodeId[], others: readonly NodeId[]): NodeId[] =>
  ids.filter((id) => !others.includes(id));
const sorted = (...lists: readonly (readonly NodeId[])[]): NodeId[] => lists.flat().sort((a, b) => a - b);

/** Returns whether only this part of a whole cluster serves after a partition. No lease helps if both parts do. */
function servesAlone({ votes, quorum }: Kind, ring: readonly NodeId[]): boolean {
  const balance = votes.reduce((sum, count, at) => sum + (ring.includes(at + 1) ? count : -count), 0);
  if (quorum?.['device'] !== undefined) return ring[0]! <= votes.length;
  // As in corosync, the tie-breaker does not apply if more than half of all nodes have left, even without a vote.
  const winsTie = quorum?.['auto_tie_breaker'] === 1 && ring.includes(1) && ring.includes(votes.length + 1);
  return balance > 0 || (balance === 0 && winsTie);
}

async function whole(kind: Kind, options?: Partial<ClusterOptions>): Promise<Quorum> {
  const quorum = new Quorum(kind, options);
  quorum.start(quorum.world.ids);
  await quorum.rest();
  assert.ok(quorum.world.ids.every((id) => quorum.serves(id)));
  return quorum;
}

/** Returns a cluster in which only the fewest voters still run. */
async function shrunk(kind: Kind): Promise<{ quorum: Quorum; core: NodeId[]; others: NodeId[] }> {
  const quorum = await whole(kind);
  const core = quorum.voters.slice(0, kind.core);
  const others = without(quorum.world.ids, core);
  await quorum.stop(others.toReversed());
  assert.ok(core.every((id) => quorum.serves(id)));
  return { quorum, core, others };
}

async function assertNoWait(quorum: Quorum, members: readonly NodeId[]): Promise<void> {
  const delay = await quorum.delayOn(members, 1);
  assert.ok(delay < AT_ONCE_MS, `the nodes ${members.join(' ')} wait for ${delay} ms`);
}

async function assertWait(quorum: Quorum, members: readonly NodeId[]): Promise<void> {
  const delay = await quorum.delayOn(members, 1);
  assert.ok(delay > LEASE_MS / 2, `the nodes ${members.join(' ')} wait only for ${delay} ms`);
}

for (const kind of KINDS)
  describe(`Forgotten leases with ${kind.name}`, function () {
    this.timeout(3_600_000);

    it('do not stop the serving nodes when the others start one after the other', async () => {
      for (const isReversed of oneIn(2, [false, true])) {
        const { quorum, core, others } = await shrunk(kind);
        let members = core;
        for (const id of isReversed ? others.toReversed() : others) {
          quorum.start([id]);
          await assertNoWait(quorum, (members = sorted(members, [id])));
        }
      }
    });

    it('do not stop the serving nodes when all others but one start together', async () => {
      const { quorum, core, others } = await shrunk(kind);
      quorum.start(others.slice(1));
      await assertNoWait(quorum, sorted(core, others.slice(1)));
    });

    it('are awaited when some nodes of a serving ring restart and switch sides', async () => {
      const { ids } = new Quorum(kind).world;
      const rings = [...properSubsets(ids), ids].filter((ring) => servesAlone(kind, ring));
      const switches = rings.flatMap((ring) => properSubsets(ring).map((restarted) => ({ ring, restarted })));
      const failures: string[] = [];
      for (const { ring, restarted } of oneIn(Math.ceil(switches.length / SWITCHES), switches)) {
        const quorum = await whole(kind);
        const [others, abandoned] = [without(ids, ring), without(ring, restarted)];
        quorum.favourite = ring[0]!;
        quorum.world.partition(ring, others);
        await quorum.rest();
        assert.deepEqual(
          ids.filter((id) => quorum.serves(id)),
          ring,
        );
        quorum.world.partition(abandoned, sorted(others, restarted));
        quorum.favourite = restarted[0]!;
        quorum.start(restarted);
        if (await quorum.overlaps(restarted, abandoned)) failures.push(JSON.stringify({ ring, restarted }));
      }
      assert.deepEqual(failures, []);
    });

    if (kind.isContested)
      it('are awaited by serving nodes that were paused, and so know nothing of later leases', async () => {
        const { quorum, core, others } = await shrunk(kind);
        const { world } = quorum;
        const pauseMs = 3 * LEASE_MS;
        world.partition(core, others);
        for (const id of core) world.node(id).process.pause(pauseMs);
        quorum.favourite = others[0]!;
        quorum.start(others);
        await world.run(pauseMs - 10);
        assert.ok(others.every((id) => quorum.serves(id)));
        const [restarted, abandoned] = [others.slice(0, 1), others.slice(1)];
        world.partition(sorted(core, restarted), abandoned);
        quorum.start(restarted);
        assert.equal(await quorum.overlaps(restarted, abandoned), false);
        await assertNoWait(quorum, sorted(core, restarted));
      });

    it('do not stop the serving nodes if their pause is a lease ago', async () => {
      const { quorum, core, others } = await shrunk(kind);
      for (const id of core) quorum.world.node(id).process.pause(LEASE_MS / 3);
      await quorum.rest();
      quorum.start([others.at(-1)!]);
      await assertNoWait(quorum, sorted(core, others.slice(-1)));
    });

    for (const folders of oneIn(2, [true, false]))
      it(`are awaited for a non-voter that is cut off while all voters restart ${folders ? 'with' : 'without'} folders`, async () => {
        const quorum = await whole(kind, { folders });
        const { voters, nonVoter } = quorum;
        quorum.world.partition(voters, [nonVoter]);
        quorum.start(voters);
        assert.equal(await quorum.overlaps(voters, [nonVoter]), false);
        await assertNoWait(quorum, voters);
      });

    for (const end of oneIn(3, ['leave', 'kill', 'crash'] as const))
      it(`are not awaited for a non-voter that the voters have outlasted: ${end}`, async () => {
        const quorum = await whole(kind);
        quorum.world[end](quorum.nonVoter);
        await quorum.rest();
        quorum.start(quorum.voters);
        await assertNoWait(quorum, quorum.voters);
      });

    it('are not awaited for a non-voter that only the last voter has seen stop', async () => {
      const quorum = await whole(kind);
      const { world, voters, nonVoter } = quorum;
      for (const id of voters.slice(1)) world.kill(id);
      await world.run(500);
      await quorum.stop([nonVoter, 1]);
      quorum.start(voters);
      await assertNoWait(quorum, voters);
    });

    it('are awaited for a non-voter that has returned since a voter saw it stop', async () => {
      const quorum = await whole(kind);
      const { world, voters, nonVoter } = quorum;
      await quorum.stop([nonVoter, voters.at(-1)!]);
      quorum.start([nonVoter]);
      await quorum.rest();
      assert.ok(quorum.serves(nonVoter));
      world.partition(voters, [nonVoter]);
      quorum.start(voters);
      await assertWait(quorum, voters);
    });
  });

describe('Forgotten leases of a last man standing', function () {
  this.timeout(3_600_000);

  it('are awaited although a majority remembers, if that majority was waiting for all nodes', async () => {
    const kind = KINDS.find(({ name }) => name === 'last_man_standing')!;
    const quorum = await whole({ ...kind, quorum: { ...kind.quorum, wait_for_all: 1 } });
    const { world, voters, nonVoter } = quorum;
    await quorum.stop([nonVoter, 5, 4, 3]);
    world.partition([1, 2, nonVoter], [3, 4, 5]);
    quorum.start([3, 4, 5, nonVoter]);
    await quorum.rest();
    assert.deepEqual(
      world.ids.filter((id) => quorum.serves(id)),
      [1, 2, nonVoter],
    );
    world.partition(voters, [nonVoter]);
    quorum.start([1, 2]);
    await assertWait(quorum, voters);
  });
});
