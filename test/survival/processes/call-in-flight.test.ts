import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { use } from '@coterie/sdk/define';
import { describeWith, program, ROOT } from '@coterie/test-support';
import { definedLedger } from '../ledger.js';
import { ALL } from '../scenarios.js';
import { NEEDS } from './driver.js';
import { TEST_TIMEOUT_MS, Trial } from './trial.js';

const MAJORITY = [1, 2];
/** Tokens are smaller, and a message with the padded value is larger. */
const LARGE_BYTES = 400;

describeWith([...NEEDS, program('gcc')], 'A durable call in flight when a member is cut off', function () {
  this.timeout(TEST_TIMEOUT_MS);

  it('survives a power loss of the other two just after they have acknowledged it', () =>
    Trial.of({ host: 'member', replication: 'tables' }, async (trial) => {
      const { driver } = trial;
      const [library, slow] = [join(driver.folder, 'slow-store.so'), join(driver.folder, 'slow')];
      const source = join(ROOT, 'test/survival/processes/slow-store.c');
      execFileSync('gcc', ['-shared', '-fPIC', '-Wall', '-o', library, source]);
      for (const node of MAJORITY) driver.at(node).env = { LD_PRELOAD: library, SLOW_STORE: slow };
      await trial.play({ do: 'start', nodes: ALL });
      for (const node of ALL) await trial.write(node);

      await using ledger = use(definedLedger(true), { runDir: driver.at(1).calls.runDir });
      await ledger.all();
      await driver.hosts.loseLarge(3, LARGE_BYTES);
      const value = trial.run.workload.nextValue();
      const padded = value.padEnd(LARGE_BYTES, '.');
      const call = ledger.add(padded);
      await trial.until('the write on the disks of a majority', () =>
        MAJORITY.every((node) => driver.stored(node).inStores.includes(value)),
      );
      writeFileSync(slow, '');
      for (const node of MAJORITY) await driver.hosts.cut(node, 3);
      await call;
      assert.ok(!driver.stored(3).inStores.includes(value), 'node 3 has missed the write');

      await trial.play({ do: 'crash', nodes: MAJORITY });
      rmSync(slow);
      await driver.hosts.heal();
      for (const node of MAJORITY) {
        await trial.play({ do: 'start', nodes: [node] });
        await trial.mustHave(node, [padded]);
      }
    }));
});
