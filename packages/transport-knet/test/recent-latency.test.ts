import assert from 'node:assert/strict';
import { RecentLatency } from '../dist/recent-latency.js';
import { FakeRing } from './fake-ring.js';
import type { KnetNode } from './knet-node.js';

describe('the recent latency of a path', () => {
  it('follows a delay within seconds, unlike the mean', async () => {
    const ring = await new FakeRing().settle();
    const [a] = ring.nodes as [KnetNode];
    ring.time.run(120_000);
    ring.network.delay = 50;
    ring.time.run(12_000);
    const { latency = NaN, minLatency = NaN } = a.peer(2);
    assert.ok(latency < 20 && Math.round(minLatency) === 100, `mean ${latency}, least ${minLatency}`);
    ring.network.delay = 0.5;
    ring.time.run(2000);
    assert.equal(Math.round(a.peer(2).minLatency ?? NaN), 1);
  });

  it('is unknown at first, and is not raised by the late answers after a pause', () => {
    const recent = new RecentLatency();
    for (let at = 0; at < 8000; at += 1000) recent.add(at, 1);
    assert.equal(recent.least, undefined);
    for (let took = 1800; took > 0; took -= 200) recent.add(10_000, took);
    assert.equal(recent.least, 1);
  });
});
