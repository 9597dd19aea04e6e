import assert from 'node:assert/strict';
import { mkdirSync, rmdirSync } from 'node:fs';
import { join } from 'node:path';
import { describeWith, oneIn, rotate } from '@coterie/test-support';
import { PROBE, RECOVER, SCENARIOS, SOLE_VOTER, STALE_THIRD } from '../scenarios.js';
import { NEEDS } from './driver.js';
import { TEST_TIMEOUT_MS, Trial } from './trial.js';

/** The simulator plays all scenarios in each run, but only a real disk can be full for the store. */
const FULL_DISKS = SCENARIOS.filter(({ steps }) => steps.some((step) => step.do === 'disk'));
const OTHERS = SCENARIOS.filter((scenario) => !FULL_DISKS.includes(scenario));

describeWith(NEEDS, 'Acknowledged writes in real processes survive', function () {
  this.timeout(TEST_TIMEOUT_MS);

  for (const { title, setup = {}, steps } of [...rotate(0, FULL_DISKS), ...oneIn(4, OTHERS)])
    it(title, () => Trial.of(setup, (trial) => trial.play(...steps)));

  it('the cut of a non-voter, whose listener learns that it has missed their events', () =>
    Trial.of({ host: 'member', size: 2, nonVoters: [2], replication: 'tables' }, async (trial) => {
      await trial.play(RECOVER, PROBE, { do: 'cut', nodes: [2] }, PROBE, RECOVER, PROBE);
      assert.ok(trial.run.fleet.listeners.checked > 0);
    }));

  it('an endless loop on two nodes beside a stale node', () =>
    Trial.of({}, async (trial) => {
      const { driver } = trial;
      await trial.play(...STALE_THIRD);
      const looping = [1, 2].map((node) => driver.at(node));
      await Promise.all(looping.map(({ calls }) => calls.defined('loop')));
      await trial.until('the watchdogs', () =>
        looping.every((node) => node.log().includes('COTERIE_E_ENGINE_LOOP')),
      );
      await trial.play({ do: 'fail', nodes: [1, 2] }, { do: 'start', nodes: [3] }, PROBE, RECOVER);
    }));

  it('the loss of the first voter, because two new ones are ready only when they have caught up', () =>
    Trial.of({}, async (trial) => {
      const { driver } = trial;
      const nodes = [2, 3];
      await trial.play(...SOLE_VOTER);
      // A folder in the place of the spare file keeps a node from saving its vote, while its store works.
      const obstacles = nodes.map((node) =>
        join(driver.at(node).volume.folder, `ledger_${node}.standing.spare`),
      );
      for (const path of obstacles) mkdirSync(path);
      await trial.play({ do: 'start', nodes });
      for (const node of nodes)
        await trial.until(`the catch-up of node ${node}`, async () =>
          (await driver.status(node)).reason.includes('ledger waits until its new voters'),
        );
      assert.deepEqual(await trial.run.fleet.ready(nodes), []);
      for (const path of obstacles) rmdirSync(path);
      await trial.until('readiness', () => trial.run.fleet.areReady(nodes));
      await trial.play({ do: 'kill', nodes: [1] });
      await trial.write(2);
      await trial.play(PROBE);
    }));

  it('the deletion of the files of a running single node', () =>
    Trial.of({ size: 1 }, async (trial) => {
      await trial.play(RECOVER);
      const values = [...(await trial.read(1))];
      trial.driver.replaceFolder(1);
      for (let i = 0; i < 20; i++) values.push(await trial.write(1));
      await trial.play({ do: 'crash', nodes: [1] }, { do: 'start', nodes: [1] });
      await trial.mustHave(1, values);
    }));
});
