import assert from 'node:assert/strict';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { Deployment } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { ClusterMap, value } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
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

const REFUSAL = { code: 'COTERIE_E_CALL_FAILED', message: /cannot call map\.set, .* to an action/ };

describe('A side effect in a command', function () {
  this.timeout(300_000);

  it('fails the command and does not happen, whereas the same call works in an action', () =>
    Deployment.of('member', SOURCE, { size: 1 }, async (deployment) => {
      const client = deployment.client(1);
      await assert.rejects(client.call('setDirectly', 'on'), REFUSAL);
      assert.equal(await client.call('count'), 0);
      await client.call('set', 'on');
      await using map = await ConfdbClient.connect({ runDir: deployment.runDir(1) });
      await deployment.until(async () => (await map.get('cluster.mode')) !== undefined, 'the action');
      assert.equal(await map.get('cluster.direct'), undefined);
    }));
});
