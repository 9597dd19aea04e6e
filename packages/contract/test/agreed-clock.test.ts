import assert from 'node:assert/strict';
import type { Cluster } from '@coterie/contract';
import { AgreedClock, Alarm } from '@coterie/contract/host';
import { ManualTime } from '@coterie/test-support';

describe('the agreed clock', () => {
  it('follows the monotonic clock while it runs, and never goes back', () => {
    const time = new ManualTime();
    const clock = new AgreedClock(time, () => 9000);
    assert.equal(clock.read(), 9000);
    clock.advanceTo(100);
    time.advance(50);
    clock.advanceTo(120);
    assert.equal(clock.read(), 150);
    clock.advanceTo(200);
    assert.equal(clock.read(), 200);
    clock.stop();
    time.advance(50);
    assert.equal(clock.read(), 9000);
  });

  it('wakes the members one after another, and again until nothing is due', () => {
    const time = new ManualTime();
    const began = time.now();
    const now = (): number => time.now() - began;
    const woken: string[] = [];
    let due = 500;
    const alarms = [1, 2].map((nodeId) => {
      const cluster = { nodeId, view: { members: [1, 2] } } as unknown as Cluster;
      return new Alarm(
        cluster,
        time,
        () => due,
        now,
        () => woken.push(`${nodeId} at ${now()}`),
      );
    });
    for (const alarm of alarms) alarm.update();
    time.advance(1550);
    due = Infinity;
    for (const alarm of alarms) alarm.update();
    time.advance(5000);
    assert.deepEqual(woken, ['1 at 500', '2 at 600', '1 at 1500']);
  });
});
