import assert from 'node:assert/strict';
import { provide, token } from '@coterie/sdk';
import { defineEngine, table, type EngineDefinition } from '@coterie/sdk/define';
import { cluster, type FakeAction } from '@coterie/testkit';
import { service, started } from './started-cluster.js';

const Tax = token<{ readonly rate: number }>('test/Tax');

const shop = defineEngine({
  name: 'shop',
  tables: { orders: table<string>() },
  settings: { currency: 'EUR' },
  inject: { tax: Tax },
  internal: { paid: ({ orders }, order: string, sum: string) => void orders.set(order, sum) },
  actions: {
    charge: ({ call }, order: string, amount: number) => call('paid', order, `${amount}`),
    refund: () => undefined,
  },
  commands: { order: ({ after }, order: string) => void after(0, 'charge', order, 10) },
  queries: { sum: ({ orders }, order: string) => orders.get(order) },
});

describe('The fake of an action', () => {
  it("has the real action's settings, services and arguments, with their types", async () => {
    const c = await started({
      nodes: 1,
      plugins: [service('tax', provide(Tax, { useValue: { rate: 2 } })), shop],
    });
    c.actions.fake(shop, {
      charge: ({ settings, tax, call }, order, amount) =>
        call('paid', order, `${(amount * tax.rate).toFixed(2)} ${settings.currency.toLowerCase()}`),
    });
    await c.use(shop).order('tea');
    await c.run(1000);
    assert.equal(await c.use(shop).sum('tea'), '20.00 eur');
  });

  // The build checks this test.
  it('does not compile with a wrong name, argument, setting or call', () => {
    const { actions } = cluster({ nodes: 1 });
    // @ts-expect-error The engine has no such action.
    actions.fake(shop, { chrage: () => undefined });
    // @ts-expect-error The order is a string.
    actions.fake(shop, { charge: (_, order: number) => order });
    // @ts-expect-error The action has no argument.
    actions.fake(shop, { refund: (_, order: string) => order });
    // @ts-expect-error The engine has no such setting.
    actions.fake(shop, { charge: ({ settings }) => settings.language });
    // @ts-expect-error The sum is a string.
    actions.fake(shop, { charge: ({ call }, order, amount) => call('paid', order, amount) });
    // @ts-expect-error The engine has no such command.
    actions.fake(shop, { charge: ({ call }) => call('payed') });

    const untyped: FakeAction = ({ call }, order) => call('paid', order);
    actions.fake(shop, { charge: untyped });
    actions.fake(shop as EngineDefinition, { other: ({ attempt }, order: number) => attempt + order });
    actions.fake({ name: 'shop' }, { other: untyped });
  });
});
