import assert from 'node:assert/strict';
import { value } from '@coterie/sdk';
import type { View } from '../dist/rollout/protocol.js';
import { viewOf } from '../dist/rollout/read-view.js';
import { snapshot } from '../dist/status/read-snapshot.js';

type Keys = Readonly<Record<string, string | number>>;

/** Returns what node 1 of three listed nodes tells a rollout. */
function seen(keys: Keys, { members = [1, 2, 3], quorate = true, nonVoters = [] as number[] } = {}): View {
  const listed = [1, 2, 3].map((id) => [`nodelist.node.${id - 1}.nodeid`, id] as const);
  const all = [...listed, ...Object.entries({ 'nodelist.local_node_pos': 0, ...keys })];
  const votes = { quorate, expected: 3, total: 3, needed: 2, flags: [], nonVoters };
  const read = new Map(
    all.map(([key, held]) => [key, typeof held === 'string' ? value.string(held) : value.u32(held)]),
  );
  return viewOf(read, snapshot(read, { ring: '1.4', quorate, members, votes }), 1, 'all');
}

describe('The status of a node in a rollout', () => {
  const WAITS = { 'runtime.state.ready': 0, 'runtime.state.waiting': 'it waits' };
  const UNFIT = { 'runtime.problem.stock.unfit': 'Rows do not fit.\nRepair them.' };
  const BLOCKING = { ...UNFIT, 'runtime.state.blocking.unfit.stock': 1 };

  it('is blocked by rows that do not fit a new schema', () => {
    assert.equal(seen({ ...WAITS, ...BLOCKING }).blocked, 'Rows do not fit.');
  });

  it('is not blocked by older unfit rows, without quorum, or once the node is ready', () => {
    assert.equal(seen({ ...WAITS, ...UNFIT }).blocked, undefined);
    assert.equal(seen({ ...WAITS, ...BLOCKING }, { quorate: false }).blocked, undefined);
    const { blocked, waiting } = seen({ 'runtime.state.ready': 1, ...BLOCKING });
    assert.deepEqual([blocked, waiting], [undefined, undefined]);
  });

  it('has the problems of this node by their plugin and kind', () => {
    const ofPeer = { 'runtime.peers.2.problem.tax.full': 'It is full.' };
    assert.deepEqual(seen({ ...UNFIT, ...ofPeer }).problems, { 'stock.unfit': 'Rows do not fit.' });
  });

  it('is blocked by a missing engine only if the node needs it', () => {
    const missing = (serves: string): Keys => ({
      'runtime.state.problem.tax.missing': 'is missing',
      'runtime.state.serves.tax.missing': serves,
    });
    assert.equal(seen(missing('no')).blocked, 'the engine tax is missing');
    assert.equal(seen(missing('yes')).blocked, undefined);
  });

  it("has the node's own bugs, but neither its warnings nor the bugs of others", () => {
    const { bugs } = seen({
      ...UNFIT,
      'runtime.problem.stock.threw': 'put threw\nSee the log.',
      'runtime.peers.2.problem.stock.threw': 'get threw\nSee the log.',
      'runtime.services.tax.failure': 'deliver threw',
    });
    assert.deepEqual(bugs, ['put threw', 'the engine tax: deliver threw']);
  });

  it('has a bad disk if the state folder is read-only', () => {
    assert.equal(seen({}).hasBadDisk, false);
    assert.equal(seen({ 'runtime.state.unwritable': 'EROFS' }).hasBadDisk, true);
  });

  it('demands a host for a daemon without a vote, but not for a member without one', () => {
    const keys = { 'nodelist.node.1.quorum_votes': 0 };
    const { members, absent } = seen(keys, { members: [1, 2, 77], nonVoters: [2, 77] });
    assert.deepEqual([members, absent], [[1, 2], [3]]);
  });
});
