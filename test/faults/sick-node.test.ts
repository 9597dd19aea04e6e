import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { describeScenarios } from './scenario.js';
import type { Site } from './site.js';

/** What `coterie cluster create` writes. */
const GENERATED = ['failure_timeout: 3000', 'quarantine: yes'];

/** Returns a check that these nodes have had quorum ever since. */
function watchQuorum(site: Site, ids: readonly number[]): () => void {
  const seen = ids.map((id) => site.node(id).client.lines.length);
  return () => {
    const lines = ids.flatMap((id, i) => site.node(id).client.lines.slice(seen[i]));
    assert.deepEqual(
      lines.filter((line) => line.kind === 'quorum' && !line.quorate),
      [],
    );
  };
}

describeScenarios('Sick nodes', [
  {
    title: 'a lossy node is quarantined and named, and returns at once when it is needed',
    totem: GENERATED,
    sections: 'metrics {\n}',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.allAreVoters();
      site.load([2]);
      const assertQuorate = watchQuorum(site, [2]);
      // At 60 % in one direction, the penalty hardly outgrows its decay, and the verdict can take minutes.
      await site.hosts.lose(1, 0.8);
      await site.logs(1, /this node is quarantined/, 60_000);
      await site.formed([2, 3]);
      await site.shows(2, /Node 1 is quarantined: it has missed \d+ % of the pings/);
      await site.shows(2, /was quarantined.*\n.*it has missed \d+ % of the pings/, 'why');
      assert.match(
        await site.node(2).get('metrics'),
        /^coterie_node_sick\{node_id="1",state="quarantined"\} 1$/m,
      );
      assert.match(await site.node(1).get('readyz'), /^not ready: this node is quarantined: it has missed/m);
      await site.hosts.heal();
      await site.shows(1, /Node 1 \(this node\) is quarantined/);
      await site.node(3).stop();
      await site.formed([1, 2]);
      assertQuorate();
    },
  },
  {
    title: 'a deaf node starts no membership round, and returns when it hears again',
    totem: GENERATED,
    transport: 'udpu',
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      await site.allAreVoters();
      await site.hosts.lose(3, 1);
      await site.logs(1, /node 3 is quarantined.*answers none/);
      await site.formed([1, 2]);
      const rounds = await site.counter(1, 'gather_entered');
      await delay(5000);
      assert.equal(await site.counter(1, 'gather_entered'), rounds);
      await site.hosts.heal();
      await site.formed();
    },
  },
  {
    title: 'corosync ignores the pings, and a node stays if no majority suspects it',
    totem: ['quarantine: yes'],
    corosyncOn: [3],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load([2]);
      const assertQuorate = watchQuorum(site, [1, 2, 3]);
      await site.hosts.lose(1, 0.3);
      await delay(20_000);
      await site.hosts.heal();
      await site.delivers();
      assertQuorate();
      assert.doesNotMatch(site.node(2).log(), /quarantined/);
    },
  },
  {
    title: 'a node that returns as it is evicted separates no others, and is named without the setting',
    totem: ['failure_timeout: 3000'],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load([2]);
      const assertQuorate = watchQuorum(site, [2, 3]);
      const cable = site.hosts.cable(1, 0);
      for (const length of [2200, 2400, 2600, 2800, 3000, Infinity, Infinity, Infinity]) {
        await cable.cut();
        await (length === Infinity ? site.formed([2, 3]) : delay(length));
        await cable.join();
        // The eviction may still come.
        await delay(Math.max(0, 4000 - length));
        await site.formed();
      }
      assertQuorate();
      await site.shows(2, /Node 1 is flapping: it was evicted \d times in two minutes/);
    },
  },
]);
