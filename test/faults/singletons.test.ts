import assert from 'node:assert/strict';
import { childrenOf, ROOT } from '@coterie/test-support';
import { CONF } from './node.js';
import { bootRecorder, overlaps, successorOf } from './overlaps.js';
import { describeScenarios, type Scenario } from './scenario.js';
import type { Site } from './site.js';

type Step = (site: Site, node: number) => unknown;

const restart: Step = (site, node) => site.node(node).start();

/** Each fault hits the node that has the program, and is repaired after the move. */
function moves(title: string, ...faults: readonly (readonly [fault: Step, repair: Step])[]): Scenario {
  return {
    title: `moves without an overlap ${title}`,
    corosync: 'cannot',
    async run(site) {
      let node = await bootRecorder(site);
      for (const [fault, repair] of faults) {
        await fault(site, node);
        const next = await successorOf(site, node);
        await repair(site, node);
        await site.formed();
        await site.shows(node, new RegExp(`standby .* it runs on node ${next}`), 'sam list');
        node = next;
      }
      assert.deepEqual(overlaps(site), []);
    },
  };
}

describeScenarios('A singleton', [
  moves(
    'after a stop, a kill and "sam move"',
    [(site, node) => site.node(node).stop(), restart],
    [(site, node) => site.node(node).kill(), restart],
    [
      async (site) => assert.equal((await site.node(1).coterie('sam', 'move', 'web')).code, 0),
      () => undefined,
    ],
  ),
  moves(
    'after a pause and a partition',
    [(site, node) => site.node(node).signal('SIGSTOP'), (site, node) => site.node(node).signal('SIGCONT')],
    [
      (site, node) =>
        site.hosts.partition(
          [node],
          site.ids.filter((id) => id !== node),
        ),
      (site) => site.hosts.heal(),
    ],
  ),
  {
    title: 'overlaps if its keeper is frozen, and the checker finds that',
    corosync: 'cannot',
    async run(site) {
      const node = site.node(await bootRecorder(site));
      for (const keeper of childrenOf(node.pid, 'coterie-keeper')) process.kill(keeper, 'SIGSTOP');
      await node.kill();
      await site.until('the planted overlap', () =>
        overlaps(site).length > 0 ? undefined : 'none is found',
      );
    },
  },
  {
    title: 'runs with two_node, but -t and doctor say that it needs fencing',
    corosync: 'cannot',
    nodes: 2,
    quorum: ['two_node: 1'],
    async run(site) {
      await bootRecorder(site);
      const node = site.node(1);
      const warning = /warning.* with quorum.two_node, .* only fencing keeps the singleton web/;
      assert.match(await node.machine.must(...node.daemon, '-t'), warning);
      assert.match((await node.coterie('doctor', '--project', ROOT, '-c', CONF)).output, warning);
    },
  },
]);
