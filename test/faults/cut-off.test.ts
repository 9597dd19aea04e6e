import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

/** Milliseconds that corosync may be late: both sides act on the same timeouts there, so their order is a race. */
const RACE = 1500;

/** From now on the packets of a node vanish without an error, and it still receives. Checks who learns that first. */
async function mute(site: Site, id: number, furtherFault?: () => Promise<void>): Promise<void> {
  const others = site.ids.filter((each) => each !== id);
  await site.boot();
  site.load(others);
  const seen = site.nodes.map(({ client }) => client.lines.length);
  const told = (node: number, quorate: boolean): number | undefined =>
    site
      .node(node)
      .client.lines.slice(seen[node - 1])
      .find((line) => line.kind === 'quorum' && line.quorate === quorate)?.at;
  await site
    .node(id)
    .machine.must('iptables', '-w', '-t', 'mangle', '-A', 'POSTROUTING', '-o', 'eth0', '-j', 'DROP');
  await furtherFault?.();
  await site.formed(others);
  await site.until('the loss of quorum', () => (told(id, false) ? undefined : `node ${id} is quorate`));
  const late = told(id, false)! - Math.min(...others.map((node) => told(node, true)!));
  assert.ok(
    late <= (site.kind === 'corosync' ? RACE : 0),
    `node ${id} lost quorum ${Math.round(late)} ms late`,
  );
  await site.delivers(others);
}

/** The pause outlasts the token timeout and ends within the lease. Nothing reaches the node any more. */
async function pauseAndDeafen(site: Site, id: number): Promise<void> {
  const node = site.node(id);
  node.signal('SIGSTOP');
  await Promise.all([
    sleep(1.6 * site.token),
    node.machine.must('iptables', '-w', '-A', 'INPUT', '-i', 'eth0', '-j', 'DROP'),
  ]);
  node.signal('SIGCONT');
}

describeScenarios('A node that receives but cannot send', [
  { title: 'loses quorum before the other four go on', nodes: 5, run: (site) => mute(site, 3) },
  { title: 'loses quorum first as the representative, too', nodes: 5, run: (site) => mute(site, 1) },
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
  ...(['udpu', 'udp'] as const).map((transport) => ({
    title: `loses quorum first as the representative on ${transport}`,
    transport,
    corosync: /ms late/,
    run: (site: Site) => mute(site, 1),
  })),
]);
