import assert from 'node:assert/strict';
import { join } from 'node:path';
import { EngineInspector } from '@coterie/sdk/define';
import { rotate, temporaryFolder } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, NODES } from '@coterie/test-support/members/deployment';
import { eventsIn, Jobs, jobsEngine, many, type Job } from './jobs.js';

const patience = 120_000;
/** A job of this length, with this timeout, outlasts its test on any machine. */
const NEVER_MS = 3_600_000;

for (const host of rotate(0, HOSTS))
  describe(`jobs on ${host}s`, function () {
    this.timeout(3 * patience);

    it('do not time out while they wait behind jobs that block', () =>
      Deployment.of(host, jobsEngine({ timeout: 3000 }), { size: 1, patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        await jobs.add(many(16, 'blocks', 600));
        assert.equal((await jobs.settled()).size, 0);
        assert.deepEqual([jobs.events('start').length, jobs.events('complete').length], [16, 16]);
        assert.doesNotMatch(deployment.log(1), /in attempt/);
      }));

    for (const kind of ['crashes', 'hangs', 'fillsHeap'] as const)
      it(`are not charged for a job that ${kind === 'fillsHeap' ? 'fills its heap' : kind}, which is given up`, () => {
        const options = { size: 1, patience, flags: ['--max-old-space-size=128'] };
        return Deployment.of(
          host,
          jobsEngine({ maxAttempts: 2, timeout: 4000 }),
          options,
          async (deployment) => {
            const jobs = new Jobs(deployment);
            await jobs.add([...many(6, 'awaits', 1500), { name: 'bad', kind, ms: 300 }]);
            const givenUp = await jobs.settled();
            assert.deepEqual([[...givenUp.keys()], givenUp.get('bad')!.attempts], [['bad'], 2]);
            assert.equal(jobs.events('complete').length, 6);
            // The child has inherited the limit of the heap, so V8 has ended it, and not the kernel.
            if (kind === 'fillsHeap')
              assert.match(deployment.log(1), /-> 1?\d\d\.\d \(.*\n+FATAL ERROR.*heap out of memory/);
          },
        );
      });

    it('never start twice with maxAttempts: 1, even if another job has ended their process', () =>
      Deployment.of(host, jobsEngine({ maxAttempts: 1 }), { size: 1, patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        await jobs.add([...many(3, 'awaits', NEVER_MS), { name: 'bad', kind: 'crashes', ms: 300 }]);
        assert.deepEqual([(await jobs.settled()).size, jobs.events('start').length], [4, 4]);
      }));

    it('clean up when their node stops, and are not charged for a rolling restart', () =>
      Deployment.of(
        host,
        jobsEngine({ maxAttempts: 2, timeout: NEVER_MS }),
        { patience },
        async (deployment) => {
          const jobs = new Jobs(deployment);
          const long = many(6, 'cleansUp', NEVER_MS);
          const timers = await jobs.add(long);
          // The jobs may be spread over the nodes, so a stop interrupts only some of them.
          const allRun = (): boolean =>
            jobs.events('start').length - jobs.events('end').length === long.length;
          for (const round of ['first', 'second']) {
            await deployment.until(allRun, `the attempts before the ${round} stop`);
            const { parent } = jobs.events('start').at(-1)!;
            const node = NODES.find((each) => deployment.process(each).pid === parent)!;
            await deployment.stop(node);
            const onNode = (what: 'start' | 'cleanUp'): number =>
              jobs.events(what).filter((event) => event.parent === parent).length;
            assert.equal(onNode('cleanUp'), onNode('start'));
            deployment.start(node);
            await deployment.ready(node);
          }
          assert.equal(JSON.parse(await deployment.coterie(1, 'inspect', NAME, '--json')).failingActions, 0);
          await deployment.until(allRun, 'six attempts');
          const cleanUps = jobs.events('cleanUp').length;
          const client = deployment.client(1);
          assert.equal(await deployment.coterie(1, 'action', 'drop', NAME, `${timers.pop()}`), '');
          for (const timer of timers) assert.equal(await client.call('abort', timer), true);
          await deployment.until(() => jobs.events('cleanUp').length === cleanUps + 6, 'the aborts');
          assert.deepEqual([(await jobs.settled()).size, jobs.events('complete').length], [0, 0]);
        },
      ));

    it('finish when all nodes stop at once, and do not run again', () =>
      Deployment.of(host, jobsEngine(), { patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        const all = many(4, 'awaits', 2000);
        await jobs.add(all);
        await jobs.until('start', all);
        await Promise.all(NODES.map((node) => deployment.stop(node)));
        assert.equal(jobs.events('complete').length, all.length);
        for (const node of NODES) deployment.start(node);
        for (const node of NODES) await deployment.ready(node);
        assert.deepEqual([(await jobs.settled()).size, jobs.events('start').length], [0, all.length]);
      }));

    it('run one at a time as a cron job that outlasts its timeout, and complete once for each run', () => {
      const journal = join(temporaryFolder('coterie-jobs-'), 'journal');
      const source = jobsEngine(
        { timeout: 500, concurrency: 1 },
        { name: '', kind: 'ignores', ms: 3000, journal },
      );
      return Deployment.of(host, source, { size: 1, patience }, async (deployment) => {
        await deployment.until(() => eventsIn(journal).length >= 6, 'two runs');
        const events = eventsIn(journal).slice(0, 6);
        const run = ['start 1', 'complete 1', 'end 1'];
        assert.deepEqual(
          events.map(({ what, attempt }) => `${what} ${attempt}`),
          [...run, ...run],
        );
        assert.equal(new Set(events.map(({ job }) => job)).size, 2);
      });
    });

    it('spread over the nodes when there is a backlog', () =>
      Deployment.of(host, jobsEngine(), { patience }, async (deployment) => {
        const jobs = new Jobs(deployment);
        const all = many(150, 'awaits', 600);
        await jobs.add(all);
        await jobs.until('complete', all);
        const starts = jobs.events('start');
        const counts = NODES.map(
          (node) => starts.filter(({ parent }) => parent === deployment.process(node).pid).length,
        );
        assert.equal(starts.length, all.length);
        assert.ok(
          counts.every((count) => count > 0),
          `${counts.join()} jobs`,
        );
      }));

    it('store the causes of an error, log its stack, and can be dropped while they wait', () =>
      Deployment.of(
        host,
        jobsEngine({ maxAttempts: 1, concurrency: 1, timeout: NEVER_MS }),
        { size: 1, patience },
        async (deployment) => {
          const jobs = new Jobs(deployment);
          const bad: Job = { name: 'bad', kind: 'throws' };
          await jobs.add([bad]);
          assert.equal((await jobs.settled()).get('bad')!.error, 'first cause; { status: 503 }');
          assert.match(deployment.log(1), /first cause[^]*at Object\.throws/);
          await jobs.add(many(5, 'awaits', NEVER_MS));
          const shows = async (): Promise<boolean> =>
            /Due jobs of work: 4\./.test(await deployment.coterie(1, 'inspect', NAME));
          await deployment.until(shows, 'the backlog');
          await using inspector = await EngineInspector.connect(
            { name: NAME },
            { runDir: deployment.runDir(1) },
          );
          assert.equal(await inspector.dropAll('work'), 1);
          assert.equal(await inspector.dropAll('work', { pending: true }), 5);
          await deployment.until(() => jobs.events('end').length === 2, 'the abort');
          assert.equal(jobs.events('complete').length, 0);
        },
      ));

    if (host === 'member')
      it('finish within system.action_stop_timeout when their node stops', () => {
        const options = {
          size: 1,
          patience,
          join: { settings: { system: { action_stop_timeout: 60_000 } } },
        };
        return Deployment.of(host, jobsEngine(), options, async (deployment) => {
          const jobs = new Jobs(deployment);
          const long = many(1, 'awaits', 8000);
          await jobs.add(long);
          await jobs.until('start', long);
          await deployment.stop(1);
          assert.equal(jobs.events('complete').length, 1);
        });
      });
  });
