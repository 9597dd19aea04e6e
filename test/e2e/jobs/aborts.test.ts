import assert from 'node:assert/strict';
import { rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES } from '@coterie/test-support/members/deployment';
import { Jobs, jobsEngine, many, type Job, type JobOptions } from './jobs.js';

const patience = 120_000;
/** A job of this length outlasts its test on any machine. */
const NEVER_MS = 3_000_000;

for (const host of rotate(0, HOSTS))
  describe(`the end of an attempt on ${host}s`, function () {
    this.timeout(3 * patience);
    const onOneNode = (
      options: JobOptions,
      test: (jobs: Jobs, deployment: Deployment) => Promise<void>,
    ): Promise<void> =>
      Deployment.of(host, jobsEngine(options), { size: 1, patience }, (deployment) =>
        test(new Jobs(deployment), deployment),
      );

    it('does not complete a job that returns early at its timeout, through a derived signal or its lock', () =>
      onOneNode({ timeout: 1000, maxAttempts: 2, onGiveUp: 'lost' }, async (jobs, deployment) => {
        const all = [...many(2, 'derives', NEVER_MS), ...many(2, 'locks', NEVER_MS)];
        await jobs.add(all);
        assert.equal((await jobs.settled()).size, all.length);
        assert.deepEqual(
          (await jobs.stored()).sort(),
          all.map(({ name }) => `${name}: it has not ended within 1000 ms`),
        );
        assert.match(
          await deployment.coterie(1, 'inspect', NAME, '--failing'),
          /Error 1 given up 2 \S+ never work\(/,
        );
      }));

    it('does not complete such a job when it returns early in a deploy', () =>
      Deployment.of(host, jobsEngine(), { patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        const all = [...many(3, 'derives', NEVER_MS), ...many(3, 'locks', NEVER_MS)];
        await jobs.add(all);
        await jobs.until('start', all);
        const { parent } = jobs.events('start')[0]!;
        const moved = jobs.events('start').filter((event) => event.parent === parent);
        await deployment.stop(NODES.find((node) => deployment.process(node).pid === parent)!);
        assert.equal(jobs.events('end').length, moved.length);
        await deployment.until(
          () => moved.every(({ job }) => jobs.events('start', job).length === 2),
          'the retries',
        );
      }));

    it('ends the wait of a job for a lock at its timeout, instead of ending its process', () =>
      onOneNode({ timeout: 1000, maxAttempts: 2 }, async (jobs) => {
        await jobs.add(many(1, 'queues', 0));
        assert.equal((await jobs.settled()).size, 1);
        const pids = jobs.events('end').map(({ pid }) => pid);
        assert.deepEqual(pids, [pids[0], pids[0]]);
      }));

    it('lets a job store its result after its timeout if it has used no signal, and no service but Logger', () =>
      onOneNode({ timeout: 500, maxAttempts: 1 }, async (jobs, deployment) => {
        await jobs.add([...many(1, 'stores', 2000), ...many(1, 'logs', 2000)]);
        assert.deepEqual(
          [(await jobs.settled()).size, (await jobs.stored()).sort()],
          [0, ['logs 0', 'stores 0']],
        );
        assert.match(deployment.log(1), /late logs 0/);
      }));

    it('waits for the calls that a job has not awaited, and fails if nobody handles the failure of one', () =>
      onOneNode({ maxAttempts: 1 }, async (jobs) => {
        await jobs.add([...many(20, 'forgets', 0), ...many(1, 'forgetsWrongCall', 0)]);
        const givenUp = await jobs.settled();
        assert.deepEqual([jobs.events('complete').length, [...givenUp.keys()]], [20, ['forgetsWrongCall 0']]);
        assert.match(givenUp.get('forgetsWrongCall 0')!.error, /no such command/);
      }));

    it('refuses the call of a job that was cancelled while it was computing, and only that call', () =>
      onOneNode({ concurrency: 1 }, async (jobs, deployment) => {
        const cancelled: Job = { name: 'cancelled', kind: 'blocksAndStores', ms: 8000 };
        const [timer] = await jobs.add([cancelled, { name: 'wanted', kind: 'blocksAndStores', ms: 100 }]);
        await jobs.until('cleanUp', [cancelled]);
        await deployment.client(1).call('abort', timer);
        assert.deepEqual([(await jobs.settled()).size, await jobs.stored()], [0, ['wanted']]);
      }));

    it('lets a job with the default options work for 33 seconds, and then store its result', () =>
      onOneNode({}, async (jobs, deployment) => {
        await jobs.add([...many(1, 'stores', 33_000), ...many(1, 'awaits', 33_000)]);
        await deployment.until(() => jobs.events('end').length === 2, 'the end of both jobs');
        assert.deepEqual([jobs.events('complete').length, await jobs.stored()], [2, ['stores 0']]);
        assert.deepEqual([(await jobs.settled()).size, jobs.events('start').length], [0, 2]);
      }));
  });
