import assert from 'node:assert/strict';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: {},
  commands: {
    loop(_, method) {
      for (;;) console[method]('in the loop');
    },
    speak: (_, method, text) => console[method](text),
  },
});`;

describe('A daemon whose command prints until its time limit stops it', function () {
  this.timeout(5 * PATIENCE_MS);

  it('keeps writing standard output, standard error and its own log', () =>
    Deployment.of('daemon', SOURCE, { size: 1 }, async (deployment) => {
      const client = deployment.client(1);
      const printed = (text: string): Promise<void> =>
        deployment.until(() => deployment.log(1).includes(text), `"${text}" in the output`);
      // Only some stops happen in the middle of a write, so each stream gets several.
      for (const [round, method] of ['log', 'error', 'log', 'error', 'log', 'error'].entries()) {
        await assert.rejects(client.call('loop', method), { code: 'COTERIE_E_CALL_TIME_LIMIT' });
        await client.call('speak', method, `after round ${round}`);
        await printed(`after round ${round}`);
      }
      assert.match(deployment.log(1), /in the loop/);
      assert.match(deployment.log(1), /further output of a handler .* is dropped/);
      deployment.skipLogs();
      await deployment.coterie(1, 'shutdown');
      await printed('node 1 was shut down by its administrator');
    }));
});
