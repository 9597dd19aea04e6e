import { strict as assert } from 'node:assert';
import { CsError } from '@coterie/sdk';
import { DELIVER_RING, Fragment, Guarantee, TELL_STABLE } from '../dist/client-messages.js';
import type { FakeClient } from './fake-client.js';
import { SimulatedRing } from './simulated-ring.js';

describe('safe delivery', () => {
  let ring: SimulatedRing;
  /** The members of the group g. Each one runs on the node with its number, and has that number as its pid. */
  let one: FakeClient, two: FakeClient, three: FakeClient;

  /** Sends a message from node 2. */
  function send(text: string, guarantee: number = Guarantee.SAFE): void {
    ring.node(2).mcast(two, text, guarantee);
    ring.settle();
  }

  /** Tells node 1 that the oldest of its unsettled messages has reached all nodes. */
  const confirm = () => ring.node(1).unsettled.shift()!(true);

  beforeEach(() => {
    ring = new SimulatedRing(1, 2, 3);
    one = ring.member(1, 'g', 1, TELL_STABLE);
    two = ring.member(2, 'g', 2, TELL_STABLE);
    three = ring.member(3, 'g', 3, TELL_STABLE);
    one.take();
  });

  it('holds a message and the messages after it until every node has received it', () => {
    send('before', Guarantee.AGREED);
    send('first');
    send('between', Guarantee.AGREED);
    send('second');
    assert.deepEqual(one.take(), ['before']);
    confirm();
    assert.deepEqual(one.take(), ['stable', 'first', 'between']);
    confirm();
    assert.deepEqual(one.take(), ['stable', 'second']);
    send('after', Guarantee.AGREED);
    assert.deepEqual(one.take(), ['after']);
  });

  it('does not delay other groups, even if their names begin alike', () => {
    const other = ring.member(1, 'g2', 7);
    other.take();
    send('held');
    ring.node(1).mcast(other, 'free');
    ring.settle();
    assert.deepEqual([one.take(), other.take()], [[], ['free']]);
  });

  it('reports stability only to clients that have asked for it', () => {
    const plain = ring.member(1, 'g', 7);
    plain.take();
    send('safe');
    confirm();
    assert.deepEqual(plain.take(), ['safe']);
  });

  it('holds each fragment of a long message', () => {
    ring.node(2).fragment(two, Fragment.FIRST, 4, 'ab', Guarantee.SAFE);
    ring.node(2).fragment(two, Fragment.LAST, 4, 'cd', Guarantee.SAFE);
    ring.settle();
    assert.deepEqual(one.take(), []);
    confirm();
    assert.deepEqual(one.take(), ['stable', 'fragment ab']);
  });

  it('keeps joins and leaves in their place, so a process receives only the messages of its membership', () => {
    send('early');
    const late = ring.member(1, 'g', 7, DELIVER_RING);
    ring.node(1).leave(one, 'g', 1);
    ring.settle();
    send('late', Guarantee.AGREED);
    assert.deepEqual([one.take(), late.take()], [[], []]);
    confirm();
    const [joined, left] = ['[1.1 1.7 2.2 3.3] +1.7 JOIN', '[1.7 2.2 3.3] -1.1 LEAVE'];
    assert.deepEqual(one.take(), ['stable', 'early', joined, left]);
    assert.deepEqual(late.take(), [joined, 'ring 1 2 3', left, 'late']);
  });

  it('reports the departed nodes before a message that they may not have received', () => {
    send('certain');
    send('uncertain');
    send('agreed', Guarantee.AGREED);
    confirm();
    ring.change([1, 2], [3]);
    const down = '[1.1 2.2] -3.3 NODE_DOWN';
    assert.deepEqual(one.take(), ['stable', 'certain', down, 'unstable', 'uncertain', 'agreed', 'ring 1 2']);
    send('next', Guarantee.AGREED);
    assert.deepEqual(one.take(), ['next']);
  });

  it('releases a message without a configuration event if the new ring has the same members', () => {
    send('uncertain');
    ring.change([1, 2, 3]);
    assert.deepEqual(one.take(), ['unstable', 'uncertain', 'ring 1 2 3']);
  });

  it('leaves the processes of departed nodes out of the held joins and leaves', () => {
    send('uncertain');
    ring.member(3, 'g', 8);
    ring.node(3).leave(three, 'g', 3);
    ring.settle();
    const passing = ring.member(2, 'g', 9);
    ring.node(2).leave(passing, 'g', 9);
    ring.settle();
    ring.change([1, 2], [3]);
    assert.deepEqual(one.take(), [
      '[1.1 2.2] -3.3 NODE_DOWN',
      'unstable',
      'uncertain',
      '[1.1 2.2 2.9] +2.9 JOIN',
      '[1.1 2.2] -2.9 LEAVE',
      'ring 1 2',
    ]);
  });

  it('reports the departure of a process whose join was released before the ring changed', () => {
    send('certain');
    ring.member(3, 'g', 8);
    send('uncertain');
    confirm();
    one.take();
    ring.change([1, 2], [3]);
    assert.equal(one.take()[0], '[1.1 2.2] -3.3 NODE_DOWN -3.8 NODE_DOWN');
  });

  it('interrupts a long message if the ring changes while events are held', () => {
    send('uncertain');
    assert.equal(ring.node(1).fragment(one, Fragment.FIRST, 4, 'ab'), CsError.OK);
    ring.settle();
    ring.change([1, 2], [3]);
    assert.equal(ring.node(1).fragment(one, Fragment.LAST, 4, 'cd'), CsError.INTERRUPT);
  });
});
