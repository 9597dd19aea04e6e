import assert from 'node:assert/strict';
import { Observations, Owner, provide, token } from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { service, started } from './started-cluster.js';

const mail = defineEngine({
  name: 'mail',
  tables: { sent: table<boolean>() },
  settings: { api_key: 'none', from: 'nobody' },
  secrets: ['api_key'],
  actions: { deliver: () => Promise.resolve() },
  commands: { send: ({ after, settings }) => (after(0, 'deliver'), settings) },
  queries: { shown: ({ settings }) => settings },
});

describe('A secret setting of defineEngine', () => {
  const config = { mail: { api_key: 'hunter2', from: 'ada' } };

  it('reaches only actions, and follows a reload', async () => {
    const c = await started({ nodes: 3, plugins: [mail], config });
    const used: unknown[] = [];
    c.actions.fake(mail, {
      deliver: ({ settings }) => Promise.resolve(void used.push((settings as typeof config.mail).api_key)),
    });
    const client = c.use(mail);
    for (const call of [client.shown, client.send, client.shown])
      assert.deepEqual(await call(), { from: 'ada' });
    await c.run(1000);
    c.reload({ mail: { api_key: 'hunter3' } });
    await client.send();
    await c.run(1000);
    assert.deepEqual(used, ['hunter2', 'hunter3']);
  });

  it('is not in the reason for which a plugin makes the node not ready', async () => {
    let seen!: Observations;
    const smtp = provide(token('Smtp'), {
      inject: { owner: Owner, observations: Observations },
      useFactory: ({ owner, observations }) => {
        owner.setUnready('no login with hunter2');
        return (seen = observations);
      },
    });
    await started({ nodes: 1, plugins: [mail, service('smtp', smtp)], config });
    assert.deepEqual(seen.unready, ['smtp: no login with (redacted)']);
  });

  it("is not replicated if the package's schema is outdated", async () => {
    const schema = { type: 'object', additionalProperties: true };
    const plugins = [{ name: 'mail', plugin: mail.plugin, schema }];
    await assert.rejects(started({ nodes: 1, plugins, config }), /coterie generate manifest/);
  });
});
