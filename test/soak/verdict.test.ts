import assert from 'node:assert/strict';
import { judge, type Limit } from './verdict.js';

const HOUR = 3600;

function outcome(valueAt: (seconds: number) => number, limit: Limit = { rise: 5 }, until = HOUR): string {
  const points = Array.from({ length: until / 10 }, (_, n) => ({ seconds: 10 * n, value: valueAt(10 * n) }));
  return judge(points, HOUR, limit).outcome;
}

const sawTooth = (seconds: number): number => 100 + (seconds % 470) / 5;

describe('The verdict of the soak', () => {
  const cases: readonly [title: string, valueAt: (seconds: number) => number, expected: string][] = [
    ['a constant', () => 100, 'levels off'],
    ['a warm-up in the first third', (seconds) => Math.min(seconds, 1000), 'levels off'],
    ['a saw-tooth', sawTooth, 'levels off'],
    ['a single spike', (seconds) => (seconds === 3000 ? 900 : 100), 'levels off'],
    ['a dip in the middle third', (seconds) => (seconds > 1500 && seconds < 2000 ? 50 : 100), 'levels off'],
    ['a slow leak', (seconds) => 100 + seconds / 200, 'grows'],
    ['a leak that begins late', (seconds) => Math.max(100, seconds - 3000), 'grows'],
    ['a leak under a saw-tooth', (seconds) => sawTooth(seconds) + seconds / 100, 'grows'],
    ['a saw-tooth whose peaks rise', (seconds) => ((seconds % 200) * seconds) / 5000, 'grows'],
  ];
  for (const [title, valueAt, expected] of cases)
    it(`says of ${title} that it ${expected}`, () => assert.equal(outcome(valueAt), expected));

  it('adds a share of the level to the tolerance', () => {
    const drift = (seconds: number): number => 1000 + seconds / 100;
    assert.equal(outcome(drift), 'grows');
    assert.equal(outcome(drift, { rise: 5, share: 0.01 }), 'levels off');
  });

  it('lets a series grow up to its ceiling, and no further', () => {
    assert.equal(outcome(Number, { ceiling: HOUR }), 'within its ceiling');
    assert.equal(outcome(Number, { ceiling: HOUR - 100 }), 'grows');
  });

  it('does not pass a series that ends early', () => {
    assert.equal(outcome(sawTooth, { rise: 5 }, 2400), 'too few samples');
  });
});
