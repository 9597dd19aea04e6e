import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { inOneRing } from './one-ring.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

const LARGE = 20_000;
/** What corosync's scenarios fail with, where it never delivers a large message. */
const STUCK = /messages of 20000 bytes|a ring of/;

/** Sets the MTU of these nodes' interfaces and of their ports at the switch. */
async function setMtu(site: Site, ids: readonly number[], mtu: number, link = 0): Promise<void> {
  for (const id of ids) {
    await site.hosts.cable(id, link).limit(mtu);
    await site.hosts.cable(id, link).narrow(mtu);
  }
}

function deliversLarge(site: Site): Promise<void> {
  return site.delivers(site.ids, LARGE, 5);
}

/** The time for an outcome that corosync does not reach, so that the test does not wait long for its failure. */
function patience(site: Site): number | undefined {
  return site.kind === 'corosync' ? 20_000 : undefined;
}

/** Like {@link deliversLarge}, for a fault that stops corosync. */
function overcomes(site: Site): Promise<void> {
  return site.delivers(site.ids, LARGE, 5, patience(site));
}

async function bootDespite(site: Site): Promise<void> {
  for (const node of site.nodes) node.start();
  await site.formed(site.ids, patience(site));
}

async function coterieLogs(site: Site, id: number, pattern: RegExp): Promise<void> {
  if (site.kind === 'coteried') await site.logs(id, pattern);
}

/** Waits until knet on node 1 sends packets of about this size, and no larger ones, to node 2. */
async function measures(site: Site, mtu: number, link = 0): Promise<void> {
  await site.poll(`an MTU of ${mtu}`, async () => {
    const key = `stats.knet.node2.link${link}.mtu`;
    const { output } = await site.node(1).machine.run('corosync-cmapctl', '-m', 'stats', '-g', key);
    const payload = Number(/= (\d+)/.exec(output)?.[1]);
    return payload < mtu && payload > mtu - 200 ? undefined : output;
  });
}

const knet: Scenario[] = [
  {
    title: 'the MTU of all interfaces falls from 9216 to 9000',
    nodes: 2,
    async run(site) {
      await setMtu(site, site.ids, 9216);
      await site.boot();
      await measures(site, 9216);
      await setMtu(site, site.ids, 9000);
      await inOneRing(site, () => deliversLarge(site));
    },
  },
  {
    title: 'the MTU falls from 9000 to 1500 under load, node by node, and rises again',
    totem: ['knet_pmtud_interval: 3'],
    async run(site) {
      await setMtu(site, site.ids, 9000);
      await site.boot();
      await measures(site, 9000);
      site.load(site.ids, LARGE, 20);
      await setMtu(site, site.ids, 1500);
      await deliversLarge(site);
      await measures(site, 1500);
      await setMtu(site, site.ids, 9000);
      await measures(site, 9000);
      await deliversLarge(site);
    },
  },
  {
    title: 'a switch begins to drop jumbo frames above 9000 bytes without an error',
    corosync: STUCK,
    nodes: 2,
    async run(site) {
      await setMtu(site, site.ids, 9216);
      await site.boot();
      await measures(site, 9216);
      await site.hosts.cable(2, 0).narrow(9000);
      await overcomes(site);
      await site.logs(1, /Link 0 to node 2 has a new MTU/);
    },
  },
  {
    title: 'only one node has jumbo frames',
    async run(site) {
      await setMtu(site, [1], 9000);
      await site.boot();
      await deliversLarge(site);
    },
  },
  {
    title: 'a link with jumbo frames fails over to one with an MTU of 1280',
    nodes: 2,
    wiring: { links: 2 },
    async run(site) {
      await setMtu(site, site.ids, 9000, 0);
      await setMtu(site, site.ids, 1280, 1);
      await site.boot();
      await measures(site, 9000, 0);
      site.load(site.ids, LARGE, 50);
      await site.hosts.cable(2, 0).cut();
      await deliversLarge(site);
    },
  },
  {
    title: 'the MTU of an IPv6 interface falls to 1280',
    corosync: STUCK,
    wiring: { ipv6: true },
    async run(site) {
      await site.boot();
      await measures(site, 1500);
      await setMtu(site, [2], 1280);
      await overcomes(site);
    },
  },
  {
    title: 'the MTU falls while a node joins a busy ring',
    corosync: STUCK,
    async run(site) {
      await setMtu(site, site.ids, 9000);
      await site.boot([1, 2]);
      await measures(site, 9000);
      site.load([1, 2], LARGE, 20);
      site.node(3).start();
      await site.logs(1, /node 3 is up|host: 3 \(passive\) best link/);
      await site.hosts.cable(2, 0).narrow(1400);
      await site.formed(site.ids, patience(site));
      await overcomes(site);
    },
  },
  {
    title: 'knet_mtu is larger than the MTU of the interfaces',
    nodes: 2,
    totem: ['knet_mtu: 9000'],
    corosync: STUCK,
    async run(site) {
      await bootDespite(site);
      await overcomes(site);
      await site.logs(1, /smaller MTU than totem.knet_mtu \(9000\)/);
    },
  },
];

const udp = rotate(0, ['udpu', 'udp'] as const).map((transport): Scenario => ({
  title: `one node has an MTU of 1000, ${transport}`,
  transport,
  corosync: STUCK,
  async run(site) {
    await site.hosts.cable(3, 0).limit(1000);
    await bootDespite(site);
    await inOneRing(site, () => overcomes(site));
    await site.logs(3, /The MTU of eth0 is 1000, but totem.netmtu is 1500/);
    // Whichever node answers the requests for retransmission finds the cause.
    await site.logs([1, 2], /do not reach node 3, but short ones do: the MTU/);
  },
}));

const udpu: Scenario[] = [
  {
    title: 'a switch begins to drop packets above 1280 bytes under load, udpu over IPv6',
    transport: 'udpu',
    wiring: { ipv6: true },
    corosync: STUCK,
    async run(site) {
      await site.boot();
      site.load(site.ids, LARGE, 20);
      await site.hosts.cable(2, 0).narrow(1280);
      await inOneRing(site, () => overcomes(site));
      await site.logs(2, /but short ones do: the MTU/);
    },
  },
  {
    title: 'the MTU of all interfaces falls below netmtu, udpu',
    transport: 'udpu',
    async run(site) {
      await site.boot();
      await setMtu(site, site.ids, 1200);
      await inOneRing(site, () => deliversLarge(site));
      await coterieLogs(site, 1, /The MTU of eth0 is 1200/);
    },
  },
  {
    title: 'netmtu is 9000 on Ethernet, and a firewall drops IP fragments, udpu',
    transport: 'udpu',
    totem: ['netmtu: 9000'],
    corosync: STUCK,
    async run(site) {
      await site.node(2).machine.must('iptables', '-w', '-t', 'raw', '-A', 'PREROUTING', '-f', '-j', 'DROP');
      await bootDespite(site);
      await inOneRing(site, () => overcomes(site));
    },
  },
];

const mixed: Scenario[] = [
  {
    title: 'one node has an MTU of 1000, and another runs corosync, udpu',
    transport: 'udpu',
    corosyncOn: [2],
    corosync: 'cannot',
    async run(site) {
      await site.hosts.cable(3, 0).limit(1000);
      await site.boot();
      const before = site.node(2).log();
      await inOneRing(site, () => deliversLarge(site));
      await site.logs(1, /also sent in fragments/);
      const added = site.node(2).log().slice(before.length).split('\n');
      assert.deepEqual(
        added.filter((line) => /\[TOTEM \]/.test(line) && !/Retransmit List/.test(line)),
        [],
      );
    },
  },
];

describeScenarios('MTU', [...knet, ...udp, ...udpu, ...mixed]);
