import assert from 'node:assert/strict';
import { join } from 'node:path';
import { childrenOf, describeWith, ip, oneIn, type Variant } from '@coterie/test-support';
import { CONTAINER_NEEDS, Containers } from '@coterie/test-support/members/containers';
import { joining, KEY, LEAD, type MemberProgram, RINGS } from '@coterie/test-support/members/member-program';

/** Prints its node id and readiness whenever they change. Each line of input is a key to write, and lists the table. */
const REPLICA = `
import { createInterface } from 'node:readline';
const table = await (await CheckpointsClient.connect(member)).open('orders');
let last;
setInterval(async () => {
  const now = \`is \${member.nodeId} \${(await member.health()).ready}\`;
  if (now !== last) console.log((last = now));
}, 200);
createInterface(process.stdin).on('line', async (key) => {
  await table.set(key, new Uint8Array(1));
  const keys = [];
  for await (const [each] of table) keys.push(each);
  console.log('has', keys.sort().join(' '));
});
${LEAD}`;

describeWith(CONTAINER_NEEDS, 'Members in containers', function () {
  this.timeout(300_000);
  let site: Containers;
  const variants: Parameters<Variant>[] = [];
  const variant: Variant = (...each) => void variants.push(each);
  beforeEach(async () => void (site = await Containers.create(6)));
  afterEach(() => site.remove());

  /** A program on a host starts in the root folder, which all tests share. */
  const folderOf = (host: number): string => join(site.app.folder, `data-${host}`);
  const readyAs = (replica: MemberProgram): number =>
    Number(/^(\d+) true$/.exec(replica.all(/^is (.*)$/gm).at(-1) ?? '')?.[1]);
  const discovering = (host: number, size = 3): Promise<MemberProgram> =>
    site.start(host, `shop-7d9f-x${host}q`, joining({ discover: { name: 'shop.test', size } }) + REPLICA);

  /** Waits until the replicas are ready with these ids, and one of them leads. */
  function settled(replicas: readonly MemberProgram[], ids: readonly number[]): Promise<void> {
    const have = (): string =>
      replicas
        .map(readyAs)
        .sort((a, b) => a - b)
        .join();
    const leaders = (): number => replicas.filter(({ leads }) => leads).length;
    return site.app.until(
      () => have() === ids.join() && leaders() === 1,
      `the ids ${ids.join()} and a leader`,
    );
  }

  async function write(replica: MemberProgram, key: string, all: string): Promise<void> {
    replica.child.stdin?.write(`${key}\n`);
    await replica.says(new RegExp(`^has .*${key}`, 'm'));
    assert.equal(replica.all(/^has (.*)$/gm).at(-1), all);
  }

  variant('get their ids by agreement, and keep their table while all are replaced', async () => {
    const running = new Map<number, MemberProgram>();
    const all = (): MemberProgram[] => [...running.values()];
    const add = async (...hosts: number[]): Promise<void> => {
      site.publish({ 'shop.test': [...running.keys(), ...hosts] });
      for (const host of hosts) running.set(host, await discovering(host));
    };
    const remove = async (host: number, signal: NodeJS.Signals): Promise<void> => {
      running.get(host)!.child.kill(signal);
      await running.get(host)!.ended();
      running.delete(host);
      site.publish({ 'shop.test': [...running.keys()] });
    };
    await add(1, 2, 3);
    await settled(all(), [1, 2, 3]);
    await write(running.get(1)!, 'a', 'a');

    // A crash, and a replacement at another address.
    await remove(1, 'SIGKILL');
    await add(4);
    await settled(all(), [1, 2, 3]);
    await write(running.get(4)!, 'b', 'a b');

    // A rolling update with a surge: the new replica is ready before the old one stops.
    for (const [fresh, old] of [
      [5, 2],
      [6, 3],
    ] as const) {
      await add(fresh);
      await settled(all(), [1, 2, 3, 1001]);
      await remove(old, 'SIGTERM');
      await settled(all(), [1, 2, 3]);
      // Otherwise the ring has stood still until the spare's former id timed out.
      for (const { said } of all()) assert.doesNotMatch(said, /without a clean shutdown:.* 1001/);
    }
    await write(running.get(6)!, 'c', 'a b c');
  });

  variant(
    'have no resolver process while settled, still find a spare, and give it the vote of a replica that is cut off',
    async () => {
      site.publish({ 'shop.test': [1, 2, 3] });
      const all = await Promise.all([1, 2].map((host) => discovering(host)));
      // The kernel keeps 15 characters of a name.
      const resolvers = (): number =>
        all.flatMap(({ child }) => childrenOf(child.pid!, 'coterie-resolve')).length;
      await site.app.until(() => resolvers() === 2, 'two resolvers');
      all.push(await discovering(3));
      await settled(all, [1, 2, 3]);
      await site.app.until(() => resolvers() === 0, 'the end of the resolvers');
      site.publish({ 'shop.test': [1, 2, 3, 4] });
      all.push(await discovering(4));
      await settled(all, [1, 2, 3, 1001]);

      const host = all.findIndex((replica) => readyAs(replica) === 2) + 1;
      const cut = all[host - 1]!;
      await write(cut, 'a', 'a');
      await site.hosts.partition(
        [host, 53],
        [1, 2, 3, 4].filter((other) => other !== host),
      );
      await settled(
        all.filter((replica) => replica !== cut),
        [1, 2, 3],
      );
      assert.ok(!cut.leads && Number.isNaN(readyAs(cut)), cut.said);
      await site.hosts.heal();
      await settled(all, [1, 2, 3, 1001]);
      assert.equal(readyAs(cut), 1001);
      await write(cut, 'b', 'a b');
    },
  );

  variant('change their size from 3 to 5 and back by rollouts', async () => {
    const hosts = [1, 2, 3, 4, 5];
    site.publish({ 'shop.test': hosts });
    const all = await Promise.all(hosts.map((host) => discovering(host)));
    const rollOut = async (size: number): Promise<void> => {
      for (const host of hosts) {
        all[host - 1]!.child.kill('SIGTERM');
        await all[host - 1]!.ended();
        all[host - 1] = await discovering(host, size);
        await site.app.until(() => all.every((replica) => readyAs(replica) > 0), `all ready after ${host}`);
      }
    };
    await settled(all, [1, 2, 3, 1001, 1002]);
    await write(all[0]!, 'a', 'a');
    await rollOut(5);
    await settled(all, [1, 2, 3, 4, 5]);
    await write(all[0]!, 'b', 'a b');
    await rollOut(3);
    // A spare is ready also before it has moved up.
    await site.app.until(() => [1, 2, 3].every((id) => all.map(readyAs).includes(id)), 'three voters');
    // Two of the three voters are enough again.
    const [first, second, ...others] = all.toSorted((a, b) => readyAs(a) - readyAs(b));
    for (const other of others) other.child.kill('SIGKILL');
    await Promise.all(others.map((other) => other.ended()));
    await write(first!, 'c', 'a b c');
    await settled([first!, second!], [1, 2]);
  });

  variant('found no cluster while a replica behind the name does not answer, and say so', async () => {
    const first = await discovering(1, 1);
    await first.says(/waits for an address of this host behind the name shop\.test, which has none/);
    site.publish({ 'shop.test': [1, 2] });
    await first.says(/waits for a node id .*: no response from 10\.98\.0\.2/);
    assert.ok(!first.leads);
    site.publish({ 'shop.test': [1] });
    await settled([first], [1]);
  });

  variant(
    'say that the name server is silent, or that no route leads to the replicas behind the name',
    async () => {
      await site.hosts.cut(1, 53);
      const replica = await discovering(1);
      await replica.says(/waits for DNS: the look-up of shop\.test fails/);
      await ip('-n', site.hosts.namespace(1), 'route', 'add', 'unreachable', site.hosts.address(2));
      site.publish({ 'shop.test': [2] });
      await site.hosts.heal();
      await replica.says(/waits for a route to the replicas behind shop\.test: 10\.98\.0\.2/);
    },
  );

  variant('wait for their turn to leave no longer than handover_timeout', async () => {
    site.publish({ 'shop.test': [1, 2, 3, 4] });
    const settings = { totem: { token: 2000 }, quorum: { handover_timeout: 1000 } };
    const code = joining({ discover: { name: 'shop.test', size: 3 }, settings }) + REPLICA;
    const all = await Promise.all([1, 2, 3, 4].map((host) => site.start(host, `shop-x${host}q`, code)));
    await settled(all, [1, 2, 3, 1001]);
    const [first, third] = [1, 3].map((id) => all.findIndex((each) => readyAs(each) === id));
    // Node 3 never hears that node 1 wants to leave, so it does not agree.
    await site.hosts.deafen(third! + 1, first! + 1, 0);
    all[first!]!.child.kill('SIGTERM');
    await all[first!]!.says(/leaves out of turn after 1000 ms: node 3 /);
    await all[first!]!.ended();
  });

  variant(
    'have one leader while one name stands for two lasting replicas, and both name the mistake',
    async () => {
      const shared = /shop\.test is one of the "members".* 10\.98\.0\.1, 10\.98\.0\.2.*discover/;
      const code = `${joining({ members: ['shop.test'] })}
      member.closed.then((reason) => console.log('closed', reason?.message));
      console.log('joined');${LEAD}`;
      site.publish({ 'shop.test': [1] });
      const first = await site.start(1, 'random', code);
      await first.says(/^leads$/m);
      site.publish({ 'shop.test': [1, 2] });
      const second = await site.start(2, 'other', code);
      for (const replica of [first, second]) await replica.says(shared);
      await second.says(/^joined$[^]*waits for quorum/m);
      assert.doesNotMatch(second.said, /^leads$/m);
      assert.doesNotMatch(first.said, /^(closed|stops)/m);
      site.publish({ 'shop.test': [2] });
      await second.says(/^leads$/m);
      assert.match(first.said, /^stops$/m);
      await first.says(/^closed .*shop\.test now stands only for 10\.98\.0\.2/m);
    },
  );

  variant('stop if all their names move to new replicas, which then form the only cluster', async () => {
    const members = ['shop-0.test', 'shop-1.test'];
    const code = `${joining({ members })}
      member.closed.then((reason) => console.log('closed', reason?.message));${REPLICA}`;
    const startAt = (...hosts: number[]): Promise<MemberProgram[]> => {
      site.publish({ 'shop-0.test': [hosts[0]!], 'shop-1.test': [hosts[1]!] });
      return Promise.all(hosts.map((host, ordinal) => site.start(host, `shop-${ordinal}`, code)));
    };
    const old = await startAt(1, 2);
    await settled(old, [1, 2]);
    const replacements = await startAt(3, 4);
    for (const each of old) await each.says(/^closed .*now stands only for 10\.98\.0\.[34]/m);
    await settled(replacements, [1, 2]);
    for (const each of replacements) assert.doesNotMatch(each.said, /^closed/m);
  });

  variant(
    'pass a rollout that starts the replacement first, while its name lists both addresses',
    async () => {
      const members = ['shop-0.test', 'shop-1.test', 'shop-2.test'];
      const publish = (...hosts: number[]): void =>
        site.publish({ 'shop-0.test': hosts, 'shop-1.test': [2], 'shop-2.test': [3] });
      const start = (host: number, ordinal: number): Promise<MemberProgram> =>
        site.start(
          host,
          `shop-${ordinal}`,
          `${joining({ members, folder: folderOf(host) })}console.log('joined');${REPLICA}`,
        );
      publish(1);
      const [old, ...others] = await Promise.all([start(1, 0), start(2, 1), start(3, 2)]);
      await settled([old, ...others], [1, 2, 3]);
      publish(1, 4);
      const replacement = await start(4, 0);
      await replacement.says(/^joined$/m);
      await old.says(/another replica waits/);
      old.child.stdin!.write('before\n');
      await old.says(/^has before$/m);
      old.child.kill('SIGTERM');
      await old.ended();
      publish(4);
      await settled([replacement, ...others], [1, 2, 3]);
      replacement.child.stdin!.write('after\n');
      await replacement.says(/^has after before$/m);
    },
  );

  variant("accept several addresses behind another member's name", async () => {
    site.publish({ 'shop-0.test': [1], 'shop-1.test': [2], 'shop-2.test': [3, 4] });
    const code = joining({ members: ['shop-0.test', 'shop-1.test', 'shop-2.test'] }) + RINGS;
    const replicas = await Promise.all([1, 2].map((host) => site.start(host, `shop-${host - 1}`, code)));
    for (const replica of replicas) await replica.says(/^ring 1 2$/m);
  });

  variant(
    'join without a vote beyond the list, and make no quorum with a minority of the voters',
    async () => {
      const members = [0, 1, 2].map((ordinal) => `shop-${ordinal}.shop.test`);
      const ordinals = [0, 1, 2, 3, 4];
      site.publish(Object.fromEntries(ordinals.map((n) => [`shop-${n}.shop.test`, [n + 1]])));
      const all = await Promise.all(
        ordinals.map((n) =>
          site.start(n + 1, `shop-${n}`, joining({ members, folder: folderOf(n + 1) }) + REPLICA),
        ),
      );
      await settled(all, [1, 2, 3, 4, 5]);
      await write(all[4]!, 'a', 'a');
      await site.hosts.partition([1, 4, 5], [2, 3]);
      const minority = [all[0]!, all[3]!, all[4]!];
      await site.app.until(
        () => minority.every((each) => Number.isNaN(readyAs(each)) && !each.leads),
        'no quorum',
      );
      await settled([all[1]!, all[2]!], [2, 3]);
      await write(all[1]!, 'b', 'a b');
      await site.hosts.heal();
      await settled(all, [1, 2, 3, 4, 5]);
      await write(all[3]!, 'c', 'a b c');
    },
  );

  variant('need a key beyond the list, unless the name of a voter leads to their host', async () => {
    site.publish({ 'shop-0.test': [1] });
    const code = `${joining({ members: ['shop-0.test'], key: false })}console.log('node', member.nodeId);`;
    await (
      await site.start(2, 'shop-1', code)
    ).says(/shop-1\.test is not among the "members": list it, or give all replicas a "key"/);
    await (await site.start(1, 'shop-7', code)).says(/^node 1$/m);
  });

  variant('discover each other in the middle of a key rotation, but not with the old key alone', async () => {
    const [old, fresh] = [KEY, `${KEY} and more`];
    const start = (host: number, keys: object): Promise<MemberProgram> =>
      site.start(
        host,
        `shop-x${host}q`,
        joining({ discover: { name: 'shop.test', size: 2 }, ...keys }) + REPLICA,
      );
    site.publish({ 'shop.test': [1, 2] });
    const first = await start(1, { key: old, secondaryKey: fresh });
    const second = await start(2, { key: fresh, secondaryKey: old });
    await settled([first, second], [1, 2]);
    await write(first, 'a', 'a');
    first.child.kill('SIGTERM');
    await first.ended();
    await (await start(1, { key: old })).says(/no response from .* the same cluster name and key/);
  });

  variant('wait for their own names as a StatefulSet, from ordinal 0', async () => {
    const members = ['shop-0.shop.test', 'shop-1.shop.test'];
    const code = `${joining({ members })}console.log('node', member.nodeId);${RINGS}`;
    const all = await Promise.all([0, 1].map((ordinal) => site.start(ordinal + 1, `shop-${ordinal}`, code)));
    await all[0]!.says(/^coterie: .*shop-0\.shop\.test/m);
    await all[0]!.says(/waits for quorum; missing: 2 \(shop-1\.shop\.test\)/);
    site.publish({ 'shop-0.shop.test': [1], 'shop-1.shop.test': [2] });
    await Promise.all(all.map((replica) => replica.says(/^ring 1 2$/m)));
    assert.deepEqual(
      all.flatMap((replica) => replica.all(/^node (\d)$/gm)),
      ['1', '2'],
    );
  });

  for (const [title, test] of oneIn(2, variants)) it(title, test);
});
