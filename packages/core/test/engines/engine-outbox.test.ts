import assert from 'node:assert/strict';
import { empty, type Cluster } from '@coterie/contract';
import { EngineOutbox } from '../../dist/engines/engine-outbox.js';
import type { Participation } from '../../dist/engines/participation.js';

function synchronisingRing() {
  const sent: number[] = [];
  const ring = {
    synchronising: true,
    full: false,
    multicast: (fn: number) => !ring.full && sent.push(fn) > 0,
  };
  const filled = new Set<EngineOutbox>();
  const outbox = new EngineOutbox(ring as unknown as Cluster, {} as Participation, filled);
  const token = () => filled.forEach((each) => each.flush());
  return { ring, sent, outbox, token };
}

describe('the outbox of an engine', () => {
  it('sends during synchronisation only what is meant for it, in order', () => {
    const { ring, sent, outbox, token } = synchronisingRing();
    outbox.send(1, empty, undefined);
    ring.full = true;
    outbox.duringSync.send(2, empty, undefined);
    assert.equal(outbox.duringSync.flush(), false);
    ring.full = false;
    outbox.duringSync.send(3, empty, undefined);
    token();
    assert.deepEqual(sent, [2, 3]);
    assert.deepEqual([outbox.flush(), outbox.duringSync.flush()], [false, true]);
    ring.synchronising = false;
    token();
    assert.deepEqual(sent, [2, 3, 1]);
  });

  it('drops both kinds of messages when the instance ends', () => {
    const { ring, sent, outbox, token } = synchronisingRing();
    ring.full = true;
    outbox.send(1, empty, undefined);
    outbox.duringSync.send(2, empty, undefined);
    outbox.end();
    ring.full = ring.synchronising = false;
    token();
    assert.deepEqual(sent, []);
  });
});
