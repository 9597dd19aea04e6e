import assert from 'node:assert/strict';
import { remote } from '@coterie/http/client';
import { defineEngine, table, use } from '@coterie/sdk/define';

const notes = defineEngine({ name: 'notes', tables: { rows: table() }, commands: {} });
const HTTP = { engine: 'notes', urls: ['http://127.0.0.1'], token: 'unused', fetch: assert.fail };
const DAEMON = { open: () => assert.fail('the client has connected') };

describe('An option of calls', () => {
  const creators = {
    remote: (options: object) => remote<typeof notes>({ ...HTTP, ...options }),
    use: (options: object) => use(notes, DAEMON, options),
  };

  // A client that ignored `auth` would act with the rights of an operator.
  for (const [name, create] of Object.entries(creators))
    for (const options of [{ auth: { id: 'ann' } }, { idempotencyKey: 'once' }, { idempotencyExpires: 1 }])
      it(`such as ${Object.keys(options).join()} is refused by ${name}, and accepted by withOptions`, async () => {
        assert.throws(() => create(options), { code: 'COTERIE_E_ARGUMENT', message: /withOptions/ });
        await using client = create({ timeout: 1000 });
        client.withOptions({ idempotencyKey: 'once', ...options });
      });

  it('is refused by remote and use even if its user is missing', () => {
    for (const create of Object.values(creators))
      assert.throws(() => create({ auth: undefined }), /withOptions/);
  });

  it('is refused by remote if only local clients can obey it', async () => {
    await using client = creators.remote({});
    await using local = creators.use({});
    for (const options of [{ stale: true }, { independent: true }]) {
      assert.throws(() => client.withOptions(options), { code: 'COTERIE_E_ARGUMENT' });
      local.withOptions(options);
    }
  });
});
