import assert from 'node:assert/strict';
import { setTimeout as delay } from 'node:timers/promises';
import { describeScenarios } from './scenario.js';

describeScenarios('Failover', [
  {
    title: 'the others go on without a dead machine after the failure timeout',
    // The token and consensus timeouts alone would take longer than the scenario waits.
    totem: ['token: 60000', 'failure_timeout: 6000'],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load();
      site.node(2).signal('SIGSTOP');
      await site.formed([1, 3]);
      await site.delivers([1, 3]);
      site.node(2).signal('SIGCONT');
      await site.formed();
    },
  },
  {
    title: 'a corosync node restores the long timeouts for all',
    corosyncOn: [2],
    totem: ['token: 20000', 'failure_timeout: 2000'],
    corosync: 'cannot',
    async run(site) {
      await site.boot();
      site.load();
      const before = site.node(1).log().length;
      site.node(3).signal('SIGSTOP');
      await delay(4000);
      site.node(3).signal('SIGCONT');
      await site.delivers();
      assert.doesNotMatch(site.node(1).log().slice(before), /members left/);
    },
  },
]);
