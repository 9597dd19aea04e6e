import assert from 'node:assert/strict';
import type { HistoryRecord, NodeHistory } from '@coterie/sdk/history';
import { explain } from '../../dist/explain/explain.js';

const ALL = [1, 2, 3];
type Timed = readonly [second: number, record: object];

/** A node that has lost the token after 100 s, and has then formed a ring of these members. */
function history(node: number, members: readonly number[], ...more: readonly Timed[]): NodeHistory {
  const ring = { kind: 'ring', rounds: 1, took: 9, sent: 1, heard: {} };
  const left = ALL.filter((id) => !members.includes(id));
  const timed: Timed[] = [
    [0, { kind: 'start' }],
    [1, { ...ring, ring: '1.4', members: ALL, left: [], joined: ALL }],
    [100, { kind: 'left', ring: '1.4', members: ALL, code: 'tokenLost', age: 3000, sentTo: 3, resent: 4 }],
    [102, { ...ring, ring: `${members[0]}.8`, members, left, joined: [] }],
    ...more,
  ];
  const records = timed
    .sort(([a], [b]) => a - b)
    .map(([second, record]) => ({ at: second * 1000, up: 0, ...record }) as HistoryRecord);
  return { node, names: {}, damaged: 0, records };
}

const down = (second: number, link = 0, peer = 0): Timed => [
  second,
  { kind: 'link', link, peer, down: true, why: peer === 0 ? 'no carrier' : 'no answer' },
];
const up = (second: number): Timed => [second, { kind: 'link', link: 0, peer: 0, down: false, why: '' }];

describe('A node that has lost all others', () => {
  const isolated: Readonly<Record<string, readonly Timed[]>> = {
    'its only link is down': [down(99)],
    'it has noticed that after the change': [down(104)],
    'the link is up again': [down(99), up(108)],
    'its last link has followed the first': [down(5), down(99, 1)],
  };
  for (const [title, records] of Object.entries(isolated)) {
    it(`blames its own interface if ${title}`, () => {
      const verdict = explain(history(2, [2], ...records))!;
      assert.deepEqual([verdict.cause, verdict.nodes], ['cut', [2]]);
      assert.match(verdict.evidence.at(-1)!.text, /no carrier/);
      assert.doesNotMatch(JSON.stringify(verdict), /stopped responding/);
    });
  }

  const connected: Readonly<Record<string, readonly Timed[]>> = {
    'another link works': [down(99), down(99, 1, 3)],
    'the ring has outlasted the loss of that link': [down(5)],
    'the link was up again before': [down(91), up(92)],
    'the link went down much later': [down(130)],
  };
  for (const [title, records] of Object.entries(connected)) {
    it(`does not blame its interface if ${title}`, () => {
      assert.equal(explain(history(2, [2], ...records))!.cause, 'unknown');
    });
  }

  it('gets the same verdict from the others, once they have its history', () => {
    const verdict = explain(history(1, [1, 3]), [history(2, [2], down(99)), history(3, [1, 3])])!;
    assert.deepEqual([verdict.cause, verdict.nodes, verdict.also], ['cut', [2], []]);
    assert.match(verdict.evidence[0]!.text, /no carrier/);
  });
});
