import assert from 'node:assert/strict';
import type { KnetLinkSettings } from '@coterie/sdk';
import { Pings } from '../dist/pings.js';
import { linkSettings } from './knet-node.js';

const INTERVAL = 2000;
const TIMEOUT = 800;
/** The time after which an answer is late. */
const GRACE = TIMEOUT / 8;
const [ALONE, WITH_OTHERS] = [true, false];

const newLink = (more?: Partial<KnetLinkSettings>): Pings =>
  new Pings(linkSettings(0, 5405, { pingInterval: INTERVAL, pingTimeout: TIMEOUT, ...more }));

/** Sends pings at this time, and lets each be answered after `took` milliseconds. */
function answered(pings: Pings, count: number, at = 0, took = 0): Pings {
  while (count-- > 0) {
    pings.sent(at);
    pings.pongReceived(at + took, at);
  }
  return pings;
}

const upLink = (more?: Partial<KnetLinkSettings>): Pings => answered(newLink(more), 3);

/** Sends a ping at 0 that is not answered, and judges the link at this time. */
function silent(pings: Pings, time: number, alone = WITH_OTHERS): Pings {
  pings.sent(0);
  pings.judge(time, alone);
  return pings;
}

const lostLink = (): Pings => silent(upLink(), TIMEOUT + 1);

describe('a pong', () => {
  it('is evidence only if its ping left within the timeout, and not in the future', () => {
    const counts = (took: number): boolean => newLink().pongReceived(5000, 5000 - took);
    assert.deepEqual([-1, 0, TIMEOUT, TIMEOUT + 1, NaN].map(counts), [false, true, true, false, false]);
  });

  it('brings no link up and changes no latency if it is stale, but is counted as an answer', () => {
    const pings = answered(newLink(), 10, 0, TIMEOUT + 1);
    pings.dataReceived();
    assert.deepEqual([pings.up, pings.lastPong, pings.latency.samples], [false, undefined, 0]);
    assert.deepEqual(pings.counts, { sent: 10, answered: 10, received: 0 });
  });

  it('does not answer later pings, even if it is repeated', () => {
    const pings = upLink();
    for (const time of [10, 20, 30]) pings.sent(time);
    const waitsAfter = (sentAt: number): number | undefined => {
      pings.pongReceived(40, sentAt);
      return pings.waitingSince;
    };
    assert.deepEqual([0, 10, 10, 30, 10].map(waitsAfter), [10, 30, 30, undefined, undefined]);
    assert.equal(pings.answered, 30);
  });
});

describe('a link that is down', () => {
  it('comes up after more pongs than knet_pong_count, or after one pong and data', () => {
    assert.deepEqual(
      [2, 3].map((count) => answered(newLink(), count).up),
      [false, true],
    );
    for (const count of [0, 1, 4]) {
      const pings = answered(newLink(), count);
      pings.dataReceived();
      assert.deepEqual([pings.up, pings.ups], count > 0 ? [true, 1] : [false, 0]);
    }
  });

  it('counts its pongs afresh after a timeout', () => {
    const comesUpAfter = (silence: number): boolean =>
      answered(silent(answered(newLink(), 2), silence), 1).up;
    assert.deepEqual([TIMEOUT, TIMEOUT + 1].map(comesUpAfter), [true, false]);
  });

  it('is pinged each second if the member has no other link, and faster once it answers', () => {
    const dues = (pings: Pings): number[] => [pings.due(ALONE), pings.due(WITH_OTHERS)];
    assert.deepEqual(dues(newLink()), [-Infinity, -Infinity]);
    assert.deepEqual(dues(silent(newLink(), 0)), [1000, INTERVAL]);
    assert.deepEqual(dues(answered(newLink(), 1)), [50, 50]);
    assert.deepEqual(dues(answered(lostLink(), 1)), [50, INTERVAL]);
  });

  it('is pinged at once when the member pings, but not within 50 ms, and not if it could flap', () => {
    const hurries = (pings: Pings, time: number, alone = ALONE): boolean => {
      pings.sent(100);
      pings.pingReceived(100 + time, alone);
      assert.equal(pings.counts.received, 1);
      return pings.due(alone) === -Infinity;
    };
    assert.deepEqual(
      [hurries(newLink(), 49), hurries(newLink(), 50), hurries(upLink(), 50)],
      [false, true, false],
    );
    assert.deepEqual([hurries(lostLink(), 50), hurries(lostLink(), 50, WITH_OTHERS)], [true, false]);
  });
});

describe('a link that is up', () => {
  it('goes down after the timeout, or after twice that time if it is the only one', () => {
    const downs = (time: number, alone: boolean): unknown => {
      const pings = silent(upLink(), time, alone);
      pings.judge(time, alone);
      assert.equal(pings.up, pings.downs === 0);
      return pings.downs;
    };
    assert.deepEqual([downs(TIMEOUT, WITH_OTHERS), downs(TIMEOUT + 1, WITH_OTHERS)], [0, 1]);
    assert.deepEqual([downs(2 * TIMEOUT, ALONE), downs(2 * TIMEOUT + 1, ALONE)], [0, 1]);
  });

  it('is doubtful while an answer is late, and is then pinged more often', () => {
    const stateOf = (pings: Pings): unknown => [pings.doubtful, pings.judgement, pings.due(ALONE)];
    const sole = { solePingInterval: 3000 };
    assert.deepEqual(stateOf(upLink(sole)), [false, Infinity, 3000]);
    assert.deepEqual(stateOf(silent(upLink(sole), GRACE - 1)), [false, GRACE, 3000]);
    assert.deepEqual(stateOf(silent(upLink(sole), GRACE)), [true, Infinity, GRACE]);
    assert.deepEqual(stateOf(silent(newLink(sole), GRACE)), [false, Infinity, 1000]);
    assert.equal(upLink(sole).due(WITH_OTHERS), INTERVAL);
  });

  it('allows an answer three round trips, and at least 20 ms', () => {
    assert.equal(answered(newLink(), 3, 0, GRACE).grace, 3 * GRACE);
    assert.equal(upLink({ pingTimeout: 80 }).grace, 20);
  });

  it('is not blamed for a pause of this process', () => {
    const [waiting, idle] = [silent(upLink(), 0), upLink()];
    for (const pings of [waiting, idle]) {
      pings.excusePause(5000);
      pings.judge(5000 + TIMEOUT, WITH_OTHERS);
    }
    assert.deepEqual(
      [waiting.up, waiting.waitingSince, idle.up, idle.waitingSince],
      [true, 5000, true, undefined],
    );
  });

  it('forgets its pongs when the member gets another address', () => {
    const pings = silent(upLink(), GRACE);
    pings.restart();
    pings.restart();
    const { up, doubtful, downs, answered, lastPong } = pings;
    assert.deepEqual([up, doubtful, downs, answered, lastPong], [false, false, 1, -Infinity, undefined]);
    assert.equal(pings.due(ALONE), -Infinity);
  });

  it('reports the extremes of its latency and a moving mean, until the statistics are cleared', () => {
    const pings = newLink({ pingPrecision: 3 });
    for (const took of [10, 50, 6, 40]) answered(pings, 1, 100, took);
    assert.deepEqual({ ...pings.latency }, { least: 6, largest: 50, mean: 28, samples: 2 });
    pings.clearStatistics();
    assert.deepEqual([pings.latency, pings.ups], [newLink().latency, 0]);
  });
});
