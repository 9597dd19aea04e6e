import assert from 'node:assert/strict';
import { RingLog, type NodeRecord, type Restart } from './ring-log.js';

const RESTART: Restart = { node: 2, signal: 'SIGKILL' };

function record(position: number, fields: Partial<NodeRecord> = {}): NodeRecord {
  return {
    position,
    time: `T${position}`,
    ring: `1.${position}`,
    joined: '',
    left: '',
    code: 'join',
    ...fields,
  };
}

describe("The soak's log of ring changes", () => {
  let log: RingLog;

  beforeEach(() => {
    log = new RingLog(1);
    log.add(1, [record(1), record(2)]);
  });

  it('lists each change since the start once, with the cause that each node gives', () => {
    log.add(1, [record(2), record(3)]);
    log.add(3, [record(7, { ring: '1.3', code: 'tokenLost' })]);
    log.add(1, [record(2), record(3)]);
    assert.deepEqual(
      log.changes.map(({ time, causes }) => [time, causes]),
      [['T3', { 1: 'join', 3: 'tokenLost' }]],
    );
    assert.deepEqual(log.gaps, []);
  });

  for (const [change, fields, isExplained] of [
    ['the restarted node leaves', { left: '2' }, true],
    ['the restarted node joins', { joined: '2' }, true],
    ['the restarted node leaves and joins', { joined: '2', left: '2' }, true],
    ['another node leaves', { left: '3' }, false],
    ['another node leaves as well', { left: '2 3' }, false],
    ['no node leaves or joins', {}, false],
  ] as const)
    it(`${isExplained ? 'attributes' : 'does not attribute'} a change to a restart if ${change}`, () => {
      log.restart = RESTART;
      log.add(1, [record(3, fields)]);
      assert.equal(log.changes[0]!.restart, isExplained ? RESTART : undefined);
    });

  it('does not attribute a change to a restart if none is in progress', () => {
    log.add(1, [record(3, { left: '2' })]);
    assert.equal(log.changes[0]!.restart, undefined);
  });

  it('reports changes whose records are lost, and changes without a cause', () => {
    log.add(1, [record(5), record(6, { code: '' })]);
    assert.deepEqual(log.gaps, [
      'the records of 2 ring changes before T5 are lost',
      'the ring change at T6 has no cause',
    ]);
  });
});
