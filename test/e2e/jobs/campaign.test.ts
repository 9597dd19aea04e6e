import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { ROOT, rotate } from '@coterie/test-support';
import { Deployment, HOSTS, NODES } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';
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
  ['derives', 0, 1500],
  ['locks', 0, 1500],
  ['forgets', 0, 500],
];
/** The kinds of jobs that can never do their work, with the milliseconds that they need. */
const FAULTY: readonly (readonly [Kind, number])[] = [
  ['throws', 0],
  ['crashes', 100],
  ['crashes', 400],
  ['hangs', 300],
  ['derives', 1e6],
  ['locks', 1e6],
  ['forgetsWrongCall', 0],
];

function draw(random: Prng): Job[] {
  const jobs = Array.from({ length: 36 }, (_, at): Job => {
    const [kind, least, most] = HEALTHY[random.below(HEALTHY.length)]!;
    return { name: `${kind} ${at}`, kind, ms: least + random.below(most - least) };
  });
  for (const [at, [kind, ms]] of FAULTY.entries())
    jobs.splice(random.below(jobs.length), 0, { name: `faulty ${at} ${kind}`, kind, ms });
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

/** Returns what contradicts the guarantees, judged by the journal, which is a ledger outside the cluster. */
async function violationsOf(jobs: Jobs, all: readonly Job[], killed: number | undefined): Promise<string[]> {
  const givenUp = await jobs.settled();
  // A node that is killed cannot report its attempts, and they may outlive it for a moment.
  const events = eventsIn(jobs.journal).filter(({ parent }) => parent !== killed);
  const violations: string[] = [];
  for (const { name, kind } of all) {
    const own = events.filter(({ job }) => job === name);
    const completed = own.findIndex(({ what }) => what === 'complete');
    const failures = givenUp.get(name)?.attempts ?? 0;
    if (failures === 0 && jobs.events('complete', name).length === 0) violations.push(`${name} was lost`);
    else if (failures !== (name.startsWith('faulty') ? OPTIONS.maxAttempts : 0))
      violations.push(`${name} was given up after ${failures} failures: ${givenUp.get(name)?.error}`);
    // A job that has a signal, or waits for a call, is repeated if an abort crosses its return.
    const isFinal = kind === 'blocks' || kind === 'ignores';
    if (isFinal && completed >= 0 && own.slice(completed).some(({ what }) => what === 'start'))
      violations.push(`${name} started again after it had completed`);
  }
  const most = mostAtOnce(events);
  return most > OPTIONS.concurrency ? [...violations, `${most} attempts ran at once`] : violations;
}

describe('the job campaign', () => {
  for (const host of rotate(1, HOSTS))
    for (const seed of SEEDS)
      for (const isMixed of [false, true])
        it(`jobs on ${host}s keep their guarantees through ${isMixed ? 'an upgrade, a rollback' : 'restarts'} and a kill, with seed ${seed}`, async function () {
          this.timeout(4 * patience);
          const earlier = isMixed ? { checkout: await releasedProject() } : {};
          await Deployment.of(host, jobsEngine(OPTIONS), { patience, ...earlier }, async (deployment) => {
            const random = new Prng(seed);
            const jobs = new Jobs(deployment);
            const all = draw(random);
            await jobs.add(all);
            const faults = ['stop', 'stop', 'stop'];
            faults.splice(random.below(4), 0, 'kill');
            let killed: number | undefined;
            for (const [at, fault] of faults.entries()) {
              await sleep(500 + random.below(2500));
              const busy = jobs.events('start').at(-1)?.parent;
              const node = NODES.find((each) => deployment.process(each).pid === busy) ?? 1 + random.below(3);
              if (fault === 'kill') killed = deployment.process(node).pid;
              await (fault === 'kill' ? deployment.kill(node) : deployment.stop(node));
              deployment.start(node, isMixed && at !== 2 ? { checkout: ROOT } : {});
              await deployment.ready(node);
            }
            assert.deepEqual(await violationsOf(jobs, all, killed), []);
          });
        });
});
