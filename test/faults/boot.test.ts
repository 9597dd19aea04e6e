import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import type { Setup } from '@coterie/test-support/cluster/machine-files';
import { CONF } from './node.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** Puts an interface of a node into a state, and returns the function that ends the state. */
type State = (site: Site, id: number, link?: number) => Promise<() => Promise<unknown>>;

function shell(site: Site, id: number, script: string): Promise<string> {
  return site.node(id).machine.must('sh', '-c', script);
}

function prefixed(site: Site, id: number, link = 0): string {
  return `${site.hosts.address(id, link)}/${site.setup.wiring?.ipv6 ? 64 : 24}`;
}

const absent: State = async (site, id, link = 0) => {
  await shell(site, id, `ip link del eth${link}`);
  return () => site.hosts.cable(id, link).lay(prefixed(site, id, link));
};

const down: State = async (site, id) => {
  await shell(site, id, 'echo 1 >/proc/sys/net/ipv6/conf/eth0/keep_addr_on_down && ip link set eth0 down');
  return () => shell(site, id, 'ip link set eth0 up');
};

const noCarrier: State = async (site, id) => {
  await site.hosts.cable(id, 0).cut();
  return () => site.hosts.cable(id, 0).join();
};

const noAddress: State = async (site, id) => {
  await shell(site, id, `ip addr del ${prefixed(site, id)} dev eth0`);
  return () => shell(site, id, `ip addr add ${prefixed(site, id)} dev eth0`);
};

/** Duplicate address detection cannot end without a carrier. */
const tentative: State = async (site, id) => {
  const addAddress = await noAddress(site, id);
  await shell(site, id, 'ip link set eth0 down');
  const plugIn = await noCarrier(site, id);
  await shell(site, id, 'ip link set eth0 up');
  await addAddress();
  assert.match(await shell(site, id, 'ip addr show dev eth0 scope global'), /tentative/);
  return plugIn;
};

/** Nodes 2, 3, ... start with their interfaces in these states, which end when all daemons serve programs. */
async function bootIn(site: Site, ...states: readonly State[]): Promise<void> {
  const ends: (() => Promise<unknown>)[] = [];
  for (const [i, state] of states.entries()) ends.push(await state(site, i + 2));
  for (const node of site.nodes) node.start();
  for (const id of site.ids) await site.formed([id]);
  for (const end of ends) await end();
  await site.formed();
  await site.delivers();
}

/** corosync exits, or does not join. */
const FAILS = /has ended|ended by itself|a ring of/;
/** Milliseconds to wait for corosync where it is expected never to get there. */
const IN_VAIN = 25_000;

const transports = rotate(0, ['knet', 'udpu', 'udp'] as const);
const ipv6: Setup = { wiring: { ipv6: true }, totem: ['ip_version: ipv6'] };

describeScenarios('Boot', [
  ...transports.flatMap((transport): Scenario[] => [
    {
      title: `nodes join whose interfaces were absent, down, or without carrier or address on ${transport}`,
      transport,
      nodes: 5,
      ...(transport === 'knet' ? {} : { corosync: FAILS }),
      run: (site) => bootIn(site, absent, down, noCarrier, noAddress),
    },
    {
      title: `nodes join whose IPv6 addresses were tentative, missing or without carrier on ${transport}`,
      transport,
      nodes: 4,
      ...(transport === 'knet' ? {} : { corosync: FAILS }),
      ...ipv6,
      run: (site) => bootIn(site, tentative, noAddress, noCarrier),
    },
    {
      title: `nodes come back after their address or their interface was removed on ${transport}`,
      transport,
      ...(transport === 'udp' ? { corosync: FAILS } : {}),
      async run(site) {
        await site.boot();
        const ends = [await noAddress(site, 2), await absent(site, 3)];
        const patience = site.kind === 'corosync' && transport === 'udp' ? IN_VAIN : undefined;
        for (const id of site.ids) await site.formed([id], patience);
        for (const end of ends) await end();
        await site.formed();
        await site.delivers();
      },
    },
    {
      title: `link-local addresses need no zone, and survive a new interface on ${transport}`,
      transport,
      nodes: 2,
      ...ipv6,
      byAddress: true,
      corosync: FAILS,
      async run(site) {
        for (const { id, machine } of site.nodes) {
          machine.edit(CONF, (text) => text.replaceAll('fd98:0::', 'fe80::'));
          await shell(site, id, `ip addr add fe80::${id}/64 dev eth0 nodad`);
        }
        await site.boot();
        await absent(site, 2);
        await site.formed([1]);
        await site.hosts.cable(2, 0).lay('fe80::2/64');
        await site.formed(site.ids, site.kind === 'corosync' ? IN_VAIN : undefined);
        await site.delivers();
      },
    },
  ]),
  {
    title: 'a link that comes late carries the ring when the other fails',
    wiring: { links: 2 },
    nodes: 2,
    async run(site) {
      const end = await absent(site, 2, 0);
      await site.boot();
      await end();
      await site.hosts.cable(2, 1).cut();
      await site.until('link 0', async () => {
        const { output } = await site.node(1).machine.run('corosync-cfgtool', '-n');
        return /LINK: 0 .* enabled connected/.test(output) ? undefined : output;
      });
      await site.formed();
      await site.delivers();
    },
  },
  ...rotate(0, [false, true]).map((isIpv6): Scenario => ({
    title: `nodes find their entries by the IPv${isIpv6 ? 6 : 4} address of an interface that does not run`,
    byAddress: true,
    ...(isIpv6 ? ipv6 : {}),
    async run(site) {
      for (const { id, machine } of site.nodes) {
        await machine.must('hostname', `other${id}`);
        machine.write('/etc/hosts', '127.0.0.1 localhost\n');
      }
      await bootIn(site, down, isIpv6 ? tentative : noCarrier);
    },
  })),
  {
    title: 'a node finds its entry by its second link, and keeps it in a reload without any address',
    wiring: { links: 2 },
    byAddress: true,
    nodes: 2,
    corosync: /ended by itself/,
    async run(site) {
      const { machine } = site.node(2);
      await machine.must('hostname', 'other');
      await absent(site, 2, 0);
      await site.boot();
      await absent(site, 2, 1);
      await site.formed([2]);
      await machine.must('corosync-cfgtool', '-R');
    },
  },
  {
    title: 'status and the log name an address that is removed or switched off on knet',
    corosync: 'cannot',
    nodes: 2,
    async run(site) {
      const node = site.node(2);
      await site.boot();
      for (const state of [noAddress, down]) {
        const end = await state(site, 2);
        await site.shows(2, /is down: 10\.98\.0\.2 is not on this machine, or its interface is down/);
        await end();
        await site.shows(2, /All is well/);
      }
      assert.match(node.log(), /Link 0 is down: 10\.98\.0\.2 is not on this machine[^]*Link 0 is open/);
    },
  },
  {
    title: 'a node that waits for its address says so, and stops when asked',
    corosync: 'cannot',
    nodes: 2,
    async run(site) {
      const node = site.node(2);
      await noAddress(site, 2);
      assert.match(await node.machine.must(...node.daemon, '-t'), /would wait for it/);
      await site.boot([2]);
      await site.logs(2, /10\.98\.0\.2 is not an address of this machine: link 0 will be opened/);
      await site.shows(2, /is down: 10\.98\.0\.2 is not an address/);
      await node.stop();
      assert.match(node.log(), /ended: SIGTERM/);
    },
  },
]);
