import assert from 'node:assert/strict';
import type { Timer, Timers } from '@coterie/contract';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { Guard } from '../../dist/engines/guard.js';
import { EngineTimers } from '../../dist/engines/engine-timers.js';

describe('timers of an engine', () => {
  it('run out, again and again, and what they throw is counted', () => {
    const time = new ManualTime();
    const failures = { value: 0 };
    const timers = new EngineTimers(
      time,
      new Guard(new RecordedLog(), failures, { value: 0 }, () => undefined),
    );
    let runs = 0;
    const timer = timers.timer(() => {
      runs++;
      throw new Error('planted');
    });
    for (const expected of [1, 2]) {
      timer.start(10);
      assert.ok(timer.running);
      time.advance(10);
      assert.ok(!timer.running);
      assert.deepEqual([runs, failures.value], [expected, expected]);
    }
  });

  it('count what an asynchronous function throws, too', async () => {
    const time = new ManualTime();
    const failures = { value: 0 };
    const guard = new Guard(new RecordedLog(), failures, { value: 0 }, () => undefined);
    const late = (() => Promise.reject(new Error('planted'))) as () => void;
    new EngineTimers(time, guard).timer(late).start(10);
    time.advance(10);
    await new Promise((resolve) => setImmediate(resolve));
    assert.equal(failures.value, 1);
  });

  it('end with the engine', () => {
    const time = new ManualTime();
    const timers = new EngineTimers(
      time,
      new Guard(new RecordedLog(), { value: 0 }, { value: 0 }, () => undefined),
    );
    const timer = timers.timer(() => assert.fail('ran out'));
    timer.start(10);
    timers.end();
    assert.ok(!timer.running);
    time.advance(10);
  });

  it('are not held on to when they do not run any more', () => {
    const stopped: number[] = [];
    let expire: () => void = () => undefined;
    let made = 0;
    const source: Timers = {
      timer(expired): Timer {
        const number = ++made;
        expire = expired;
        return { start: () => undefined, stop: () => void stopped.push(number), running: false };
      },
    };
    const timers = new EngineTimers(
      source,
      new Guard(new RecordedLog(), { value: 0 }, { value: 0 }, () => undefined),
    );
    timers.timer(() => undefined);
    timers.timer(() => undefined).start(1);
    const ran = timers.timer(() => undefined);
    ran.start(1);
    expire();
    const halted = timers.timer(() => undefined);
    halted.start(1);
    halted.stop();
    stopped.length = 0;
    timers.end();
    assert.deepEqual(stopped, [2]);
  });
});
