import assert from 'node:assert/strict';
import { join } from 'node:path';
import { hostSdk } from '@coterie/core';
import { releasedProject } from '@coterie/test-support/projects/released';
import { describeScenarios } from './scenario.js';

describeScenarios('Versions', [
  {
    title: 'status names a node of release 64e02ad5 until it is upgraded',
    corosync: 'cannot',
    async run(site) {
      const released = await releasedProject('64e02ad5');
      const coteried = join(released, 'packages/core/bin/coteried.js');
      const status = async (): Promise<string> => {
        await site.formed();
        await site.delivers();
        return (await site.node(1).coterie('status')).output;
      };
      for (const id of [1, 2]) site.node(id).start();
      site.node(3).start({ daemon: [process.execPath, coteried, '--project', released] });
      assert.equal(
        /different releases of Coterie: (.*)/.exec(await status())?.[1],
        `${hostSdk().version} on nodes 1, 2; an earlier one on node 3.`,
      );
      await site.node(3).kill();
      await site.formed([1, 2]);
      site.node(3).start();
      assert.doesNotMatch(await status(), /different releases/);
    },
  },
]);
