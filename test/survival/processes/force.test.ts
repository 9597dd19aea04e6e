import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith } from '@coterie/test-support';
import { ALL, RECOVER, STALE_THIRD } from '../scenarios.js';
import { NEEDS } from './driver.js';
import { TEST_TIMEOUT_MS, Trial } from './trial.js';

describeWith(NEEDS, '"coterie force" with durable state', function () {
  this.timeout(TEST_TIMEOUT_MS);

  it('says what it gives up, and that becomes a backup that "coterie restore" takes', () =>
    Trial.of({}, async (trial) => {
      const { driver } = trial;
      await trial.play(...STALE_THIRD);
      const latest = await trial.read(1);
      await trial.play(
        { do: 'kill', nodes: ALL },
        { do: 'folder', nodes: [2], fault: 'empty' },
        { do: 'start', nodes: [2, 3] },
      );
      const waits = async (): Promise<boolean> =>
        /ledger waits for node 1/.test((await driver.status(3)).reason);
      await trial.until('a ring that waits', waits);

      const preview = await driver.coterie(3, 'force', '--dry-run');
      assert.match(preview.output, /ledger gives up the writes that only node 1 had.*Nothing was changed/);
      await trial.until('a ring that still waits', waits);

      trial.run.fleet.oracle.forced(false);
      const forced = await driver.coterie(3, 'force', '--yes');
      assert.equal(forced.code, 0, forced.output);
      const later = await trial.write(3);
      await trial.play(RECOVER);
      const state = await trial.read(1);
      assert.deepEqual([state.includes(later), state.includes(latest.at(-1)!)], [true, false]);

      const setAside = [...driver.at(1).volume.files()].filter(([name]) =>
        /^ledger_1\.discarded-.*\.backup$/.test(name),
      );
      assert.equal(setAside.length, 1);
      driver.lastBackup = join(driver.folder, 'set-aside.backup');
      writeFileSync(driver.lastBackup, setAside[0]![1]);
      await trial.play({ do: 'kill', nodes: ALL });
      for (const node of ALL) await driver.restore(node);
      await trial.play({ do: 'start', nodes: ALL });
      for (const node of ALL) assert.deepEqual(await trial.read(node), latest);
      await trial.write(2);
    }));
});
