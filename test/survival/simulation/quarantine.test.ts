import assert from 'node:assert/strict';
import { sickness } from '../generate.js';
import { Run } from '../run.js';
import { RECOVER, THREE_DAEMONS } from '../scenarios.js';
import { SimulatedDriver } from './driver.js';

const SECOND_FAULTS: Readonly<Record<string, (run: Run, driver: SimulatedDriver) => unknown>> = {
  stops: (run) => run.play([{ do: 'stop', nodes: [3] }]),
  'is killed': (run) => run.play([{ do: 'kill', nodes: [3] }]),
  crashes: (run) => run.play([{ do: 'crash', nodes: [3] }]),
  'has a full disk': (run) => run.play([{ do: 'disk', nodes: [3], state: 'full' }]),
  'has a hung disk': (_, driver) => driver.cluster.disk(3).hang(),
  'has a failed engine': (run) => run.play([{ do: 'fail', nodes: [3] }]),
};

describe('Durable writes resume within five seconds beside a quarantined node, if another node', function () {
  this.timeout(120_000);

  for (const [title, strike] of Object.entries(SECOND_FAULTS)) {
    it(title, async () => {
      const setup = { ...THREE_DAEMONS, sick: 1 };
      const driver = new SimulatedDriver(setup, 1);
      const run = new Run(driver, setup);
      const play = async (): Promise<void> => {
        await run.play([RECOVER, ...sickness(setup)]);
        assert.deepEqual(driver.cluster.node(2).view?.members, [2, 3]);
        const began = driver.now();
        await strike(run, driver);
        assert.ok(await run.fleet.until(() => driver.write(2, run.workload.nextValue()), 5000));
        assert.ok(driver.now() - began <= 5000, `${driver.now() - began} ms`);
        assert.deepEqual([...run.fleet.oracle.violations], []);
      };
      await driver.time.run(play());
    });
  }
});
