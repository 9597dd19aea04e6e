import assert from 'node:assert/strict';
import { Deployment } from '@coterie/test-support/members/deployment';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
const TEMPLATE = { balance: 100, orders: 0, notes: [] };
function charge(accounts, id, amount) {
  const account = accounts.get(id);
  account.balance -= amount;
  accounts.set(id, account);
}
export const plugin = defineEngine({
  name: 'app',
  tables: { accounts: table() },
  settings: { currency: 'NOK', signing_key: '' },
  secrets: ['signing_key'],
  handlerTimeout: 200,
  commands: {
    open({ accounts }, ids) {
      for (const id of ids) accounts.set(id, TEMPLATE).get(id).notes.push('for ' + id);
    },
    order({ accounts }, id, prices) {
      const account = accounts.get(id);
      for (const price of prices) if (account.balance >= price) charge(accounts, id, price);
      account.orders++;
    },
    create({ accounts }) {
      const id = String(Math.random());
      console.log('creates', id);
      accounts.set(id, { notes: [] }).get(id).notes.push('new');
      return id;
    },
    hang({ accounts }) {
      accounts.set('hung', TEMPLATE).get('hung').balance = -1;
      for (;;);
    },
    template: () => TEMPLATE,
    sign: ({ settings }) => settings.signing_key,
    seen: ({ accounts }, key) => accounts.set('seen', { key }),
    useKey: ({ after }) => void after(0, 'tell'),
  },
  actions: { tell: ({ settings, call }) => call('seen', settings.signing_key.toUpperCase()) },
  queries: {
    get: ({ accounts }, id) => accounts.get(id),
    verify: ({ settings }, signature) => signature === settings.signing_key,
    settings: ({ settings }) => settings,
  },
});`;

/** Shows what a program gets from a query that runs in its own thread. */
const PROGRAM = `
await member.ready;
const inline = member.use(plugin).withOptions({ inline: true });
setInterval(() => inline.settings().then((all) => console.log('inline', all.currency, all.signing_key), () => {}), 200);`;

describe('The handlers of a member', function () {
  this.timeout(300_000);
  const join = { settings: { app: { signing_key: 'sesame-0123456789' } } };
  const deployed = Deployment.shared('member', SOURCE, { size: 1, join, program: PROGRAM });

  it('keep every change to a row that a helper gets and sets, and make several rows from one template', () =>
    deployed(async (deployment) => {
      const client = deployment.client(1);
      await client.call('open', ['ada', 'bo']);
      await client.call('order', 'ada', [40, 40, 40]);
      assert.deepEqual(await client.call('get', 'ada'), { balance: 20, orders: 1, notes: ['for ada'] });
      assert.deepEqual(await client.call('get', 'bo'), { balance: 100, orders: 0, notes: ['for bo'] });
    }));

  it('print once if they have to run twice', () =>
    deployed(async (deployment) => {
      const id = (await deployment.client(1).call('create')) as string;
      await deployment.until(() => deployment.log(1).includes(`creates ${id}`), 'the output');
      assert.equal(deployment.log(1).match(/^creates /gm)!.length, 1);
    }));

  it('leave a template as it was if the time limit ends them', () =>
    deployed(async (deployment) => {
      const client = deployment.client(1);
      await assert.rejects(client.call('hang'), /200 ms/);
      assert.deepEqual(await client.call('template'), { balance: 100, orders: 0, notes: [] });
    }));

  it('can read a secret setting only if they are actions', () =>
    deployed(async (deployment) => {
      const client = deployment.client(1);
      for (const name of ['sign', 'verify'])
        await assert.rejects(client.call(name, ''), /the setting signing_key is secret/);
      assert.deepEqual(await client.call('settings'), { currency: 'NOK' });
      await client.call('useKey');
      await deployment.until(async () => (await client.call('get', 'seen')) !== undefined, 'the action');
      assert.deepEqual(await client.call('get', 'seen'), { key: 'SESAME-0123456789' });
      await deployment.until(
        () => /(inline NOK undefined\n[^]*){3}/.test(deployment.log(1)),
        'inline queries',
      );
    }));
});
