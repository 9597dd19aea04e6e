import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, pluginIn } from '@coterie/testkit';
import { __Name__Service } from '__package__';

/** An engine that injects the service in the same way as an engine from another package would. */
const guests = defineEngine({
  name: 'guests-of-the-test',
  inject: { service: __Name__Service },
  tables: { names: table<string>() },
  commands: { arrive: ({ names }, name: string) => void names.set('last', name) },
  // Each node has its own greeting setting, so a command must not store the greeting in a table.
  queries: { welcome: ({ names, service }) => service.greet(names.get('last') ?? 'nobody') },
});

describe('__name__', function () {
  this.timeout(60_000);

  it('can be injected into an engine, and uses its configured settings', async () => {
    // `pluginIn` also runs the checks that a daemon runs when it loads a plugin.
    const plugin = await pluginIn(new URL('..', import.meta.url));
    const c = cluster({ nodes: 3, plugins: [plugin, guests], config: { '__name__': { greeting: 'Hi' } } });
    c.start();
    await c.settled();
    await c.use(guests, 1).arrive('Ann');
    assert.equal(await c.use(guests, 2).welcome(), 'Hi, Ann');
  });
});
