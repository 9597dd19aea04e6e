import assert from 'node:assert/strict';
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { systemTimers } from '../../dist/client/system-host.js';
import { versionsOf } from '../../dist/definition/identify.js';
import { TrialProcess } from '../../dist/ring/isolation/trial-process.js';
import { PagedStore } from '../../dist/storage/paged-store.js';
import { withIdentity } from '../../dist/wire/index.js';
import { writeValue } from '../../dist/wire/values.js';
import { loadedCode } from '../../dist/workers/launch.js';
import { database } from '../one-table.js';
import { counting } from './counting-engine.js';

describe('a trial process', function () {
  this.timeout(120_000);

  it('lets its node count a range, and runs a command as its node would', async () => {
    const store = new PagedStore();
    database(store)((rows) => {
      for (let at = 0; at < 300; at++) rows.set(at, { owner: 'ann', at });
    });
    const folder = temporaryFolder('coterie-trial-');
    const file = join(folder, 'count');
    const trials = new TrialProcess(
      loadedCode(versionsOf(counting)!.at(-1)!.source),
      () => store,
      systemTimers,
    );
    const job = { kind: 'query', line: writeValue(['note', file]), caller: '' } as const;
    try {
      const harm = await new Promise((ended) =>
        trials.run({ ...job, now: 0, settings: {}, limitMs: 50_000 }, ended),
      );
      assert.deepEqual([harm, readFileSync(file, 'utf8')], [undefined, '200']);
      const line = withIdentity(writeValue({ id: 'ann', file }), writeValue(['sign']));
      const command = { kind: 'command', line, caller: 'client', operator: 'ada' } as const;
      await new Promise((ended) => trials.run({ ...command, now: 0, settings: {}, limitMs: 50_000 }, ended));
      assert.equal(readFileSync(file, 'utf8'), 'guarded for ada');
    } finally {
      trials.stop();
      rmSync(folder, { recursive: true });
    }
  });
});
