import assert from 'node:assert/strict';
import type { HistoryRecord, NodeHistory } from '@coterie/engine-history/internal';
import { explainAll } from '../../dist/dashboard/changes.js';

const SECOND = 1000;
const names = { 1: 'a', 2: 'b', 3: 'c' };
type Told = Readonly<Record<string, unknown>> & { readonly kind: HistoryRecord['kind'] };

/** What a node has noted, with seconds. */
function history(node: number, ...told: readonly (readonly [second: number, record: Told])[]): NodeHistory {
  const records = told.map(
    ([second, record]) => ({ at: second * SECOND, up: 0, ...record }) as HistoryRecord,
  );
  return { node, names, damaged: 0, records };
}

function ring(id: string, members: number[], left: number[], joined: number[]): Told {
  return { kind: 'ring', ring: id, members, left, joined, rounds: 1, took: 9, sent: 9, heard: {} };
}

function left(id: string, members: number[]): Told {
  const why = 'the token was lost in the operational state';
  return { kind: 'left', ring: id, members, why, age: 1000, sentTo: 2, resent: 4 };
}

const all = [1, 2, 3];
const own = history(
  1,
  [0, { kind: 'start' }],
  [1, ring('1.4', all, [], all)],
  [100, left('1.4', all)],
  [102, ring('1.8', [1, 3], [2], [])],
  [110, left('1.8', [1, 3])],
  [111, ring('1.c', all, [], [2])],
  [900, { kind: 'goodbye', from: 3 }],
  [901, left('1.c', all)],
  [902, ring('1.10', [1, 2], [3], [])],
);

describe('The changes that the dashboard shows', () => {
  it('are one entry for each incident, with its cause and what else has changed', () => {
    const paused = history(2, [1, ring('1.4', all, [], all)], [109, { kind: 'stall', time: 9 * SECOND }]);
    const { list, note } = explainAll({ own, others: [paused], missing: [{ node: 3, state: 'absent' }] });
    assert.deepEqual(
      list.map(({ at, title, text }) => [at / SECOND, title, text]),
      [
        [902, 'c left the ring (ring 1.10: a, b)', 'c left cleanly. Its own history shows why.'],
        [
          102,
          'b left the ring (ring 1.8: a, c)',
          'The daemon of b stalled for 9.0 s, so the others formed a ring without it.',
        ],
        [1, 'a, b, c joined the ring (ring 1.4: a, b, c)', 'a started.'],
      ],
    );
    assert.deepEqual(list[1]?.further, [{ at: 111 * SECOND, text: 'b joined (ring 1.c of 3 nodes)' }]);
    assert.match(note, /Without the history of c \(not in the ring\)/);
  });

  it('name a few of many that follow one another', () => {
    const flapping = Array.from({ length: 20 }, (_, i) => [
      [10 * i + 1, left(`1.${i}`, all)] as const,
      [10 * i + 2, ring(`1.${i + 1}`, all, [], [])] as const,
    ]).flat();
    const { list } = explainAll({ own: history(1, ...flapping), others: [], missing: [] });
    assert.deepEqual(
      list.map(({ further, more }) => [further?.length, more]),
      [[5, 14]],
    );
  });
});
