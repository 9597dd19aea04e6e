import assert from 'node:assert/strict';
import { Mutator, texts } from '@coterie/test-support/hostile-input/mutate';
import type { Prng } from '@coterie/testkit';
import { campaign, replay } from './campaign.js';
import { corpus } from './corpus.js';
import { cpuMs, maxInputMs } from './cpu-time.js';
import { decoder } from './target.js';
import { targets } from './targets/index.js';

/** The share of a full campaign that each target gets here. The inputs are the same each time. */
const SHARE = 0.002;

describe('hostile input', () => {
  for (const target of targets) {
    const count = Math.ceil(target.inputs * SHARE);
    it(`causes no failure: ${count} ${target.about}`, async () => {
      const { inputs, find, outcomes } = await campaign(target, { count, seed: 1, isRough: true });
      assert.ifError(find?.error);
      assert.equal(inputs, count);
      for (const outcome of target.expected ?? []) assert.ok(outcomes.has(outcome), `never: ${outcome}`);
    }).timeout(60_000);

    const regressions = corpus(target.name);
    if (regressions.length === 0) continue;
    it(`causes no failure any more: ${regressions.length} ${target.about}`, async () => {
      for (const { inputs } of regressions) await replay(target, inputs);
    }).timeout(60_000);
  }
});

describe('a campaign', () => {
  const mutator = new Mutator(64);
  const seeds = texts('a sound input');
  const about = { name: 'planted', about: 'inputs', inputs: 100 };
  const generate = decoder({
    ...about,
    generate: (random) => mutator.next(random, { seeds }),
    decode: check,
  });

  function check(input: Uint8Array): string {
    if (input.length > 3 && input[0] === 0x61 && input[1] !== 0x20) throw new Error('planted');
    return input.length > 3 ? 'long' : 'short';
  }

  it('finds a planted bug, and the shortest input that shows it', async () => {
    const { find, inputs } = await campaign(generate, { count: 100_000, seed: 1 });
    assert.equal(find?.error.message, 'planted');
    assert.ok(inputs <= 100_000);
    assert.deepEqual(
      find.inputs.map((input) => [...input]),
      [[0x61, 0, 0, 0]],
    );
  });

  it('gives the same inputs for the same seed, and different ones for another', async () => {
    const run = async (seed: number) => {
      const seen: string[] = [];
      // `decode` cannot count the inputs, because the campaign repeats slow ones.
      const generate = (random: Prng) => {
        const input = mutator.next(random, { seeds });
        seen.push(Buffer.from(input).toString('hex'));
        return input;
      };
      await campaign(decoder({ ...about, generate, decode: () => '' }), { count: 50, seed });
      return seen.join();
    };
    assert.equal(await run(7), await run(7));
    assert.notEqual(await run(7), await run(8));
  });

  it('reports rejected promises that the target did not await', async () => {
    const target = { ...about, length: 10, stateless: false };
    const play = () => void Promise.reject(new Error('lost'));
    const { find } = await campaign({ ...target, play }, { count: 10, seed: 1 });
    assert.equal(find?.error.message, 'lost');
  });

  it('does not blame an input for the time in which its process gets no CPU', async () => {
    const never = new Int32Array(new SharedArrayBuffer(4));
    const decode = () => Atomics.wait(never, 0, 0, 2 * maxInputMs());
    const starved = decoder({ ...about, generate: (random) => mutator.next(random, { seeds }), decode });
    assert.ifError((await campaign(starved, { count: 2, seed: 1 })).find?.error);
  });

  it('reports an input that takes too long', async () => {
    const decode = (input: Uint8Array) => {
      const end = cpuMs() + (input[0] === 0x61 ? 1.6 * maxInputMs() : 0);
      while (cpuMs() < end);
      return '';
    };
    const slow = decoder({ ...about, generate: (random) => mutator.next(random, { seeds }), decode });
    const { find } = await campaign(slow, { count: 20, seed: 1, isRough: true });
    assert.match(find?.error.message ?? '', /^an input took \d/);
  });
});
