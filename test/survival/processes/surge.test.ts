import assert from 'node:assert/strict';
import { describeWith } from '@coterie/test-support';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { joining, type MemberProgram } from '@coterie/test-support/members/member-program';

/** Prints its node id and readiness whenever they change. Each line of input is a key to write, and lists the table. */
const REPLICA = `${joining({ discover: { name: 'shop.test', size: 3 }, settings: {} })}
import { createInterface } from 'node:readline';
let last;
setInterval(async () => {
  const id = member.nodeId;
  const now = \`is \${id} \${(await member.health()).ready}\`;
  if (now !== last) console.log((last = now));
}, 200);
createInterface(process.stdin).on('line', async (key) => {
  const table = await (await CheckpointsClient.connect(member)).open('orders');
  await table.set(key, new Uint8Array(1));
  const keys = [];
  for await (const [each] of table) keys.push(each);
  console.log('has', keys.sort().join(' '));
});`;

describeWith(CONTAINER_NEEDS, 'Replicas that discover each other', function () {
  this.timeout(300_000);
  let site: Containers;
  beforeEach(async () => void (site = await Containers.create(6)));
  afterEach(() => site.remove());

  it('keep their table when all old ones get SIGTERM as soon as the new ones are ready', async () => {
    site.publish({ 'shop.test': [1, 2, 3] });
    const old = await start([1, 2, 3]);
    await ready(old, /^[123] true$/);
    assert.equal(await write(old[0]!, 'a'), 'a');

    site.publish({ 'shop.test': [1, 2, 3, 4, 5, 6] });
    const next = await start([4, 5, 6]);
    await ready(next, /^10\d\d true$/);
    assert.equal(await write(next[0]!, 'b'), 'a b');

    for (const { child } of old) child.kill('SIGTERM');
    site.publish({ 'shop.test': [4, 5, 6] });
    await site.app.until(() => old.every(({ end }) => end !== undefined), 'the end of the old replicas');
    await ready(next, /^[123] true$/);
    for (const replica of next) assert.equal(await write(replica, 'c'), 'a b c');
  });

  function start(hosts: readonly number[]): Promise<MemberProgram[]> {
    return Promise.all(hosts.map((host) => site.start(host, `shop-7d9f-x${host}q`, REPLICA)));
  }

  function ready(replicas: readonly MemberProgram[], state: RegExp): Promise<void> {
    return site.app.until(
      () => replicas.every((replica) => state.test(replica.all(/^is (.*)$/gm).at(-1) ?? '')),
      `replicas with ${state}`,
    );
  }

  async function write(replica: MemberProgram, key: string): Promise<string | undefined> {
    replica.child.stdin?.write(`${key}\n`);
    await replica.says(new RegExp(`^has .*${key}`, 'm'));
    return replica.all(/^has (.*)$/gm).at(-1);
  }
});
