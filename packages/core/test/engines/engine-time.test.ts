import assert from 'node:assert/strict';
import type { Cluster, Outbox } from '@coterie/contract';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { EngineTime } from '../../dist/engines/engine-time.js';
import { Guard } from '../../dist/engines/guard.js';

describe('the agreed time of an engine', () => {
  it('comes also where the clock cannot show the rest of the waiting', () => {
    const clock = new ManualTime();
    let starts = 0;
    const timers = {
      timer: (expire: () => void) => {
        const timer = clock.timer(expire);
        const start = timer.start.bind(timer);
        return Object.assign(timer, {
          start: (milliseconds: number) => {
            assert.ok(++starts < 100, 'the timer starts for ever');
            start(milliseconds);
          },
        });
      },
    };
    const guard = new Guard(new RecordedLog(), { value: 0 }, { value: 0 }, () => undefined);
    const said: number[] = [];
    const cluster = { nodeId: 1, view: { members: [1] }, synchronising: false } as unknown as Cluster;
    const outbox = { send: (_: number, __: unknown, { now }: { now: number }) => said.push(now) };
    const time = new EngineTime(cluster, outbox as unknown as Outbox, guard, clock, timers);
    clock.advance(1000.1);
    // 1050.1 - 1000.1 is a little less than 50.
    time.wait(50);
    clock.advance(100);
    assert.ok(said[0]! >= 50, `${said[0]}`);
  });
});
