import assert from 'node:assert/strict';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { Deployment } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const IMPORTS = `
import { ClusterMap, value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';`;

const WITH_TABLES = `${IMPORTS}
export const plugin = defineEngine({
  name: 'app',
  inject: { map: ClusterMap },
  tables: { modes: table() },
  actions: { announce: ({ map }, mode) => map.set('cluster.mode', value.string(mode)) },
  commands: {
    setDirectly({ modes, map }, mode) {
      modes.set(mode, true);
      void map.set('cluster.direct', value.string(mode));
    },
    set({ modes, after }, mode) {
      modes.set(mode, true);
      after(0, 'announce', mode);
    },
  },
  queries: { count: ({ modes }) => modes.size },
});`;

/** `Deployment` calls `migrate` to find out whether a node is ready. */
const WITH_STATE = `${IMPORTS}
export const plugin = defineEngine({
  name: 'app',
  durable: true,
  inject: { map: ClusterMap },
  state: () => ({ begun: 0, finished: 0 }),
  commands: {
    migrate() {},
    set({ state, map }) {
      state.begun++;
      map.set('cluster.mode', value.string('on')).catch(() => undefined);
      state.finished++;
    },
  },
  queries: { counts: ({ state }) => [state.begun, state.finished] },
});`;

const REFUSAL = { code: 'COTERIE_E_CALL_FAILED', message: /cannot call map\.set, .* to an action/ };

describe('A side effect in a command', function () {
  this.timeout(300_000);

  it('fails the command and does not happen, whereas the same call works in an action', () =>
    Deployment.of('member', WITH_TABLES, { size: 1 }, async (deployment) => {
      const client = deployment.client(1);
      await assert.rejects(client.call('setDirectly', 'on'), REFUSAL);
      assert.equal(await client.call('count'), 0);
      await client.call('set', 'on');
      await using map = await ConfdbClient.connect({ runDir: deployment.runDir(1) });
      await deployment.until(async () => (await map.get('cluster.mode')) !== undefined, 'the action');
      assert.equal(await map.get('cluster.direct'), undefined);
    }));

  it('of an engine with a state is refused alike by this release and the previous one, also in a replay', async () => {
    const checkout = await releasedProject();
    await Deployment.of('member', WITH_STATE, async (deployment) => {
      const counts = (): Promise<unknown[]> =>
        Promise.all(deployment.nodes.map((node) => deployment.client(node).call('counts')));
      await deployment.stop(3);
      deployment.start(3, { checkout });
      await deployment.ready(3);
      for (const node of [1, 3]) await assert.rejects(deployment.client(node).call('set'), REFUSAL);
      assert.deepEqual(await counts(), Array(3).fill([2, 0]));

      await deployment.kill(...deployment.nodes);
      for (const node of deployment.nodes) deployment.start(node);
      for (const node of deployment.nodes) await deployment.ready(node);
      assert.deepEqual(await counts(), Array(3).fill([2, 0]));
    });
  });
});
