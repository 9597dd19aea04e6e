import assert from 'node:assert/strict';
import { OneWayLinkDetector } from '../dist/ring/one-way-links.js';
import { EventQueue, SimulatedProcess } from '@coterie/testkit/simulation';

const TOKEN = 1000;

describe('a member whose messages come over others', () => {
  const schedule = new EventQueue();
  const clock = new SimulatedProcess(schedule, 0);
  const unreachable = (detector: OneWayLinkDetector) => detector.unreachable(clock.now(), TOKEN);
  /** Messages of node 1 that node 2 has sent again. */
  const detour = (detector: OneWayLinkDetector, messages: number) => {
    for (let i = 0; i < messages; i++) detector.received(1, 2, clock);
  };

  it('counts as unheard after three messages and a token timeout, until one comes straight', () => {
    const detector = new OneWayLinkDetector();
    detour(detector, 3);
    assert.deepEqual(unreachable(detector), []);
    schedule.now += TOKEN;
    assert.deepEqual(unreachable(detector), [1]);
    detector.received(3, 3, clock);
    assert.deepEqual(unreachable(detector), [1]);
    detector.received(1, 1, clock);
    assert.deepEqual(unreachable(detector), []);
  });

  it('does not count as unheard for single messages that got lost, or when it has left', () => {
    const detector = new OneWayLinkDetector();
    detour(detector, 2);
    schedule.now += TOKEN;
    assert.deepEqual(unreachable(detector), []);
    detour(detector, 1);
    assert.deepEqual(unreachable(detector), [1]);
    detector.ringFormed([2, 3]);
    assert.deepEqual(unreachable(detector), []);
  });
});
