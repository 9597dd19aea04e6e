import assert from 'node:assert/strict';
import { recordFailure } from '../dist/ring/work/failures.js';
import { operate } from '../dist/ring/work/operator-commands.js';
import { cancelTimer } from '../dist/storage/action-rows.js';
import { addTimer, deleteTimer } from '../dist/storage/timer-queue.js';
import { DROP_ACTION, RETRY_ACTION, decodeAnswer } from '../dist/wire/index.js';
import { readValue } from '../dist/wire/values.js';
import { JobQueue } from './job-queue.js';

const LATER = 5000;

describe('an operator', () => {
  let q: JobQueue;
  beforeEach(() => void (q = new JobQueue()));

  /** Returns the result of the command, or the message of its failure. No node has code for the name `gone`. */
  function ask(command: string, which: unknown): unknown {
    const line = q.commit((batch) => operate(batch as never, command, which, (name) => name === 'gone'));
    if (line === undefined) return undefined;
    const answer = decodeAnswer(line);
    return answer.kind === 'failure' ? answer.failure.message : readValue(answer.value);
  }
  const retry = (which: unknown): unknown => ask(RETRY_ACTION, which);
  const drop = (which: unknown): unknown => ask(DROP_ACTION, which);
  const command = (name: string, line = 'call'): number =>
    q.commit(({ writes, now }) => addTimer(writes, now + LATER, name, line));

  function failed(timer = q.add()): number {
    q.commit((batch) => recordFailure(batch, { timer, number: 1, node: 1, error: 'no', terminal: true }));
    return timer;
  }

  it('can retry a failed job at once and on any node, but no other job', () => {
    const timers = [failed(), q.add(LATER), 3];
    assert.deepEqual(timers.map(retry), [true, false, false]);
    assert.deepEqual([q.one.wakesIn(), q.failure(1)?.attempts, q.dueIn(2)], [0, 1, LATER]);
  });

  it('does not disturb a running attempt by a retry', () => {
    q.start();
    retry(failed());
    q.one.take();
    assert.equal(retry(2), true);
    q.one.step();
    assert.deepEqual([q.dueIn(2), q.one.pool.aborts], [40_000, []]);
    assert.deepEqual([retry(failed()), q.dueIn(3)], [true, 0]);
  });

  it('can drop any job by its number, and a command only if it has failed or no node has its code', () => {
    const timers = [q.add(LATER), failed(), failed(command('known')), command('gone'), command('known'), 6];
    assert.deepEqual(timers.map(drop), [true, true, true, true, false, false]);
    assert.deepEqual(
      timers.filter((timer) => q.dueIn(timer) !== undefined || q.failure(timer) !== undefined),
      [5],
    );
  });

  it('aborts the running attempt of a dropped job, even if a command has cancelled the job before', () => {
    for (let count = 0; count < 3; count++) q.start();
    q.commit(({ writes }) => cancelTimer(writes, 2));
    assert.deepEqual([1, 2].map(drop), [true, true]);
    q.one.step();
    assert.deepEqual(q.one.pool.aborts, ['1: its job was cancelled', '2: its job was cancelled']);
  });

  it('can drop, but not retry, a failure whose timer an earlier release has cancelled', () => {
    failed();
    q.commit(({ writes }) => deleteTimer(writes, 1));
    assert.deepEqual([retry(1), retry({}), drop(1)], [false, { count: 0, next: undefined }, true]);
    assert.equal(q.failure(1), undefined);
  });

  it('selects failed work by its exact name, or all of it', () => {
    for (const name of ['work', 'worker', 'work']) failed(q.add(0, name));
    q.add(LATER);
    assert.deepEqual(retry({ name: 'work', pending: true }), { count: 2, next: undefined });
    assert.deepEqual([q.dueIn(1), q.dueIn(2)! > LATER, q.dueIn(3)], [0, true, 0]);
    assert.deepEqual(drop({ name: 'work' }), { count: 2, next: undefined });
    assert.deepEqual(drop({ pending: true }), { count: 1, next: undefined });
    assert.equal(q.dueIn(4), LATER);
  });

  it('drops waiting and running jobs by name only with "pending", or if no node has their code', () => {
    q.start();
    for (const name of ['work', 'worker', 'gone']) q.add(LATER, name);
    const selections = [{ name: 'work' }, { name: 'work', pending: true }, { name: 'gone' }];
    assert.deepEqual(
      selections.map(drop),
      [0, 2, 1].map((count) => ({ count, next: undefined })),
    );
    q.one.step();
    assert.deepEqual([q.one.pool.aborts, q.dueIn(3)], [['1: its job was cancelled'], LATER]);
  });

  it('learns that a name is unknown if neither code nor a job has it', () => {
    command('gone');
    assert.deepEqual(drop({ name: 'gone', pending: true }), { count: 1, next: undefined });
    assert.equal(drop({ name: 'gone', pending: true }), 'the engine has no action or command named gone');
    for (const selection of [{ name: 'gone' }, { name: 'work', pending: true }])
      assert.deepEqual(drop(selection), { count: 0, next: undefined });
  });

  it('handles at most 200 jobs in one call, and can continue with the rest', () => {
    for (let count = 0; count < 201; count++) failed();
    assert.deepEqual(retry({ name: 'other' }), { count: 0, next: 201 });
    assert.deepEqual(retry({ from: 201 }), { count: 1, next: undefined });
    assert.deepEqual(drop({ name: 'work', pending: true }), { count: 200, next: 0 });
    assert.deepEqual(drop({ name: 'work', pending: true }), { count: 1, next: undefined });
  });

  it('retries fewer jobs in one call if their arguments are large', () => {
    for (let count = 0; count < 3; count++) failed(command('known', 'x'.repeat(10_000)));
    assert.deepEqual(retry({}), { count: 2, next: 3 });
  });

  it('receives an error for anything but a number or a selection, and nothing is dropped', () => {
    failed();
    for (const which of [
      null,
      undefined,
      '1',
      true,
      1.5,
      { name: 1 },
      { pending: 1 },
      { from: 0.5 },
      { nam: 'a' },
    ])
      assert.equal(drop(which), '$drop takes the number of a timer, or a selection');
    assert.equal(ask(`${DROP_ACTION}s`, 1), undefined);
    assert.notEqual(q.failure(1), undefined);
  });
});
