import assert from 'node:assert/strict';
import { ROOT } from '@coterie/test-support';
import { LOSS_CODES } from './oracle.js';
import type { Plan } from './plan.js';
import { Platform } from './platform.js';
import { releaseIn } from './release.js';
import type { Replica } from './replica.js';

const current = await releaseIn(process.env['SCENARIO_PROJECT'] ?? ROOT);
const USUAL: Plan = {
  ...{ seed: 1, size: 3, spares: 0, setup: 'discover', order: 'start first', ending: 'SIGTERM' },
  ...{ addsEngine: true, fromEarlierRelease: false, faults: [] },
};
const LOSS = /the only copy/;

/** Returns the story, after checking the invariants. */
async function play(plan: Partial<Plan>, script: (platform: Platform) => Promise<unknown>): Promise<string> {
  const platform = new Platform({ ...USUAL, ...plan }, { current, earlier: current });
  await platform.time.run(script(platform));
  platform.oracle.finish();
  const story = platform.story.join('\n');
  assert.deepEqual([...platform.oracle.violations], [], story);
  return story;
}

/** Starts three old replicas and a new one, which founds its engine as a spare. */
async function withCanary(platform: Platform) {
  const old = [1, 2, 3].map(() => platform.start(platform.old));
  await platform.ready(old);
  const canary = platform.start(platform.next);
  await platform.ready([canary]);
  return { old: old.toSorted((a, b) => a.replica.node!.id - b.replica.node!.id), canary };
}

describe('A deploy that adds an engine', function () {
  this.timeout(300_000);

  const plans: Record<string, Partial<Plan>> = {
    'start first': {},
    'stop first': { order: 'stop first' },
    'start first, with a spare': { spares: 1 },
    'blue-green': { order: 'blue-green' },
    'blue-green, and the old voters are killed': { order: 'blue-green', ending: 'vanish' },
    'blue-green with one voter': { order: 'blue-green', size: 1 },
    'blue-green with one voter and a spare': { order: 'blue-green', size: 1, spares: 1 },
    'after an aborted attempt': { abort: { canaries: 3, ending: 'SIGTERM' } },
    'after a canary has vanished': { abort: { canaries: 1, ending: 'vanish' }, order: 'stop first' },
    'after an aborted attempt with two non-voters in `members`': {
      ...{ setup: 'folders', order: 'stop first' },
      abort: { canaries: 2, ending: 'SIGTERM' },
    },
  };
  for (const [title, plan] of Object.entries(plans))
    it(`ends: ${title}`, async () => {
      const story = await play(plan, (platform) => platform.deploy());
      assert.equal(LOSS.test(story), plan.abort !== undefined && plan.setup === undefined, story);
      if (plan.abort === undefined) assert.doesNotMatch(story, LOSS_CODES);
    });

  it('goes on with the vote of the spare that has moved up, while another voter is missing', () =>
    play({}, async (platform) => {
      const { old, canary } = await withCanary(platform);
      await platform.end(old.slice(2), 'SIGTERM');
      await platform.end(old.slice(1, 2), 'vanish');
      await platform.time.until(() => canary.replica.node?.id === 3, 20_000);
      await platform.ready([canary]);
      assert.deepEqual(canary.replica.node?.quorate, [1, 3]);
    }));

  for (const [what, cutOffMs, isGivenUp] of [
    ['waits for a canary that is cut off for a moment, and keeps its writes', 3000, false],
    ['gives up a canary that is cut off for long, and keeps the later writes when it returns', 15_000, true],
  ] as const)
    for (const asSpare of [true, false])
      it(`${what}: the next replica is a ${asSpare ? 'spare' : 'voter'}`, async () => {
        const story = await play({}, async (platform) => {
          const { old, canary } = await withCanary(platform);
          platform.cutOff(canary.replica, cutOffMs);
          if (!asSpare) await platform.end(old.slice(2), 'SIGTERM');
          const next = platform.start(platform.next);
          await platform.ready([next]);
          assert.equal(canary.replica.isCutOff, isGivenUp);
          await platform.ready([next, canary]);
        });
        assert.equal(LOSS.test(story), isGivenUp, story);
      });

  it('does not let a canary that was given up go on while the replica with the later writes is cut off', () =>
    play({}, async (platform) => {
      const { canary } = await withCanary(platform);
      platform.cutOff(canary.replica, 15_000);
      const next = platform.start(platform.next);
      await platform.ready([next]);
      await platform.time.until(() => !canary.replica.isCutOff, 20_000);
      platform.cutOff(next.replica, 4000);
      await platform.time.wait(4000);
      await platform.ready([next, canary]);
    }));

  it('keeps the later writes when a canary whose clock is ahead returns', () =>
    play({}, async (platform) => {
      await platform.ready([1, 2, 3].map(() => platform.start(platform.old)));
      const canary = platform.start(platform.next);
      canary.replica.clockErrorMs = 3_600_000;
      await platform.ready([canary]);
      platform.cutOff(canary.replica, 15_000);
      const next = platform.start(platform.next);
      await platform.ready([next]);
      await platform.ready([next, canary]);
    }));

  /** Cuts the first of two canaries off until the other one has gone on without it, and it is about to return. */
  async function withOutdatedCanary(platform: Platform, isVoter = false) {
    const { old, canary } = await withCanary(platform);
    if (isVoter) {
      await platform.end(old.slice(2), 'SIGTERM');
      await platform.time.until(() => canary.replica.node?.id === 3, 20_000);
    }
    const other = platform.start(platform.next);
    await platform.ready([canary, other]);
    platform.cutOff(canary.replica, 15_000);
    await platform.time.wait(14_000);
    return { old, canary, other };
  }

  async function assertWaits(platform: Platform, { replica }: { replica: Replica }): Promise<void> {
    await platform.time.wait(18_000);
    assert.match(String(replica.node?.key('waiting')), /may have later writes/, platform.story.join('\n'));
  }

  it('lets a canary that returns go on at once if the other one is present', async () => {
    const story = await play({}, async (platform) => {
      const { canary, other } = await withOutdatedCanary(platform);
      await platform.ready([canary, other]);
    });
    assert.doesNotMatch(story, /may have (had )?later writes/);
  });

  for (const isVoter of [false, true])
    it(`keeps the later writes when a ${isVoter ? 'voting' : 'spare'} canary returns while the other one is cut off`, async () => {
      const story = await play({}, async (platform) => {
        const { canary, other } = await withOutdatedCanary(platform, isVoter);
        platform.cutOff(other.replica, 20_000);
        await assertWaits(platform, canary);
        await platform.ready([canary, other]);
        assert.equal(platform.oracle.counts.lost, 0);
      });
      assert.doesNotMatch(story, /may have had later writes: it goes on/);
    });

  for (const order of ['stop first', 'start first'])
    for (const ending of ['SIGTERM', 'vanish'] as const)
      it(`ends when a canary that waits for a vanished one is replaced: ${order}, ${ending}`, () =>
        play({}, async (platform) => {
          const { old, canary, other } = await withOutdatedCanary(platform);
          await platform.end([other], 'vanish');
          await assertWaits(platform, canary);
          const early = order === 'start first' ? platform.start(platform.next) : undefined;
          if (early !== undefined) await assertWaits(platform, early);
          await platform.end([canary], ending);
          await platform.ready([early ?? platform.start(platform.next)]);
          for (const slot of old) {
            await platform.ready([platform.start(platform.next)]);
            await platform.end([slot], 'SIGTERM');
          }
        }));

  /** Replaces nodes 3 and 2 with new replicas, which become the only voters of the new engine. */
  async function halfFinished(platform: Platform) {
    const { old, canary } = await withCanary(platform);
    await platform.end(old.slice(2), 'SIGTERM');
    await platform.time.until(() => canary.replica.node?.id === 3, 20_000);
    const second = platform.start(platform.next);
    await platform.ready([canary, second]);
    await platform.end(old.slice(1, 2), 'SIGTERM');
    await platform.time.until(() => second.replica.node?.id === 2, 20_000);
    await platform.ready([canary, second]);
    return { canary, second };
  }

  it('can be rolled back when it is half finished', () =>
    play({}, async (platform) => {
      for (const slot of Object.values(await halfFinished(platform))) {
        await platform.end([slot], 'SIGTERM');
        await platform.ready([platform.start(platform.old)]);
      }
    }));

  for (const ending of ['SIGKILL', 'vanish'] as const)
    it(`goes on when an old replica takes the id of one of the engine's two voters: ${ending}`, async () => {
      const story = await play({}, async (platform) => {
        const { canary, second } = await halfFinished(platform);
        await platform.end([canary], ending);
        const heir = platform.start(platform.old);
        await platform.time.until(() => heir.replica.node?.id === 3 && heir.replica.isReady, 30_000);
        await platform.ready([second, platform.start(platform.next)]);
      });
      assert.doesNotMatch(story, LOSS_CODES);
    });

  it('keeps the writes when a voter returns whose id an old replica has taken', () =>
    play({}, async (platform) => {
      const { canary, second } = await halfFinished(platform);
      platform.cutOff(canary.replica, 20_000);
      const heir = platform.start(platform.old);
      await platform.time.until(() => heir.replica.node?.id === 3 && heir.replica.isReady, 18_000);
      await platform.ready([second]);
      assert.equal(canary.replica.isCutOff, true);
      await platform.ready([second, canary]);
    }));

  it('keeps the later writes when the first voter with the engine returns, whose id another replica has taken', () =>
    play({}, async (platform) => {
      const { old, canary } = await withCanary(platform);
      await platform.end(old.slice(2), 'SIGTERM');
      await platform.time.until(() => canary.replica.node?.id === 3, 20_000);
      await platform.ready([canary]);
      platform.cutOff(canary.replica, 15_000);
      const next = platform.start(platform.next);
      await platform.time.wait(15_000);
      assert.equal(next.replica.node?.id, 3);
      await platform.ready([next, canary]);
    }));
});
