import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster } from '@coterie/testkit';

function countLines(order: { lines?: unknown[] }): number {
  return order.lines!.length;
}

const shop = defineEngine({
  name: 'shop',
  tables: { orders: table<number>() },
  commands: { order: () => countLines({}) },
  queries: { lines: () => countLines({}) },
});

describe('A bug in a handler of a simulated cluster', function () {
  this.timeout(60_000);

  for (const name of ['order', 'lines'] as const)
    it(`is printed with the frames of "${name}", each on its own line`, async () => {
      const c = cluster({ nodes: 1, plugins: [shop] });
      c.start();
      await c.settled();
      const error: unknown = await c
        .use(shop)
        [name]()
        .catch((thrown: unknown) => thrown);
      assert.match(inspect(error), /^ +at countLines \(.*handler-stack\.test\.\w+:\d+/m);
    });
});
