import assert from 'node:assert/strict';
import { setImmediate, setTimeout } from 'node:timers/promises';
import { Queries, type Query } from '../dist/ring/queries.js';
import { Control, Reader } from '../dist/workers/queries/control.js';

describe('A query on a node', () => {
  /** Returns what the node does for one query, before and after the delivery of a barrier. */
  async function stepsOf(lease: number, more: Partial<Query> = {}): Promise<string[]> {
    const steps: string[] = [];
    const queries = new Queries({
      run: () => void steps.push('run'),
      sendBarrier: () => steps.push('barrier') > 0,
      lease: () => lease,
      refusals: undefined,
    });
    queries.add({ line: '', linearizable: false, watcher: undefined, answer: () => undefined, ...more });
    await setImmediate();
    steps.push('delivery');
    queries.barrierDelivered();
    await setImmediate();
    return steps;
  }

  it('runs at once under a lease', async () => assert.deepEqual(await stepsOf(0.1), ['run', 'delivery']));

  it('waits for a barrier without a lease, and so does a fence', async () => {
    assert.deepEqual(await stepsOf(0), ['barrier', 'delivery', 'run']);
    assert.deepEqual(await stepsOf(0, { mode: 'fence' }), ['barrier', 'delivery', 'run']);
  });

  it('runs at once without a lease if it is stale', async () =>
    assert.deepEqual(await stepsOf(0, { mode: 'stale' }), ['run', 'delivery']));
});

describe('A version that a node has published to its program', () => {
  const version = { root: 1, now: 0, unsafeKeys: '' };

  it('can be read only until the lease ends', async () => {
    const control = new Control();
    control.publish(version, () => 3_600_000);
    assert.equal(control.pin(Reader.inline)?.root, 1);
    control.publish(version, () => 1);
    await setTimeout(5);
    assert.equal(control.pin(Reader.inline), undefined);
  });

  it('gains no time from a pause of the node after it has looked up its lease', () => {
    const control = new Control();
    control.publish(version, () => {
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 60);
      return 50;
    });
    assert.equal(control.pin(Reader.inline), undefined);
  });
});
