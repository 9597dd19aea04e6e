import assert from 'node:assert/strict';
import { Background } from '@coterie/test-support/cluster/background';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

/** A firewall drops long packets without an error. The token still passes. */
async function dropLongPackets(site: Site, id: number, chain: 'INPUT' | 'POSTROUTING'): Promise<void> {
  const where = chain === 'INPUT' ? ['-A', chain, '-i', 'eth0'] : ['-t', 'mangle', '-A', chain, '-o', 'eth0'];
  await site
    .node(id)
    .machine.must('iptables', '-w', ...where, '-m', 'length', '--length', '300:', '-j', 'DROP');
}

describeScenarios('Stalls', [
  {
    title: 'the others go on without a node that gets the token but no messages',
    transport: 'udpu',
    corosync: /a ring of 1,2: after/,
    async run(site) {
      await site.boot();
      await dropLongPackets(site, 3, 'INPUT');
      site.node(1).client.send(1000, 0, 1);
      await site.formed([1, 2], 30_000);
      await site.delivers([1, 2], 1000);
      await site.logs(1, /no progress for \d+ ms: it waits for node 3 to receive/);
      assert.equal(site.node(3).client.quorum?.quorate, false);
      await site.shows(3, /This node has left the ring/);
    },
  },
  {
    title: 'the others go on without a node whose messages reach nobody',
    transport: 'udpu',
    corosync: /a ring of 2,3: after/,
    async run(site) {
      await site.boot();
      await dropLongPackets(site, 1, 'POSTROUTING');
      site.node(1).client.send(1000, 0, 1);
      await site.formed([2, 3], 30_000);
      await site.delivers([2, 3], 1000);
      await site.logs(2, /no progress for \d+ ms: it waits for a message from node 1/);
    },
  },
  {
    title: 'status and /readyz name the node that a pair waits for',
    nodes: 2,
    transport: 'udpu',
    sections: 'metrics {\n}',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.shows(1, /^All is well/);
      await dropLongPackets(site, 2, 'INPUT');
      site.node(1).client.send(1000, 0, 1);
      await site.shows(1, /^The ring is stalled: it waits for node 2 to receive/);
      assert.match(
        await site.node(1).get('readyz'),
        /^HTTP\S+ 503 [^]*\nnot ready: the ring is stalled: it waits for node 2/,
      );
      await site.hosts.heal();
      await site.delivers();
      await site.shows(1, /^All is well/);
    },
  },
  {
    title: 'status names the node that keeps the first ring from synchronising',
    nodes: 2,
    transport: 'udpu',
    corosync: 'cannot',
    async run(site) {
      await site.boot([1]);
      // Byte 3 of a Totem packet is its type, and 1 is a message.
      const messages = ['-p', 'udp', '-m', 'u32', '--u32', '28&0xff=1'];
      await site
        .node(2)
        .machine.must('iptables', '-w', '-A', 'INPUT', '-i', 'eth0', ...messages, '-j', 'DROP');
      site.node(2).start();
      await site.logs(1, /no progress for \d+ ms: it waits for node 2/);
      await site.shows(1, /is stalled: it waits for node 2/);
      await site.shows(2, /is stalled: it waits for node 2/);
    },
  },
  {
    title: 'status blames no connection after a kill',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      const track = ['sh', '-c', 'sleep infinity | stdbuf -oL corosync-cmapctl -T runtime.ring.'];
      const tracker = new Background(site.node(1).machine.command(...track));
      await site.until('the tracker', () => (/to finish/.test(tracker.output) ? undefined : tracker.tail));
      await site.node(2).kill();
      await site.formed([1, 3]);
      // A report about connections would be ahead of these messages.
      await site.delivers([1, 3]);
      await site.until('the change', () =>
        /changes\.\d+\.left/.test(tracker.output) ? undefined : tracker.tail,
      );
      assert.doesNotMatch(tracker.output, /unheard/);
    },
  },
]);
