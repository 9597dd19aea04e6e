import assert from 'node:assert/strict';
import { classicPlugins, locksPlugin, pluginIn } from '@coterie/testkit';

describe('A built-in plugin of a simulated cluster', function () {
  this.timeout(300_000);

  for (const builtIn of [...classicPlugins, locksPlugin])
    it(`has the settings and wire versions that a daemon reads from its package: ${builtIn.name}`, async () => {
      const packaged = await pluginIn(new URL(`../../engine-${builtIn.name}`, import.meta.url));
      assert.deepEqual({ ...builtIn, plugin: undefined }, { ...packaged, plugin: undefined });
    });
});
