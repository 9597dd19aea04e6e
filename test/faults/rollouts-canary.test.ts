import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, now, until } from '@coterie/test-support';
import { shareCompileCache } from '@coterie/test-support/cluster/compile-cache';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { LEDGER, WritingReplica, writingProgram } from '@coterie/test-support/members/writing-replica';

const [VOTER, CANARY, OTHER, REPLACEMENT] = [1, 2, 3, 4];
const WAITS = /added.*waits for the replicas that ran it before.*may have later writes/;

describeWith(CONTAINER_NEEDS, 'A canary that was cut off while another one went on', function () {
  this.timeout(600_000);
  let site: Containers;
  let replicas: WritingReplica[];

  before(shareCompileCache);
  beforeEach(async () => {
    site = await Containers.create(REPLACEMENT);
    writeFileSync(join(site.app.folder, 'ledger.mjs'), LEDGER);
    replicas = [];
  });
  afterEach(() => site.remove());

  function eventually(condition: () => boolean, what: string): Promise<void> {
    return until(condition, () => [what, ...replicas.map(({ log }) => log)].join('\n---\n'), 120_000);
  }

  async function start(host: number): Promise<WritingReplica> {
    const running = replicas.filter(({ program }) => program.end === undefined);
    site.publish({ 'shop.test': [...running.map((each) => each.host), host] });
    const name = `shop-x${host}q`;
    const options = { discover: { name: 'shop.test', size: 1 }, settings: {} };
    const code = writingProgram(name, options, { added: host !== VOTER });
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

  it('waits for the other one, and keeps the writes of both', async () => {
    const { canary, other } = await outdate();
    other.program.child.kill('SIGCONT');
    await Promise.all([writes(canary), writes(other)]);
    const acknowledged = [canary, other].flatMap((replica) => addedSince(replica, 0));
    canary.program.child.stdin!.write('\n');
    await eventually(() => canary.rows !== undefined, 'the rows');
    assert.deepEqual(
      acknowledged.filter(({ key }) => !canary.rows!.has(key)),
      [],
    );
  });

  it('blocks no rollout once it has been replaced', async () => {
    const { canary, other } = await outdate();
    other.program.child.kill('SIGKILL');
    await other.program.ended();
    const replacement = await start(REPLACEMENT);
    await eventually(() => WAITS.test(replacement.log), 'the replacement');
    canary.program.child.kill('SIGTERM');
    await writes(replacement);
    await eventually(() => replacement.ready, 'its readiness');
  });
});
