import assert from 'node:assert/strict';
import type { HistoryRecord, NodeHistory } from '@coterie/engine-history/internal';
import { CoterieError } from '@coterie/sdk';
import { ChangeReader, explainAll } from '../../dist/dashboard/changes.js';
import type { RingChange } from '../../dist/status/snapshot.js';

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

  it('name this node in the title if it has crashed, although it has only seen the others join', () => {
    const begun = [
      [0, { kind: 'start' }],
      [1, ring('1.4', all, [], all)],
    ] as const;
    const crashed = history(
      1,
      ...begun,
      [510, { kind: 'start' }],
      [511, ring('1.9', [1], [], [1])],
      [512, ring('1.c', all, [], [2, 3])],
    );
    const other = history(
      2,
      ...begun,
      [500, left('1.4', all)],
      [502, ring('2.8', [2, 3], [1], [])],
      [512, ring('1.c', all, [], [1])],
    );
    const [latest] = explainAll({ own: crashed, others: [other], missing: [] }).list;
    assert.equal(latest?.title, 'a started again (ring 1.c: a, b, c)');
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

describe('The losses of quorum that the dashboard shows', () => {
  const quorum = (quorate: boolean): Told => ({ kind: 'quorum', quorate });
  const begun = [
    [0, { kind: 'start' }],
    [1, ring('1.4', all, [], all)],
    [1, quorum(false)],
    [2, quorum(true)],
  ] as const;
  /** Node 1 is alone for 12 s. */
  const alone = (at: number) =>
    [
      [at, left('1.4', all)],
      [at + 1, ring(`1.${at}`, [1], [2, 3], [])],
      [at + 1, quorum(false)],
      [at + 12, left(`1.${at}`, [1])],
      [at + 13, ring(`2.${at}`, all, [], [2, 3])],
      [at + 13, quorum(true)],
    ] as const;
  const incidents = (...told: Parameters<typeof history>[1][]) =>
    explainAll({ own: history(1, ...told), others: [], missing: [] }).list;
  const losses = (...told: Parameters<typeof history>[1][]) =>
    incidents(...told).map((each) => each.losses!.map(({ at, text }) => `${at / SECOND}: ${text}`));

  it('stay when later changes of the same incident keep the quorum', () => {
    const later = [120, 125, 130, 135, 140, 145].flatMap((at) => [
      [at, left('1.4', all)] as const,
      [at + 1, ring(`1.${at}`, all, [], [])] as const,
    ]);
    assert.deepEqual(losses(...begun, ...alone(100), ...later), [['101: a lost quorum for 12 s'], []]);
  });

  it('each belong to their own incident', () => {
    assert.deepEqual(losses(...begun, ...alone(100), ...alone(5000).slice(0, 3)), [
      ['5001: a lost quorum'],
      ['101: a lost quorum for 12 s'],
      [],
    ]);
  });

  it('include those before the next ring has formed, and those within a ring', () => {
    const early = [
      [100, left('1.4', all)],
      [101, quorum(false)],
      [102, ring('1.8', [1], [2, 3], [])],
      [161, quorum(true)],
      [170, quorum(false)],
      [170.5, quorum(true)],
    ] as const;
    assert.deepEqual(losses(...begun, ...early), [
      ['101: a lost quorum for 1 min', '170: a lost quorum for less than 1 s'],
      [],
    ]);
  });

  it('are counted if an incident has many', () => {
    const [latest] = losses(...begun, ...[100, 120, 140, 160, 180, 200, 220].flatMap(alone));
    assert.deepEqual(
      [latest!.length, latest![0]],
      [5, '141: a lost quorum for 12 s, after 2 earlier losses'],
    );
  });

  it('do not include the start of a daemon', () => {
    const again = begun.map(([at, told]) => [at + 5000, told] as const);
    assert.deepEqual(losses(...begun, ...again).flat(), []);
  });
});

describe('A change that the nodes have not explained yet', () => {
  const change = (id: string): RingChange => ({
    ...{ at: new Date(990 * SECOND).toISOString(), ring: id, members: [1], left: [2], joined: [] },
    ...{ reason: 'merge during join', code: 'joinWithNews' },
  });
  const seen = { node: 1, nodes: [], changes: ['1.14', '1.10', '1.c'].map(change) };
  const histories = { own, others: [], missing: [] };

  it('says so, above the incidents that are explained', async () => {
    const reader = new ChangeReader(async () => histories);
    await reader.refresh('1.10');
    const [first, ...earlier] = reader.changes('1.14', seen).list;
    assert.deepEqual(
      [first?.title, first?.text],
      ['node 2 left (ring 1.14 of 1 node)', 'The nodes are being asked for the cause…'],
    );
    assert.deepEqual(earlier, explainAll(histories).list);
  });

  it('says how the node noticed it if there is no history to read', async () => {
    const refused = () => Promise.reject(new CoterieError('COTERIE_E_CLIENT_REFUSED', 'no history'));
    for (const reader of [new ChangeReader(undefined), new ChangeReader(refused)]) {
      await reader.refresh('1.14');
      assert.equal(reader.changes('1.14', seen).list[0]?.text, 'a node asked for a new ring');
    }
  });
});
