import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { commitOf, releasedProject } from '@coterie/test-support/projects/released';
import { releases } from '@coterie/test-support/projects/releases';
import { COTERIE, pluginsOf } from '../plugin-registry.js';
import { setUp } from './setup.js';

describe('Plugins across an upgrade:', function () {
  const place = setUp(this);

  it('a daemon that 0.1.4 has generated installs with npm 12, and is upgraded with npm 9.2', async () => {
    const { registry, project, type } = place('npm 12', false);
    const released = await releasedProject(commitOf(releases.find(({ name }) => name === '0.1.4')!));
    await type(
      `node ${released}/packages/cli/bin/coterie.js generate daemon old --directory .`,
      'npm install @acme/tax@1',
    );
    writeFileSync(join(project, 'corosync.conf'), minimalConf(await freeUdpPort()));
    await assert.rejects(registry.type('npm 9.2', project, 'npm install'), /Invalid comparator/);
    await registry.type('npm 9.2', project, `${COTERIE} generate upgrade`, 'npm ci --omit=dev', 'npm test');
    assert.deepEqual(pluginsOf(project), ['dependent@1', 'peer@1', 'tax@1']);

    await assert.rejects(
      type('coterie plugins remove @coterie/transport-udp'),
      /udpu[^]*COTERIE_E_CHANGE_REFUSED/,
    );
    assert.match(
      await type('coterie plugins remove @coterie/engine-sam @coterie/store-leveldb'),
      /warning: without a store/,
    );
    assert.doesNotMatch(await type('coterie plugins --installed'), /^sam /m);
    assert.match(
      await type('coterie plugins add @coterie/engine-sam', 'coterie plugins --installed'),
      /^sam /m,
    );
  });
});
