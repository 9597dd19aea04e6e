import assert from 'node:assert/strict';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

const VOTERS = [1, 2, 3];
const SPARE = 4;

describe('Voters that admit a non-voter without listing it', () => {
  let c: SimulatedCluster;
  const keyOf = (id: number, name: string): unknown =>
    c.node(id).executive.database.get(`runtime.state.${name}`)?.value;

  /** Cuts the non-voter off, restarts these voters, and returns why node 1 is not ready on the ring of all voters. */
  async function restart(...ids: readonly number[]): Promise<unknown> {
    c.partition(VOTERS, [SPARE]);
    for (const id of ids) c.restart(id);
    assert.ok(
      await c.runUntil(() =>
        VOTERS.every((id) => c.node(id).synchronised && c.node(id).view!.members.length === 3),
      ),
    );
    await c.run(50);
    return keyOf(1, 'waiting');
  }

  async function start(folders: boolean): Promise<void> {
    c = cluster({ nodes: 4, nodelist: { [SPARE]: { quorum_votes: 0 } }, folders });
    // As with members that have a key, only the transport knows the non-voter. corosync.conf cannot express that.
    const votes = new Map(VOTERS.map((id) => [id, 1]));
    for (const id of c.ids) Object.assign(c['configuration'](id).totem, { admitsUnlisted: true, votes });
    c.start();
    await c.settled();
    await c.run(100);
  }

  async function waitsForLease(...ids: readonly number[]): Promise<void> {
    assert.match(String(await restart(...ids)), /waits for the lease/);
    assert.ok(await c.runUntil(() => keyOf(1, 'ready') === 1));
    assert.equal(keyOf(SPARE, 'ready'), 0);
  }

  it('wait for its lease after they have all restarted with their folders', async () => {
    await start(true);
    await waitsForLease(1, 2, 3);
  });

  it('wait for its lease if only a voter that was absent knows of it', async () => {
    await start(false);
    c.partition([1], [2, 3, SPARE]);
    await c.settled();
    await waitsForLease(2, 3);
  });

  it('do not wait if it has stopped', async () => {
    await start(true);
    c.leave(SPARE);
    await c.run(500);
    assert.equal(await restart(1, 2, 3), undefined);
  });
});
