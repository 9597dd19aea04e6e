import assert from 'node:assert/strict';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { childrenOf, companionsOf, now, ROOT, rotate } from '@coterie/test-support';
import { newKey } from '@coterie/test-support/cluster/keys';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** Without a goodbye a crash costs 44 s or more, and the scenarios wait for less. */
const TOKEN = ['token: 20000'];
const PROMPT = 18_000;
/** By default libknet would take most of that token timeout to bring a link up. */
const QUICK_LINK = [
  'interface {',
  'linknumber: 0',
  'knet_ping_interval: 200',
  'knet_ping_timeout: 10000',
  '}',
];
/** CPG_REASON_NODEDOWN. A process that leaves, or that ends on a living node, has other reasons. */
const NODE_DOWN = 3;

/** Kills node 2. The programs on the others must soon hear that its node is down. */
async function goOnWithout2(site: Site): Promise<void> {
  const others = site.ids.filter((id) => id !== 2);
  const { self } = site.node(2).client;
  await site.node(2).kill();
  await site.formed(others, PROMPT);
  for (const id of others) assert.deepEqual(site.node(id).client.view?.left, [`${self}:${NODE_DOWN}`]);
}

function beside(transport: 'knet' | 'udpu' | 'udp'): Scenario {
  return {
    title: `a corosync node goes on at once without a killed daemon, and takes it back, over ${transport}`,
    // Over multicast, corosync discards a LEAVE that comes while it handles a token. It then learns from the joins of node 3.
    nodes: transport === 'udp' ? 3 : 2,
    transport,
    corosyncOn: [1],
    totem: [...TOKEN, ...(transport === 'knet' ? QUICK_LINK : [])],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load();
      await goOnWithout2(site);
      site.node(2).start();
      await site.formed();
      await site.delivers();
    },
  };
}

describeScenarios('The goodbye for a killed daemon', [
  ...rotate(0, ['knet', 'udpu', 'udp'] as const).map(beside),
  {
    title: 'a pause sends no goodbye, and a kill after a change of the key does',
    nodes: 2,
    totem: [...TOKEN, ...QUICK_LINK],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load();
      site.node(2).signal('SIGSTOP');
      await delay(2000);
      site.node(2).signal('SIGCONT');
      await site.delivers();
      assert.doesNotMatch(site.node(1).log(), /members left/);
      const key = newKey();
      for (const { machine } of site.nodes) machine.write('/etc/corosync/authkey', key, 0o400);
      assert.equal((await site.node(1).coterie('reload')).code, 0);
      for (const id of site.ids) await site.logs(id, /key rotation is complete/);
      await goOnWithout2(site);
    },
  },
  {
    title: 'a daemon that is started at once waits for the port until the delayed goodbye has left',
    nodes: 2,
    totem: [...TOKEN, ...QUICK_LINK, 'goodbye_delay: 3000'],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      const { lines } = site.node(1).client;
      const [before, killed] = [lines.length, now()];
      await site.node(2).kill();
      site.node(2).start();
      await site.formed();
      await site.delivers();
      const first = lines.slice(before).find(({ kind }) => kind === 'quorum')!;
      assert.ok(first.at - killed >= 3000, `a new ring after ${first.at - killed} ms`);
    },
  },
  {
    title: 'without the native part there is no companion, and the timeouts apply',
    nodes: 2,
    corosync: 'cannot',
    async run(site) {
      site.node(1).start();
      site.node(2).start({ env: { COTERIE_UDP_SOCKETS: 'dgram' } });
      await site.formed();
      assert.deepEqual(
        site.nodes.map(({ pid }) => companionsOf(pid).length),
        [1, 0],
      );
      const killed = now();
      await site.node(2).kill();
      await site.formed([1]);
      assert.ok(site.node(1).client.quorum!.at - killed > site.token);
    },
  },
  {
    title: 'the goodbye leaves a container before that ends with its first process',
    nodes: 2,
    // The delay makes sure that the companion would lose the race against the end of the container.
    totem: [...TOKEN, ...QUICK_LINK, 'goodbye_delay: 300'],
    corosync: 'cannot',
    async run(site) {
      const node = site.node(2);
      const init = join(ROOT, 'packaging/coterie/files/usr/lib/coterie/container-init');
      site.node(1).start();
      node.start({ daemon: ['unshare', '--pid', '--kill-child', '--mount-proc', init, ...node.daemon] });
      await site.until('a ring', () =>
        site.node(1).client.quorum?.members.length === 2 ? undefined : 'none',
      );
      const [daemon] = childrenOf(childrenOf(node.pid)[0]!);
      assert.equal(companionsOf(daemon!).length, 1);
      const ended = node.ended();
      process.kill(daemon!, 'SIGKILL');
      assert.equal(await ended, 128 + 9);
      await site.formed([1], PROMPT);
    },
  },
]);
