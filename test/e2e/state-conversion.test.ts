import assert from 'node:assert/strict';
import { ROOT } from '@coterie/test-support';
import { Deployment } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

/** `Deployment` calls `migrate` to find out whether a node is ready, so the first version has such a command. */
const V1 = `
import { defineEngine, table } from '@coterie/sdk/define';
const v1 = defineEngine({
  name: 'app',
  durable: true,
  state: () => new Map(),
  commands: { migrate() {}, add: ({ state }, note) => void state.set(state.size, note) },
  queries: { notes: ({ state }) => [...state.values()] },
});`;

const WITH_STATE = `${V1}\nexport const plugin = v1;`;
const WITH_TABLES = `${V1}
export const plugin = defineEngine({
  name: 'app',
  tables: { notes: table() },
  upgrade: { from: v1, migrate: (state) => ({ notes: state }) },
  commands: { add: ({ notes }, note) => void notes.set(notes.size, note) },
  queries: { notes: ({ notes }) => [...notes.values()] },
});`;

describe('An engine that has a state on daemons of the previous release', function () {
  this.timeout(600_000);

  it('continues without a node that is upgraded too early, and is converted if all nodes start this release', async () => {
    const checkout = await releasedProject();
    await Deployment.of('daemon', WITH_STATE, { checkout }, async (d) => {
      const upgraded = { checkout: ROOT, source: WITH_TABLES };
      await d.client(1).call('add', 'before');
      await d.stop(1);
      d.start(1, { checkout: ROOT });
      await d.until(() => d.process(1).exitCode !== null, 'the refusal of the definition');
      assert.match(d.log(1), /app is defined with a "state".*"upgrade\.from"/);

      d.start(1, upgraded);
      await d.status(1, /app is suspended.* on node 2 and node 3, it still has a "state".*Return this node/);
      await d.client(2).call('add', 'meanwhile');

      await d.kill(...d.nodes);
      for (const node of d.nodes) d.start(node, upgraded);
      for (const node of d.nodes) await d.ready(node);
      await d.client(1).call('add', 'after');
      for (const node of d.nodes)
        assert.deepEqual(await d.client(node).call('notes'), ['before', 'meanwhile', 'after']);
    });
  });
});
