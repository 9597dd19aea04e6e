import assert from 'node:assert/strict';
import { describeWith, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NAME } from '@coterie/test-support/members/deployment';
import { MemoryCgroup, memoryCgroups } from '@coterie/test-support/memory-cgroup';
import { Jobs, jobsEngine, many, type Job } from './jobs.js';

const patience = 180_000;
const options = { size: 1, patience };
/** A job of this length outlasts its test on any machine. */
const NEVER_MS = 3_000_000;

for (const host of rotate(1, HOSTS))
  describe(`the neighbours of a bad job on ${host}s`, function () {
    this.timeout(3 * patience);

    it('keep all other slots while that job never settles, and are only interrupted when its process is ended', () =>
      Deployment.of(
        host,
        jobsEngine({ timeout: 500, concurrency: 2, maxAttempts: 2 }),
        options,
        async (deployment) => {
          const jobs = new Jobs(deployment);
          const healthy = many(5, 'ignores', 0);
          await jobs.add([
            { name: 'bad', kind: 'neverSettles' },
            { name: 'long', kind: 'awaits', ms: NEVER_MS, action: 'other' },
          ]);
          const starts = (job: string): number => jobs.events('start', job).length;
          await deployment.until(() => starts('bad') === 2 && starts('long') === 2, 'the retries');
          await jobs.add(healthy);
          await jobs.until('complete', healthy);
          const pids = ['bad', 'long'].flatMap((job) => jobs.events('start', job).map(({ pid }) => pid));
          assert.deepEqual([starts('bad'), new Set(pids).size], [2, 3]);
          assert.match(
            deployment.log(1),
            /action other 2 was interrupted in attempt 1: its process was ended/,
          );
        },
      ));

    it('receive the signal of their timeout while a backlog of other jobs computes', () =>
      Deployment.of(host, jobsEngine({ timeout: 2000, maxAttempts: 1 }), options, async (deployment) => {
        const jobs = new Jobs(deployment);
        const waiting = many(3, 'awaits', NEVER_MS);
        await jobs.add(waiting);
        await jobs.until('start', waiting);
        await jobs.add(many(3000, 'blocks', 40, 'other'));
        await jobs.until('end', waiting);
        // The backlog needs two minutes, and the timeouts expire after four seconds.
        assert.ok(
          jobs.events('complete').length < 1000,
          'the signals have come only after much of the backlog',
        );
      }));

    it('of another action find a process after a crash, and the backlog shows the jobs that wait for one', () =>
      Deployment.of(host, jobsEngine({ maxAttempts: 2 }), options, async (deployment) => {
        const jobs = new Jobs(deployment);
        const mails = many(2, 'ignores', 2500, 'other');
        await jobs.add(many(6, 'awaits', NEVER_MS));
        await jobs.add(mails);
        await jobs.until('start', mails);
        process.kill(jobs.events('start')[0]!.pid, 'SIGKILL');
        await jobs.until('complete', mails);
        const shows = async (): Promise<boolean> =>
          /Due jobs of work: 4\./.test(await deployment.coterie(1, 'inspect', NAME));
        await deployment.until(shows, 'the backlog');
        const listing = await deployment.coterie(1, 'inspect', NAME, '--timers');
        const count = (pattern: RegExp): number => listing.match(pattern)?.length ?? 0;
        assert.deepEqual(
          [count(/ running for \d+ s - work/g), count(/ waiting \S+Z work/g)],
          [2, 4],
          listing,
        );
      }));

    describeWith([memoryCgroups], 'in a container of 256 MiB', () =>
      it('all complete after that job has crashed, and the kernel kills no process', async () => {
        await using cgroup = new MemoryCgroup(256);
        const source = jobsEngine({ maxAttempts: 3, importMib: 25 });
        await Deployment.of(host, source, { ...options, prefix: () => cgroup.prefix }, async (deployment) => {
          const jobs = new Jobs(deployment);
          const bad: Job = { name: 'bad', kind: 'crashes', ms: 200 };
          await jobs.add([bad, ...many(32, 'awaits', 500)]);
          assert.deepEqual([[...(await jobs.settled()).keys()], cgroup.kills], [['bad'], 0]);
        });
      }),
    );
  });
