import assert from 'node:assert/strict';
import { setImmediate as turn } from 'node:timers/promises';
import { CallWindow } from '../dist/call-window.js';

const MIB = 2 ** 20;
const OUTAGE = new Error('no quorum');

describe('The calls of a batch', () => {
  let window: CallWindow;
  /** The numbers of the calls that have been made, and the functions that end them. */
  let started: Map<number, (error?: Error) => void>;
  let outcomes: unknown[];

  beforeEach(() => {
    window = new CallWindow((error) => error === OUTAGE);
    started = new Map();
    outcomes = [];
  });

  function run(...sizes: (number | undefined)[]): void {
    for (const chars of sizes) {
      const at = outcomes.push('open') - 1;
      const call = (): Promise<string> =>
        new Promise((resolve, reject) =>
          started.set(at, (error) => (error ? reject(error) : resolve('done'))),
        );
      void window
        .run(call, chars)
        .catch((error: unknown) => error)
        .then((outcome) => (outcomes[at] = outcome));
    }
  }

  async function end(at: number, error?: Error): Promise<void> {
    started.get(at)!(error);
    await turn();
  }

  it('start until 4 MiB or 2048 calls are in flight, however large the last one is', async () => {
    run(4 * MIB - 1, 8 * MIB, 1);
    assert.equal(started.size, 2);
    for (const at of [0, 1, 2]) await end(at);
    run(...Array<undefined>(2049).fill(undefined));
    assert.equal(started.size, 3 + 2048);
  });

  it('wait in their order until half of the window is free, and then fill it', async () => {
    run(MIB, MIB, 2 * MIB, MIB, MIB);
    await end(0);
    run(1);
    assert.deepEqual([...started.keys()], [0, 1, 2]);
    await end(1);
    assert.deepEqual([...started.keys()], [0, 1, 2, 3, 4]);
    const first = started.get(3);
    for (const at of [2, 3, 4, 5]) await end(at);
    assert.equal(started.get(3), first, 'no call is made twice');
    assert.deepEqual(outcomes, Array(6).fill('done'));
  });

  it('fail without being made after an outage, but not after another error', async () => {
    const refused = new Error('refused');
    run(4 * MIB, 4 * MIB, 1, 1);
    await end(0, refused);
    assert.deepEqual(outcomes, [refused, 'open', 'open', 'open']);
    await end(1, OUTAGE);
    assert.deepEqual([outcomes, started.size], [[refused, OUTAGE, OUTAGE, OUTAGE], 2]);
  });
});
