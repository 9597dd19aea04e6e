import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { rotate } from '@coterie/test-support';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

/** Milliseconds that corosync may be late: both sides act on the same timeouts there, so their order is a race. */
const RACE = 1500;

/** Matches an unencrypted join. */
const JOIN = ['-p', 'udp', '-m', 'u32', '--u32', '28&0xff=3'];
/** Matches an unencrypted join whose failed list is not empty. */
const EVICTING_JOIN = ['-p', 'udp', '-m', 'u32', '--u32', '28&0xff=3&&46&0xff=1:255'];

/** Causes the fault, and checks that the node loses quorum before the others continue without it. */
async function resignsFirst(site: Site, id: number, fault: () => Promise<unknown>): Promise<void> {
  const others = site.ids.filter((each) => each !== id);
  await site.boot();
  site.load(others);
  const seen = site.nodes.map(({ client }) => client.lines.length);
  const told = (node: number, quorate: boolean): number | undefined =>
    site
      .node(node)
      .client.lines.slice(seen[node - 1])
      .find((line) => line.kind === 'quorum' && line.quorate === quorate)?.at;
  await fault();
  await site.formed(others);
  await site.until('the loss of quorum', () => (told(id, false) ? undefined : `node ${id} is quorate`));
  const late = told(id, false)! - Math.min(...others.map((node) => told(node, true)!));
  assert.ok(
    late <= (site.kind === 'corosync' ? RACE : 0),
    `node ${id} lost quorum ${Math.round(late)} ms late`,
  );
  await site.delivers(others);
}

/** From now on the packets of a node vanish without an error, and it still receives. */
function mute(site: Site, id: number, furtherFault?: () => Promise<void>): Promise<void> {
  return resignsFirst(site, id, async () => {
    await site
      .node(id)
      .machine.must('iptables', '-w', '-t', 'mangle', '-A', 'POSTROUTING', '-o', 'eth0', '-j', 'DROP');
    await furtherFault?.();
  });
}

function dropInput(site: Site, id: number, ...match: string[]): Promise<unknown> {
  return site.node(id).machine.must('iptables', '-w', '-A', 'INPUT', '-i', 'eth0', ...match, '-j', 'DROP');
}

function breakLink(site: Site, one: number, other: number): Promise<unknown> {
  return Promise.all([
    dropInput(site, one, '-s', site.hosts.address(other)),
    dropInput(site, other, '-s', site.hosts.address(one)),
  ]);
}

/** The pause outlasts the token timeout and ends within the lease. Nothing reaches the node any more. */
async function pauseAndDeafen(site: Site, id: number): Promise<void> {
  const node = site.node(id);
  node.signal('SIGSTOP');
  await Promise.all([sleep(1.6 * site.token), dropInput(site, id)]);
  node.signal('SIGCONT');
}

describeScenarios('A node that receives but cannot send', [
  { title: 'loses quorum before the other four go on', nodes: 5, run: (site) => mute(site, 3) },
  {
    title: 'loses quorum before four corosync nodes go on',
    nodes: 5,
    corosyncOn: [1, 2, 4, 5],
    corosync: 'cannot',
    run: (site) => mute(site, 3),
  },
  {
    title: 'loses quorum first if it also turns deaf during a pause',
    nodes: 5,
    corosync: /ms late/,
    run: (site) => mute(site, 3, () => pauseAndDeafen(site, 3)),
  },
  ...rotate(0, ['knet', 'udpu', 'udp'] as const).map((transport) => ({
    title: `loses quorum first as the representative on ${transport}`,
    transport,
    ...(transport === 'knet' ? { nodes: 5 } : { corosync: /ms late/ }),
    run: (site: Site) => mute(site, 1),
  })),
]);

describeScenarios('A node that stops sending, and then receiving', [
  ...(['yes', 'no'] as const).map((quarantine): Scenario => ({
    title: `loses quorum first, with "quarantine: ${quarantine}"`,
    transport: 'udpu',
    totem: [`quarantine: ${quarantine}`],
    corosync: 'cannot',
    run: (site) =>
      mute(site, 3, async () => {
        // Only two joins a second arrive, as under heavy loss, and none after that which would tell the node of its eviction.
        const few = ['-m', 'limit', '--limit', '2/second', '--limit-burst', '1', '-j', 'ACCEPT'];
        await site.node(3).machine.must('iptables', '-w', '-A', 'INPUT', '-i', 'eth0', ...JOIN, ...few);
        await dropInput(site, 3);
        await sleep(1.8 * site.token);
        await site.node(3).machine.must('iptables', '-w', '-D', 'INPUT', '1');
      }),
  })),
]);

describeScenarios('A node that still sends joins', [
  {
    title: 'loses quorum first if it cannot receive',
    transport: 'udpu',
    corosync: 'cannot',
    run: (site) => resignsFirst(site, 3, () => dropInput(site, 3)),
  },
  {
    title: 'loses quorum first if it cannot receive, and the representative is corosync',
    transport: 'udpu',
    corosyncOn: [1],
    corosync: 'cannot',
    run: (site) => resignsFirst(site, 3, () => dropInput(site, 3)),
  },
  {
    title: 'loses quorum first if it has a broken link, and misses its exclusion',
    transport: 'udpu',
    corosync: 'cannot',
    run: (site) =>
      resignsFirst(site, 3, async () => {
        // Nothing more arrives from the sender of such a join.
        await dropInput(site, 3, ...EVICTING_JOIN, '-m', 'recent', '--set');
        await dropInput(site, 3, '-m', 'recent', '--rcheck');
        await breakLink(site, 2, 3);
      }),
  },
]);
