import assert from 'node:assert/strict';
import { ChangeRound, truncatedReport } from '@coterie/contract/host';

const YES = { errors: [] };
const BOTH = { nodes: [1, 2], timeoutMs: 100 };

function prepared() {
  const timer = {
    running: false,
    start: (): void => void (timer.running = true),
    stop: (): void => void (timer.running = false),
  };
  const round = new ChangeRound<string, 'prepare' | 'commit', { errors: string[] }>(
    { timer: () => timer },
    () => undefined,
  );
  round.begin('first');
  round.enter('prepare', BOTH);
  return { round, timer };
}

describe('a round that changes the configuration', () => {
  it('waits for a vote from each node, and lists their errors by node', () => {
    const { round, timer } = prepared();
    assert.equal(round.record(1, 'prepare', 2, { errors: ['b'] }), 'counted');
    assert.deepEqual([round.missing, timer.running], [[1], true]);
    assert.equal(round.record(1, 'prepare', 1, { errors: ['a'] }), 'complete');
    assert.deepEqual([round.errors, timer.running], [['node 1: a', 'node 2: b'], false]);
  });

  it('ignores a repeated vote, and one of another node, phase or round', () => {
    const { round } = prepared();
    round.record(1, 'prepare', 1, YES);
    assert.equal(round.record(1, 'prepare', 1, YES), 'ignored');
    assert.equal(round.record(1, 'prepare', 3, YES), 'ignored');
    assert.equal(round.record(1, 'commit', 2, YES), 'ignored');
    round.begin('second');
    round.enter('prepare', BOTH);
    assert.equal(round.record(1, 'prepare', 2, YES), 'ignored');
    assert.equal(round.votes.size, 0);
  });

  it('has no timeout in a phase without votes, or after its end', () => {
    const { round, timer } = prepared();
    round.enter('commit');
    assert.equal(timer.running, false);
    round.enter('commit', BOTH);
    round.end();
    assert.deepEqual([round.change, timer.running], [undefined, false]);
    assert.equal(round.record(1, 'commit', 1, YES), 'ignored');
  });

  it('limits the size of a report', () => {
    const errors = Array<string>(300).fill('x'.repeat(500));
    const report = truncatedReport({ changed: [], warnings: [], errors, unlisted: true });
    assert.deepEqual([report.errors.length, report.errors[0]?.length, report.unlisted], [200, 400, true]);
  });
});
