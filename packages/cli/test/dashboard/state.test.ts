import assert from 'node:assert/strict';
import { value, type DatabaseValue } from '@coterie/sdk';
import { ChangeReader } from '../../dist/dashboard/changes.js';
import { programsOf } from '../../dist/dashboard/programs.js';
import { stateOf } from '../../dist/dashboard/state.js';
import { snapshot } from '../../dist/status/read-snapshot.js';
import type { Sample } from '../../dist/top/rates.js';

const NOW = Date.UTC(2026, 11, 24);

const keys = new Map<string, DatabaseValue>([
  ['nodelist.local_node_pos', value.u32(0)],
  ...[1, 2].flatMap((id, i): [string, DatabaseValue][] => [
    [`nodelist.node.${i}.nodeid`, value.u32(id)],
    [`nodelist.node.${i}.name`, value.string(`node-${id}`)],
  ]),
  ['runtime.links.0.peers.2.up', value.u8(0)],
  ['runtime.links.0.peers.2.reason', value.string('no answer')],
  ['runtime.ring.changes.1.at', value.u64(BigInt(NOW - 90_000))],
  ['runtime.ring.changes.1.ring', value.string('1.8')],
  ['runtime.ring.changes.1.members', value.string('1')],
  ['runtime.ring.changes.1.left', value.string('2 7')],
  ['runtime.ring.changes.1.reason', value.string('the token was lost')],
  ['runtime.services.cpg.service_id', value.u32(2)],
  ['runtime.services.quorum.service_id', value.u32(3)],
  ['stats.ipcs.service2.4711.0x1.procname', value.string('shop')],
  ['stats.ipcs.service3.4711.0x2.procname', value.string('shop')],
  ['stats.ipcs.service3.4711.0x3.procname', value.string('shop')],
  ['stats.ipcs.service9.42.0x4.procname', value.string('node')],
]);
const node = snapshot(keys, { ring: '1.8', members: [1], quorate: false, votes: undefined });

function sample(at: number, messages: number): Sample {
  const counters = new Map([
    ['stats.members.1.rx', messages],
    ['runtime.services.cpg.service_id', 2],
    ['runtime.services.cpg.3.rx', messages],
  ]);
  return { at, node, counters, programs: new Map([[2, 1]]) };
}

describe('The state that the dashboard shows', () => {
  const changes = new ChangeReader(undefined).changes('', node);
  const seen = { at: NOW, after: sample(2000, 50), programs: [], groups: undefined, changes };

  it('has the ring, and what has happened in a second', () => {
    const state = stateOf({ ...seen, before: sample(1000, 10) });
    const [own, other] = state.nodes;
    assert.deepEqual([own?.member, own?.messages, own?.links], [true, 40, []]);
    assert.deepEqual(
      [other?.member, other?.time, other?.links],
      [false, '1 min 30 s', [{ link: 0, up: false, reason: 'no answer', latency: undefined }]],
    );
    assert.deepEqual(state.changes, {
      list: [
        { at: NOW - 90_000, title: 'node-2, node 7 left (ring 1.8 of 1 node)', text: 'the token was lost' },
      ],
      note: 'As node 1 has seen them.',
    });
    assert.deepEqual(
      state.engines.map(({ name, received, programs }) => [name, received, programs]),
      [['cpg', 40, 1]],
    );
    assert.equal(state.findings[0]?.severity, 'error');
  });

  it("has the user's engines first", () => {
    const counters = new Map([...seen.after.counters, ['runtime.services.shop.service_id', 4711]]);
    const { engines } = stateOf({ ...seen, before: undefined, after: { ...seen.after, counters } });
    assert.deepEqual(
      engines.map(({ name }) => name),
      ['shop', 'cpg'],
    );
  });

  it('has no rates before a second has been counted', () => {
    const { nodes, engines } = stateOf({ ...seen, before: undefined });
    assert.deepEqual([nodes[0]?.messages, engines[0]?.received], [undefined, undefined]);
  });

  it('has a program once, with its engines', () => {
    assert.deepEqual(programsOf(keys, 42), [
      { name: 'coterie dashboard', process: 42, engines: ['service 9'] },
      { name: 'shop', process: 4711, engines: ['cpg', 'quorum'] },
    ]);
  });

  it('has one entry for the programs whose processes the daemon does not know', () => {
    const unknown = ['service2.-1.0x5', 'service3.-1.0x6', 'service9.0.0x7'].map(
      (connection) => [`stats.ipcs.${connection}.procname`, value.string('')] as const,
    );
    const [first, ...known] = programsOf(new Map([...keys, ...unknown]), 42);
    assert.deepEqual(first, {
      name: 'unidentified programs',
      process: 0,
      engines: ['cpg', 'quorum', 'service 9'],
    });
    assert.deepEqual(known, programsOf(keys, 42));
  });
});
