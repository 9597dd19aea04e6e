import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NODES } from '@coterie/test-support/members/deployment';
import { Prng } from '@coterie/testkit';
import { eventsIn, Jobs, jobsEngine, type Job, type JobEvent, type Kind } from './jobs.js';

/** `JOBS_SEEDS=3,4,5` runs other schedules. */
const SEEDS = (process.env['JOBS_SEEDS'] ?? '1').split(',').map(Number);
const OPTIONS = { timeout: 3000, concurrency: 8, maxAttempts: 2 };
const patience = 240_000;
/** The kinds of jobs that complete if they are left alone, with the least and the most milliseconds that they take. */
const HEALTHY: readonly (readonly [Kind, number, number])[] = [
  ['awaits', 0, 1500],
  ['awaits', 0, 1500],
  ['blocks', 100, 1200],
  ['ignores', OPTIONS.timeout + 200, OPTIONS.timeout + 2500],
];
const FAULTY: readonly Kind[] = ['throws', 'crashes', 'crashes', 'hangs'];

function draw(random: Prng): Job[] {
  const jobs = Array.from({ length: 36 }, (_, at): Job => {
    const [kind, least, most] = HEALTHY[random.below(HEALTHY.length)]!;
    return { name: `${kind} ${at}`, kind, ms: least + random.below(most - least) };
  });
  FAULTY.forEach((kind, at) =>
    jobs.splice(random.below(jobs.length), 0, { name: `faulty ${at}`, kind, ms: random.below(500) }),
  );
  return jobs;
}

/** Returns the most attempts that were provably running at once. */
function mostAtOnce(events: readonly JobEvent[]): number {
  const running = new Map<string, JobEvent>();
  let most = 0;
  events.forEach((event, at) => {
    const key = `${event.job} ${event.attempt}`;
    if (event.what === 'end') running.delete(key);
    if (event.what !== 'start') return;
    running.set(key, event);
    // An attempt without an end has died with its process, at some time after that process's last event.
    const alive = new Set(events.slice(at).map(({ pid }) => pid));
    most = Math.max(most, [...running.values()].filter(({ pid }) => alive.has(pid)).length);
  });
  return most;
}

describe('the job campaign', () => {
  for (const host of rotate(1, HOSTS))
    for (const seed of SEEDS)
      it(`jobs on ${host}s keep their guarantees through restarts and a kill, with seed ${seed}`, function () {
        this.timeout(2 * patience);
        return Deployment.of(host, jobsEngine(OPTIONS), { patience }, async (deployment) => {
          const random = new Prng(seed);
          const jobs = new Jobs(deployment);
          const all = draw(random);
          await jobs.add(all);
          const faults = ['stop', 'stop'];
          faults.splice(random.below(3), 0, 'kill');
          let killed: number | undefined;
          for (const fault of faults) {
            await sleep(500 + random.below(2500));
            const busy = jobs.events('start').at(-1)?.parent;
            const node = NODES.find((each) => deployment.process(each).pid === busy) ?? 1 + random.below(3);
            if (fault === 'kill') killed = deployment.process(node).pid;
            await (fault === 'kill' ? deployment.kill(node) : deployment.stop(node));
            deployment.start(node);
            await deployment.ready(node);
          }
          const givenUp = await jobs.settled();
          // A node that is killed cannot report its attempts, and they may outlive it for a moment.
          const events = eventsIn(jobs.journal).filter(({ parent }) => parent !== killed);
          const violations: string[] = [];
          for (const { name } of all) {
            const own = events.filter(({ job }) => job === name);
            const completed = own.findIndex(({ what }) => what === 'complete');
            const failures = givenUp.get(name)?.attempts ?? 0;
            if (failures !== (name.startsWith('faulty') ? OPTIONS.maxAttempts : 0))
              violations.push(`${name} was given up after ${failures} failures: ${givenUp.get(name)?.error}`);
            if (failures === 0 && jobs.events('complete', name).length === 0)
              violations.push(`${name} was lost`);
            if (completed >= 0 && own.slice(completed).some(({ what }) => what === 'start'))
              violations.push(`${name} started again after it had completed`);
          }
          const most = mostAtOnce(events);
          if (most > OPTIONS.concurrency) violations.push(`${most} attempts ran at once`);
          assert.deepEqual(violations, []);
        });
      });
});
