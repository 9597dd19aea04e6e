import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NODES } from '@coterie/test-support/members/deployment';
import { Jobs, jobsEngine, many } from './jobs.js';

const patience = 120_000;

describe('a job with maxAttempts: 1', function () {
  this.timeout(3 * patience);
  const source = jobsEngine({ maxAttempts: 1, onGiveUp: 'lost' });

  it('stays with its node through a stall of the ring that covers the renewal and the expiry of its lease', () => {
    // With these timeouts, the ring waits for more than 20 s before it evicts a paused node.
    const options = { patience, join: { settings: { totem: { token: 10_000, consensus: 12_000 } } } };
    return Deployment.of('member', source, options, async (deployment) => {
      const jobs = new Jobs(deployment);
      // A member leaves the first attempt at a renewal or a takeover to the members with lower ids.
      await deployment.stop(1);
      const long = many(4, 'awaits', 55_000);
      await jobs.add(long);
      await jobs.until('start', long);
      const began = performance.now();
      const holders = new Set(jobs.events('start').map(({ parent }) => parent));
      const idle = NODES.findLast((node) => node > 1 && !holders.has(deployment.process(node).pid!));
      assert.ok(idle !== undefined, 'one node has taken all jobs');
      deployment.start(1, options);
      await deployment.ready(1);
      await sleep(began + 25_000 - performance.now());
      deployment.process(idle).kill('SIGSTOP');
      await jobs.until('end', long);
      assert.deepEqual([jobs.events('complete').length, (await jobs.settled()).size], [4, 0]);
      assert.deepEqual(await jobs.stored(), []);
    });
  });

  for (const host of rotate(0, HOSTS))
    it(`stays given up if it completes on a paused ${host}, and onGiveUp clears the status`, () =>
      Deployment.of(host, source, { patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        const late = many(1, 'ignores', 3000);
        await jobs.add(late);
        await jobs.until('start', late);
        const { parent } = jobs.events('start')[0]!;
        const [holder, other] = [true, false].map((is) =>
          NODES.find((node) => (deployment.process(node).pid === parent) === is)!,
        ) as [number, number];
        deployment.process(holder).kill('SIGSTOP');
        const client = deployment.client(other);
        await deployment.until(async () => ((await client.call('stored')) as []).length > 0, 'onGiveUp');
        await jobs.until('complete', late);
        deployment.process(holder).kill('SIGCONT');
        const error = async (): Promise<string> =>
          String((await jobs.settled(other)).get('ignores 0')?.error);
        await deployment.until(async () => !(await error()).endsWith('its result'), 'the late report');
        assert.match(await error(), /has not reported its result; node \d has completed the job afterwards$/);
        assert.deepEqual(await client.call('stored'), [
          `ignores 0: node ${holder} has not reported its result`,
        ]);
        await deployment.status(other, /All is well\./);
      }));
});
