import assert from 'node:assert/strict';
import { cluster, pluginIn } from '@coterie/testkit';
import { program } from '../cluster.js';

const plugin = await pluginIn(new URL('../..', import.meta.url));

describe('locks while the nodelist grows', function () {
  this.timeout(60_000);

  for (const [before, cut] of [
    [
      [1, 2, 3],
      [1, 2],
    ],
    [[1], [1]],
  ] as const) {
    it(`have one holder when ${before.length} of the nodes had the old list and both sides have quorum`, async () => {
      const c = cluster({ nodes: before.length + 2, plugins: [plugin], folders: false });
      const others = c.ids.slice(cut.length);
      c.list(before);
      c.start(...before);
      await c.settled();
      const old = program(c, 1);
      const held = old.claim('leader');
      assert.ok(await c.runUntil(() => old.has(held)));

      c.list(c.ids, ...others);
      c.partition(cut, others);
      for (const id of others)
        if (c.alive(id) === undefined) c.start(id);
        else c.node(id).reload();
      await c.run(6000);
      const newest = c.ids.at(-1)!;
      assert.equal(c.node(newest).executive.dump().quorate, true);
      const rival = program(c, newest);
      const wanted = rival.claim('leader');
      await c.run(1000);
      assert.deepEqual([old.has(held), rival.has(wanted)], [true, false]);
    });
  }
});
