import assert from 'node:assert/strict';
import { withCode, type NodeHistory, type HistoryRecord } from '@coterie/sdk/history';
import { explain } from '../../dist/explain/explain.js';

const SECOND = 1000;
type Told = Readonly<Record<string, unknown>> & { readonly kind: HistoryRecord['kind'] };

/** A node that has left a ring of three nodes after 100 s, and what it has noted besides, with seconds. Its reasons are those of 0.1.0. */
function node(
  id: number,
  { ahead = 0, settings = {} }: { readonly ahead?: number; readonly settings?: object } = {},
  ...told: readonly (readonly [second: number, record: Told])[]
): NodeHistory {
  const all = { nodelist: '1 2 3', token: '1000', ...settings };
  const ring = { kind: 'ring', rounds: 1, took: 9, sent: 24, heard: { 1: 24, 2: 24, 3: 24 } } as const;
  const why = 'the token was lost in the operational state';
  const records: (readonly [number, Told])[] = [
    [0, { kind: 'node', format: 1, node: id, cluster: '', names: {}, settings: all }],
    [0, { kind: 'start' }],
    [1, { ...ring, ring: '1.4', members: [1, 2, 3], left: [], joined: [1, 2, 3] }],
    [100, { kind: 'left', ring: '1.4', members: [1, 2, 3], why, age: 1000, sentTo: (id % 3) + 1, resent: 4 }],
    [102, { ...ring, ring: '1.8', members: [1, 2, 3], left: [], joined: [] }],
    ...told,
  ];
  return {
    ...{ node: id, names: {}, damaged: 0 },
    records: records
      .sort(([a], [b]) => a - b)
      .map(([second, record]) =>
        withCode({ at: (second + ahead) * SECOND, up: 0, ...record } as HistoryRecord),
      ),
  };
}

describe('The verdict of several nodes', () => {
  it('is that the token was late if nothing else is wrong', () => {
    const verdict = explain(node(1), [node(2), node(3)]);
    assert.equal(verdict?.cause, 'late');
    assert.equal(verdict.change.ring, '1.8');
  });

  it('is open as long as the history of a member is missing', () => {
    assert.equal(explain(node(1), [node(2)])?.cause, 'unknown');
  });

  it('names the nodes that have another nodelist', () => {
    const verdict = explain(node(1), [node(2), node(3, { settings: { nodelist: '1 3' } })]);
    assert.deepEqual([verdict?.cause, verdict?.nodes], ['configuration', [3]]);
  });

  it('names who has asked for a new ring', () => {
    const asked = { kind: 'asked', why: 'a program has set runtime.force_gather' } as const;
    assert.equal(explain(node(1), [node(2, {}, [99, asked]), node(3)])?.cause, 'operator');
  });

  const ends: readonly [how: string, why: string, cause: string][] = [
    ['asked', 'SIGTERM', 'goodbye'],
    ['asked', 'asked to by a program', 'operator'],
    ['engine', 'told to by node 1: maintenance', 'operator'],
    ['engine', 'config_version 1 of this node is older than 2 of another member', 'configuration'],
    ['failure', 'COTERIE_E_STATE_WRITE', 'failure'],
  ];
  for (const [how, why, cause] of ends) {
    it(`tells why a daemon has ended: ${why}`, () => {
      const verdict = explain(node(1), [node(2, {}, [99, { kind: 'end', how, why }]), node(3)]);
      assert.deepEqual([verdict?.cause, verdict?.nodes], [cause, [2]]);
    });
  }

  it('does not depend on the clocks of the nodes', () => {
    const hour = 3600;
    const stall = { kind: 'stall', time: 3 * SECOND } as const;
    const verdict = explain(node(1), [node(2, { ahead: hour }, [101, stall]), node(3, { ahead: -hour })]);
    assert.deepEqual([verdict?.cause, verdict?.nodes], ['pause', [2]]);
    assert.equal(verdict?.evidence[0]?.at, 98 * SECOND);
  });

  it('does not blame what was long before', () => {
    const stall = { kind: 'stall', time: 3 * SECOND } as const;
    assert.equal(explain(node(1), [node(2, {}, [20, stall]), node(3)])?.cause, 'late');
  });
});

describe('The verdict on a new ring without an evicted node', () => {
  const ring = (id: string, left: readonly number[] = []): Told => ({
    ...{ kind: 'ring', ring: id, members: [1, 2], left, joined: [] },
    ...{ rounds: 1, took: 9, sent: 24, heard: { 1: 24, 2: 24 } },
  });
  const quarantine = { kind: 'asked', code: 'apart', quarantined: 3, why: 'it has missed pings' } as const;

  for (const [when, second] of [
    ['before', 206],
    ['after', 208],
  ] as const) {
    it(`names its quarantine, which began just ${when} that ring`, () => {
      const verdict = explain(
        node(1, {}, [200, ring('1.c', [3])], [207, ring('1.10')], [second, quarantine]),
      );
      assert.deepEqual([verdict?.change.ring, verdict?.cause, verdict?.nodes], ['1.10', 'sick', [3]]);
    });
  }

  it('does not blame a quarantine that began before the previous ring', () => {
    const asked = { kind: 'asked', why: 'a program has set runtime.force_gather' } as const;
    const own = node(1, {}, [199, quarantine], [200, ring('1.c', [3])], [300, asked], [301, ring('1.10')]);
    assert.deepEqual([explain(own)?.cause, explain(own)?.also], ['operator', []]);
  });
});
