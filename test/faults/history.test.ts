import assert from 'node:assert/strict';
import { violations, type Grant, type Operation, type Read, type Write } from './replicas/history.js';

const call = (start: number) => ({ by: 'a', key: 'k', start, end: start + 1 });
const write = (start: number, value: string, version: number | false, more: Partial<Write> = {}): Write => ({
  kind: 'write',
  ...call(start),
  value,
  version,
  ...more,
});
const unanswered = (start: number, value: string): Write => ({
  kind: 'write',
  ...call(start),
  end: undefined,
  value,
});
const read = (start: number, value: string | undefined, version: number): Read => ({
  kind: 'read',
  ...call(start),
  value,
  version,
});
const grant = (start: number, fence: number): Grant => ({ kind: 'grant', ...call(start), fence: `${fence}` });

describe('The history checker', () => {
  it('accepts concurrent calls in either order, and unanswered writes with or without effect', () => {
    const history = [
      ...[write(0, 'x', 5), read(0.5, undefined, 0), unanswered(2, 'y'), unanswered(2, 'z'), read(4, 'x', 5)],
      ...[read(6, 'y', 7), write(8, 'w', 9, { ifVersion: 7 }), write(8, 'v', false, { ifVersion: 7 })],
      ...[grant(0, 2), grant(0.5, 1), grant(2, 3)],
    ];
    assert.deepEqual(violations(history), []);
  });

  it('accepts that a full stop ends the entries', () => {
    assert.deepEqual(
      violations([write(0, 'x', 5), read(4, undefined, 0), write(6, 'y', 6, { ifVersion: 0 })], [3]),
      [],
    );
  });

  const bad: readonly [title: string, history: Operation[], found: RegExp, wipes?: number[]][] = [
    ['a lost write', [write(0, 'x', 5), read(2, undefined, 0)], /lost write/],
    ['a stale read', [write(0, 'x', 5), write(2, 'y', 6), read(4, 'x', 5)], /stale read/],
    [
      'a write that was read and then dropped',
      [unanswered(0, 'x'), read(2, 'x', 5), read(4, undefined, 0)],
      /lost write/,
    ],
    ['a value that nobody wrote', [read(0, 'x', 5)], /not written/],
    ['a value from the future', [read(0, 'x', 5), write(2, 'x', 5)], /not written/],
    [
      'the effect of a refused write',
      [write(0, 'x', false, { ifVersion: 1 }), read(2, 'x', 5)],
      /not written/,
    ],
    ['a write that took effect twice', [write(0, 'x', 5), read(2, 'x', 6)], /two versions/],
    ['two writes with one version', [write(0, 'x', 5), write(0, 'y', 5)], /one version/],
    [
      'two winners of a compare-and-set',
      [write(0, 'x', 5, { ifVersion: 0 }), write(0, 'y', 6, { ifVersion: 0 })],
      /compare-and-set/,
    ],
    ['a version that falls after a full stop', [write(0, 'x', 5), write(4, 'y', 4)], /version falls/, [3]],
    ['a fencing token that falls', [grant(0, 5), grant(4, 4)], /token falls/, [3]],
    ['a fencing token that repeats', [grant(0, 5), grant(2, 5)], /one fencing token/],
  ];
  for (const [title, history, found, wipes] of bad)
    it(`finds ${title}`, () => assert.match(violations(history, wipes).join('\n'), found));
});
