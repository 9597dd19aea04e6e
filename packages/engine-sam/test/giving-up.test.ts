import assert from 'node:assert/strict';
import fc from 'fast-check';
import { Program, SERVICE, SamRequest } from '../dist/client-wire.js';
import { Lab, NAME, lasts } from './lab.js';

describe('max_restarts', () => {
  const time = fc.integer({ min: 100, max: 20_000 });
  const settings = fc.record({
    health_interval: time,
    backoff: time,
    backoff_max: time,
    kill_timeout: time,
    max_restarts: fc.integer({ min: 1, max: 3 }),
    policy: fc.constantFrom('restart', 'always'),
  });
  const sickness = fc.record({
    check: fc.constantFrom('pipe', 'hangs', 1, 127),
    ignoresSignal: fc.boolean(),
    crashesAfter: fc.option(time),
  });

  it('bounds the starts of a program that is never healthy, with any intervals and backoff', () =>
    fc.assert(
      fc.asyncProperty(settings, sickness, async (given, { check, ignoresSignal, crashesAfter }) => {
        const health = check === 'pipe' ? { health_check: 'pipe' } : { health_command: 'check' };
        const lab: Lab = new Lab({ ...given, ...health }, (program) => {
          if (ignoresSignal) program.onSignal = () => undefined;
          if (crashesAfter !== null) lasts(() => lab, crashesAfter, 1)(program);
        });
        lab.cluster.programs(1).install('check', (probe) => {
          if (typeof check === 'number') probe.exit(check);
        });
        await lab.cluster.settled();
        const allowed = given.max_restarts + 1;
        await lab.until(() => lab.key('state') === 'failed' || lab.starts.length > allowed, 500_000);
        assert.equal(lab.starts.length, allowed);
      }),
      { numRuns: 40 },
    ));

  for (const [healthy, starts] of [
    [500, 2],
    [3000, 4],
  ] as const) {
    it(`${starts > 2 ? 'forgets' : 'counts'} a failure after ${healthy} ms of health, with a backoff_max of 1500`, async () => {
      const lab = new Lab({
        health_command: 'check',
        health_interval: 1000,
        backoff_max: 1500,
        max_restarts: 1,
      });
      lab.cluster
        .programs(1)
        .install('check', (check) => check.exit(lab.cluster.now - lab.starts.at(-1)! < healthy ? 0 : 1));
      await lab.cluster.settled();
      await lab.until(() => lab.key('state') === 'failed' || lab.starts.length === 4, 60_000);
      assert.equal(lab.starts.length, starts);
    });
  }
});

describe('retry_after', () => {
  const section = { name: NAME, command: 'serve', backoff: 100, max_restarts: 1 };
  let lab: Lab;

  beforeEach(async () => {
    lab = await Lab.settled({ ...section, retry_after: 5000 }, (program) => program.exit(1));
    await lab.until(() => lab.key('state') === 'failed');
  });

  it('starts a program again after the daemon has given up, with all its restarts', async () => {
    await lab.until(() => lab.starts.length === 5);
    const pauses = lab.starts.slice(1).map((start, i) => Math.round(start - lab.starts[i]!));
    assert.deepEqual(pauses, [100, 5000, 100, 5000]);
  });

  const cancellations: Record<string, () => void> = {
    '"sam stop"': () => lab.cluster.node(1).connect(SERVICE).request(SamRequest.stop, Program, { id: NAME }),
    'the removal of the line': () => lab.cluster.reload({ sam: { process: [section] } }),
    'the removal of the section': () => lab.cluster.reload({ sam: { process: [] } }),
  };
  for (const [title, cancel] of Object.entries(cancellations)) {
    it(`ends with ${title}`, async () => {
      cancel();
      await lab.cluster.run(20_000);
      assert.deepEqual([lab.starts.length, lab.key('pause')], [2, undefined]);
      const problems = lab.cluster.node(1).executive.database.keys('runtime.problem.sam.');
      assert.equal(problems.length, title === 'the removal of the line' ? 1 : 0);
    });
  }
});
