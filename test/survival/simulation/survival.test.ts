import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { DOWN, type Status } from '../driver.js';
import { generate } from '../generate.js';
import type { Rule } from '../oracle.js';
import { Run } from '../run.js';
import { ALL, NON_VOTER_FIRST, PROBE, RECOVER, SCENARIOS, SOLE_VOTER, THREE_DAEMONS } from '../scenarios.js';
import { CLUSTER, type Schedule, type Step } from '../schedule.js';
import { SimulatedDriver } from './driver.js';
import { simulate } from './simulate.js';

async function mustHold(schedule: Schedule): Promise<void> {
  const { violations, story, acknowledged } = await simulate(schedule);
  assert.deepEqual([...violations], [], `seed ${schedule.seed}:\n${story.join('\n')}`);
  assert.ok(acknowledged > 0);
}

describe('Acknowledged writes in the simulator survive', function () {
  this.timeout(120_000);

  for (const { title, setup, steps } of SCENARIOS)
    it(title, () => mustHold({ seed: 1, incidents: [], setup: { ...THREE_DAEMONS, ...setup }, steps }));

  it('a second crash of a majority after each disk write of its recovery', async () => {
    const restart: Step[] = [
      { do: 'crash', nodes: ALL },
      { do: 'start', nodes: [1, 2] },
    ];
    for (let writes = 1; writes <= 12; writes++) {
      const steps: Step[] = [RECOVER, ...restart, { do: 'await-disk', node: 2, writes }, ...restart, PROBE];
      await mustHold({ seed: writes, incidents: [], setup: THREE_DAEMONS, steps });
    }
  });

  for (const fault of ['empty', 'old'] as const) {
    it(`two nodes with ${fault} folders that repeat the id of the third one's ring`, async () => {
      const nodes = [1, 2];
      const nextRing: Step[] = [
        { do: 'snapshot', nodes },
        { do: 'crash', nodes: [3] },
        { do: 'start', nodes: [3] },
        PROBE,
      ];
      const restart: Step[] = [
        { do: 'crash', nodes },
        { do: 'folder', nodes, fault },
        { do: 'start', nodes },
      ];
      const steps = [RECOVER, ...(fault === 'old' ? nextRing : []), ...restart, PROBE, RECOVER];
      for (const replication of ['snapshot', 'entries'] as const)
        for (const seed of [1, 2, 3])
          await mustHold({ seed, incidents: [], setup: { ...THREE_DAEMONS, replication }, steps });
    });
  }

  it('the folder of a trial cluster, while only unlisted nodes have the state in memory', () =>
    mustHold({
      seed: 8019,
      incidents: [],
      setup: { ...THREE_DAEMONS, size: 5, host: 'member', replication: 'entries', durable: false },
      steps: [
        { do: 'trial', node: 2, cluster: CLUSTER },
        RECOVER,
        { do: 'scale', size: 3 },
        { do: 'folder', nodes: [2], fault: 'foreign' },
        RECOVER,
      ],
    }));

  it('in a backup, with a warning, if a majority is rolled back and the last disk has just failed', async () => {
    const nodes = [1, 3];
    const steps: Step[] = [
      RECOVER,
      { do: 'snapshot', nodes },
      PROBE,
      { do: 'disk', nodes: [2], state: 'read-only' },
      PROBE,
      { do: 'folder', nodes, fault: 'old' },
      { do: 'start', nodes },
      PROBE,
      RECOVER,
    ];
    const setup = { ...THREE_DAEMONS, host: 'member', replication: 'snapshot' } as const;
    const { violations, story } = await simulate({ seed: 13954, incidents: [], setup, steps }, true);
    // A known limit: no file says that the writes were acknowledged, so the node does not wait for a force.
    assert.deepEqual([...violations.keys()], ['replaced']);
    assert.match(story.join('\n'), /\[2\] warn .*keep this backup: ledger_2\.truncated-[\d-]+\.backup/);
  });

  it('the loss of the first voter as soon as two new ones have acknowledged a write', async () => {
    const steps: Step[] = [
      ...SOLE_VOTER,
      { do: 'start', nodes: [2, 3] },
      PROBE,
      { do: 'kill', nodes: [1] },
      PROBE,
    ];
    for (let seed = 1; seed <= 10; seed++)
      await mustHold({ seed, incidents: [], setup: THREE_DAEMONS, steps });
    await mustHold(generate(263));
  });

  it('the loss of the first voter as soon as two new ones are ready', async () => {
    const nodes = [2, 3];
    for (let seed = 1; seed <= 5; seed++) {
      const driver = new SimulatedDriver(THREE_DAEMONS, seed);
      const run = new Run(driver, THREE_DAEMONS);
      const rollOut = async (): Promise<void> => {
        await run.play([...SOLE_VOTER, { do: 'start', nodes }]);
        const deadline = driver.now() + driver.timing.deadlineMs;
        // A probe looks too seldom to see the change of voters.
        while (!(await run.fleet.areReady(nodes)) && driver.now() < deadline) await driver.sleep(1);
        await run.play([{ do: 'kill', nodes: [1] }]);
        assert.deepEqual(await run.workload.probe(), new Set(nodes), run.story.join('\n'));
        assert.deepEqual([...run.fleet.oracle.violations], []);
      };
      await driver.time.run(rollOut());
    }
  });

  for (const storage of [{}, { durable: false }, { durable: false, folders: false }])
    it(`each step of a new engine's rollout from the non-voters down, with ${JSON.stringify(storage)}`, async () => {
      const nodes = [5, 4, 3, 2, 1];
      const setup = { ...THREE_DAEMONS, host: 'member', size: 5, nonVoters: [4, 5], ...storage } as const;
      const driver = new SimulatedDriver(setup, 1);
      const run = new Run(driver, setup);
      const rollOut = async (): Promise<void> => {
        await run.play([{ do: 'uninstall', nodes }, { do: 'start', nodes }, PROBE, { do: 'install', nodes }]);
        for (const node of nodes) {
          await run.play([
            { do: 'stop', nodes: [node] },
            { do: 'start', nodes: [node] },
          ]);
          const updated = nodes.filter((other) => other >= node);
          assert.deepEqual(await run.workload.probe(), new Set(updated), run.story.join('\n'));
        }
        await run.play([{ do: 'kill', nodes: [3, 4, 5] }]);
        assert.deepEqual(await run.workload.probe(), new Set([1, 2]), run.story.join('\n'));
        assert.deepEqual([...run.fleet.oracle.violations], []);
      };
      await driver.time.run(rollOut());
    });

  describe('a new engine that only a non-voter has run', () => {
    const setup = { ...THREE_DAEMONS, size: 4, nonVoters: [4] };
    const restart = (nodes: readonly NodeId[]): Step[] => [
      { do: 'crash', nodes },
      { do: 'start', nodes },
      PROBE,
    ];
    const away: Step = { do: 'crash', nodes: [4] };

    it('while that node cannot open its files', () => {
      const steps: Step[] = [
        ...NON_VOTER_FIRST,
        away,
        { do: 'disk', nodes: [4], state: 'full' },
        ...restart([...ALL, 4]),
        RECOVER,
      ];
      return mustHold({ seed: 1, incidents: [], setup, steps });
    });

    it('without that node, once a voter has the engine', async () => {
      const driver = new SimulatedDriver(setup, 1);
      const run = new Run(driver, setup);
      await driver.time.run(run.play([...NON_VOTER_FIRST, ...restart([3]), away, ...restart(ALL)]));
      assert.deepEqual(await driver.time.run(run.workload.probe()), new Set(ALL), run.story.join('\n'));
      assert.deepEqual([...run.fleet.oracle.violations], []);
    });

    it('unless an operator gives that node up', async () => {
      const driver = new SimulatedDriver(setup, 1);
      const run = new Run(driver, setup);
      await driver.time.run(run.play([...NON_VOTER_FIRST, away, ...restart(ALL)]));
      assert.match(
        await driver.time.run(run.fleet.describe()),
        /waits for node 4, which may have a state already/,
      );
      await driver.time.run(run.fleet.force(1));
      assert.deepEqual(await driver.time.run(run.workload.probe()), new Set(ALL), run.story.join('\n'));
    });
  });

  describe('three new voters beside two', () => {
    const [nodes, five] = [
      [1, 2, 5],
      [1, 2, 3, 4, 5],
    ];
    const setup = { ...THREE_DAEMONS, size: 5, replication: 'entries' } as const;
    const install: Step[] = [
      { do: 'uninstall', nodes },
      { do: 'start', nodes: five },
      PROBE,
      { do: 'crash', nodes },
      { do: 'install', nodes },
    ];
    const restart: Step[] = [{ do: 'crash', nodes: five }, RECOVER];

    it('whose disks are full', () => {
      const join: Step[] = [{ do: 'disk', nodes, state: 'full' }, { do: 'start', nodes }, PROBE];
      return mustHold({ seed: 1, incidents: [], setup, steps: [...install, ...join, ...restart] });
    });

    it('with a crash of all after each disk write of the change', async () => {
      for (let writes = 1; writes <= 12; writes++) {
        const join: Step[] = [
          { do: 'start', nodes },
          { do: 'await-disk', node: 3, writes },
        ];
        await mustHold({ seed: writes, incidents: [], setup, steps: [...install, ...join, ...restart] });
      }
    });
  });
});

describe('The survival campaign', function () {
  this.timeout(60_000);

  /** The rules that a restart of all nodes violates, if `plant` changes the driver behind the oracle's back. */
  async function violated(plant: (driver: SimulatedDriver) => unknown): Promise<Rule[]> {
    const driver = new SimulatedDriver(THREE_DAEMONS, 1);
    const run = new Run(driver, THREE_DAEMONS);
    await driver.time.run(run.play([RECOVER, { do: 'crash', nodes: ALL }]));
    await driver.time.run(driver.sleep(60_000));
    plant(driver);
    const { violations } = await driver.time.run(run.play([{ do: 'start', nodes: ALL }, PROBE, RECOVER]));
    return [...violations.keys()];
  }

  it('tells the same story for the same seed', async () => {
    assert.deepEqual(await simulate(generate(3), true), await simulate(generate(3), true));
  });

  it('notices lost values', async () => {
    assert.deepEqual(await violated((driver) => ALL.forEach((node: NodeId) => driver.replaceFolder(node))), [
      'lost',
      'destroyed',
    ]);
  });

  it('notices events that a non-voter has lost in silence', async () => {
    const setup = { ...THREE_DAEMONS, size: 5, nonVoters: [4, 5], replication: 'tables' } as const;
    for (const isSilent of [false, true]) {
      const driver = new SimulatedDriver(setup, 1);
      const client = driver.client.bind(driver);
      if (isSilent) driver.client = (node) => ({ ...client(node), onResync: () => () => undefined });
      const steps: Step[] = [RECOVER, { do: 'cut', nodes: [5] }, PROBE, RECOVER, PROBE];
      const { violations } = await driver.time.run(new Run(driver, setup).play(steps));
      assert.deepEqual([...violations.keys()], isSilent ? ['gap'] : []);
    }
  });

  it('notices a ready node that does not serve', async () => {
    assert.deepEqual(await violated((driver) => (driver.write = async () => false)), [
      'ready',
      'unaided',
      'advice',
    ]);
  });

  it('notices a sound majority that does not recover', async () => {
    assert.deepEqual(await violated((driver) => (driver.status = async (): Promise<Status> => DOWN)), [
      'majority',
      'unaided',
      'advice',
    ]);
  });
});
