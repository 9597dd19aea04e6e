import assert from 'node:assert/strict';
import { describeScenarios } from './scenario.js';

describeScenarios('Crashes', [
  {
    title: 'the others go on without a killed node, and take it back',
    async run(site) {
      await site.boot();
      site.load();
      await site.node(2).kill();
      await site.formed([1, 3]);
      await site.delivers([1, 3]);
      assert.equal(site.node(1).client.quorum?.quorate, true);
      site.node(2).start();
      await site.formed();
      await site.delivers();
    },
  },
]);
