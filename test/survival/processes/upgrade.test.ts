import assert from 'node:assert/strict';
import { CheckpointsClient } from '@coterie/engine-checkpoints/client';
import { ConfdbClient } from '@coterie/engine-confdb/client';
import { u32, value, type NodeId } from '@coterie/sdk';
import { describeWith, rotate } from '@coterie/test-support';
import { releasedProject } from '@coterie/test-support/projects/released';
import type { Setup } from '../driver.js';
import { ALL, PROBE, RECOVER, STALE_THIRD, THREE_DAEMONS } from '../scenarios.js';
import { describeSetup } from '../schedule.js';
import { NEEDS } from './driver.js';
import { CHECKOUT } from './node.js';
import { TEST_TIMEOUT_MS, Trial } from './trial.js';

const WRITE_INTERVAL_MS = 400;
const SETUPS: readonly Partial<Setup>[] = [
  {},
  { host: 'member', replication: 'entries' },
  { host: 'member', replication: 'snapshot', durable: false, folders: false },
];

function install({ driver }: Trial, nodes: readonly NodeId[], checkout: string): void {
  for (const node of nodes) driver.at(node).checkout = checkout;
}

/** Sets an entry of a table, and returns the one before. */
async function swapEntry({ driver, run }: Trial, next: number): Promise<number | undefined> {
  await using client = await CheckpointsClient.connect({ runDir: driver.at(1).calls.runDir });
  const table = await client.open('numbers', { value: u32, durable: run.fleet.setup.durable });
  const before = await table.get('n');
  await table.set('n', next);
  return before?.value;
}

describeWith(NEEDS, 'An upgrade from the previous release', function () {
  this.timeout(TEST_TIMEOUT_MS);
  let released: string;
  before(async () => void (released = await releasedProject()));

  for (const setup of rotate(0, SETUPS)) {
    it(`goes node by node under writes, with a rollback: ${describeSetup({ ...THREE_DAEMONS, ...setup })}`, () =>
      Trial.of(setup, async (trial) => {
        const confdb = (): Promise<ConfdbClient> =>
          ConfdbClient.connect({ runDir: trial.driver.at(1).calls.runDir });
        install(trial, ALL, released);
        await trial.play(RECOVER);
        await swapEntry(trial, 1);
        {
          await using database = await confdb();
          await database.set('cluster.release', value.string('previous'));
        }
        const { fleet, workload } = trial.run;
        const load = setInterval(() => workload.load(), WRITE_INTERVAL_MS);
        try {
          // The second rollback meets files that a wholly upgraded cluster has written.
          for (const node of [1, 2, 2, 2, 3, 1, 1]) {
            install(trial, [node], trial.driver.at(node).checkout === released ? CHECKOUT : released);
            await trial.play({ do: 'stop', nodes: [node] }, PROBE, { do: 'start', nodes: [node] });
            await trial.until('all are ready', () => fleet.areReady(ALL));
            await trial.play(PROBE);
          }
        } finally {
          clearInterval(load);
        }
        await trial.play(RECOVER);
        {
          await using database = await confdb();
          assert.equal((await database.get('cluster.release'))?.value, 'previous');
        }
        if (fleet.setup.durable) await trial.play({ do: 'crash', nodes: ALL }, RECOVER);
        assert.equal(await swapEntry(trial, 2), 1);
      }));
  }

  it('opens the folders of a crashed cluster, of which one is stale, and restores its backup', () =>
    Trial.of({}, async (trial) => {
      install(trial, ALL, released);
      await trial.play(RECOVER);
      await swapEntry(trial, 1);
      await trial.play({ do: 'backup', nodes: ALL });
      const backedUp = await trial.read(1);
      await trial.play(...STALE_THIRD);
      await swapEntry(trial, 2);

      install(trial, ALL, CHECKOUT);
      await trial.play({ do: 'crash', nodes: ALL }, { do: 'start', nodes: [2, 3] }, PROBE, RECOVER);
      assert.equal(await swapEntry(trial, 3), 2);

      await trial.play({ do: 'folder', nodes: ALL, fault: 'restored' }, { do: 'start', nodes: ALL });
      assert.deepEqual(await trial.read(3), backedUp);
      await trial.play(RECOVER);
      assert.equal(await swapEntry(trial, 4), 1);
    }));
});
