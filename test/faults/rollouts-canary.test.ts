import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, now, until } from '@coterie/test-support';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { LEDGER, WritingReplica, writingProgram } from '@coterie/test-support/members/writing-replica';

const [VOTER, CANARY, OTHER, REPLACEMENT] = [1, 2, 3, 4];
const HOSTS = 7;
const WAITS = /added.*waits for the replicas that ran it before.*may have later writes/;

describeWith(CONTAINER_NEEDS, 'A canary that adds an engine', function () {
  this.timeout(600_000);
  let site: Containers;
  let replicas: WritingReplica[];

  before(shareCompileCache);
  beforeEach(async () => {
    site = await Containers.create(HOSTS);
    writeFileSync(join(site.app.folder, 'ledger.mjs'), LEDGER);
    replicas = [];
  });
  afterEach(() => site.remove());

  function eventually(condition: () => boolean, what: string): Promise<void> {
    return until(condition, () => [what, ...replicas.map(({ log }) => log)].join('\n---\n'), 120_000);
  }

  async function start(host: number, { size = 1, added = host !== VOTER } = {}): Promise<WritingReplica> {
    const running = replicas.filter(({ program }) => program.end === undefined);
    site.publish({ 'shop.test': [...running.map((each) => each.host), host] });
    const name = `shop-x${host}q`;
    const options = { discover: { name: 'shop.test', size }, settings: {} };
    const code = writingProgram(name, options, { added });
    const replica = new WritingReplica(host, name, await site.start(host, name, code));
    replicas.push(replica);
    return replica;
  }

  const addedSince = ({ writes }: WritingReplica, since: number) =>
    writes.filter(({ key, at }) => key.startsWith('added/') && at > since);

  function writes(replica: WritingReplica): Promise<void> {
    const since = now();
    return eventually(() => addedSince(replica, since).length > 1, `writes of ${replica.name}`);
  }

  async function assertHasAllWrites(reader: WritingReplica): Promise<void> {
    const acknowledged = replicas.flatMap((replica) => addedSince(replica, 0));
    reader.program.child.stdin!.write('\n');
    await eventually(() => reader.rows !== undefined, 'the rows');
    assert.deepEqual(
      acknowledged.filter(({ key }) => !reader.rows!.has(key)),
      [],
    );
  }

  /** Returns when the canary is back, the other one is silent, and the canary has said that it waits. */
  async function outdate(): Promise<{ canary: WritingReplica; other: WritingReplica }> {
    const voter = await start(VOTER);
    await eventually(() => voter.ready, 'the voter');
    const canary = await start(CANARY);
    await writes(canary);
    const other = await start(OTHER);
    await writes(other);
    for (const host of [VOTER, OTHER]) await site.hosts.cut(CANARY, host);
    await eventually(() => canary.lostQuorum, 'the partition');
    await writes(other);
    other.program.child.kill('SIGSTOP');
    const since = now();
    await site.hosts.heal();
    const hasGoneOn = (): boolean => addedSince(canary, since).length > 0;
    await eventually(() => WAITS.test(canary.log) || hasGoneOn(), 'the return');
    assert.ok(!hasGoneOn(), canary.log);
    return { canary, other };
  }

  it('waits after a partition for the canary that went on, and keeps the writes of both', async () => {
    const { canary, other } = await outdate();
    other.program.child.kill('SIGCONT');
    await Promise.all([writes(canary), writes(other)]);
    await assertHasAllWrites(canary);
  });

  it('blocks no rollout once it has been replaced with its outdated state', async () => {
    const { canary, other } = await outdate();
    other.program.child.kill('SIGKILL');
    await other.program.ended();
    const replacement = await start(REPLACEMENT);
    await eventually(() => WAITS.test(replacement.log), 'the replacement');
    canary.program.child.kill('SIGTERM');
    await writes(replacement);
    await eventually(() => replacement.ready, 'its readiness');
  });

  it('goes on when the other canary is killed and a replica without the engine takes its id', async () => {
    const [OLD, NEW] = [
      { size: 3, added: false },
      { size: 3, added: true },
    ];
    const old: WritingReplica[] = [];
    for (const host of [1, 2, 3]) old.push(await start(host, OLD));
    await eventually(() => old.every(({ ready, nodeId }) => ready && nodeId <= 3), 'the old replicas');
    async function replace(voter: WritingReplica, host: number): Promise<WritingReplica> {
      const { nodeId } = voter;
      const canary = await start(host, NEW);
      await writes(canary);
      voter.program.child.kill('SIGTERM');
      await voter.program.ended();
      await eventually(() => canary.nodeId === nodeId && canary.ready, 'the handover');
      return canary;
    }
    const killed = await replace(old[2]!, 4);
    const survivor = await replace(old[1]!, 5);
    await Promise.all([writes(killed), writes(survivor)]);

    killed.program.child.kill('SIGKILL');
    await killed.program.ended();
    const heir = await start(6, OLD);
    await eventually(() => heir.nodeId === killed.nodeId && heir.ready, 'the takeover');
    await writes(survivor);
    const next = await start(7, NEW);
    await writes(next);
    await assertHasAllWrites(next);
  });
});
