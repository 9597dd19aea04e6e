import assert from 'node:assert/strict';
import { configurationOf } from '../dist/configuration.js';
import { waitingOptions } from '../dist/waiting-node.js';

describe('The node that stands in for a member whose name is shared', () => {
  it("reaches no other host, opens none of the member's files, and cannot have quorum", async () => {
    const member = configurationOf(
      {
        ...{ cluster: 'shop', members: { 1: 'shop-1', 2: 'shop-2' }, key: false, folder: '/data' },
        settings: { totem: { token: 2000 }, quorum: { two_node: 1 } },
      },
      { name: 'shop-2', addresses: ['10.0.0.2'] },
      '/',
    );
    const { nodes, sections, folder, history } = await waitingOptions(member, member.nodes[1]!);
    assert.deepEqual(
      nodes.map(({ nodeid, ring0_addr }) => [nodeid, ring0_addr]),
      [['2', '127.0.0.1']],
    );
    assert.deepEqual(sections, {
      ...member.sections,
      quorum: { provider: 'corosync_votequorum', expected_votes: 3 },
    });
    assert.notEqual(member.folder, undefined);
    assert.deepEqual([folder, history], [undefined, undefined]);
  });
});
