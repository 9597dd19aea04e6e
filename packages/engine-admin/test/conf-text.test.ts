import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { applicantOf, entryFor, keyfileToShare, mustFollowNodelist } from '../dist/cli/cluster/applicant.js';
import { firstFile, nodesOf, withNode, withVotes, withoutNode } from '../dist/conf-text.js';
import { isSample } from '../dist/cli/cluster/node-files.js';

const a = { id: 1, name: 'a', addresses: ['192.0.2.1'], votes: 1 };
const b = { name: 'b', addresses: ['192.0.2.2'] };
const one = firstFile('shop', '/etc/coterie/authkey', a);
const two = withNode(one, entryFor(one, b));

describe('the nodelist of a cluster that grows and shrinks', () => {
  it('lists a new machine without a vote, and finds it again', () => {
    assert.deepEqual(nodesOf(two), [a, { id: 2, ...b, votes: 0 }]);
    assert.equal(entryFor(two, b).id, 2);
  });

  it('gives and takes a vote', () => {
    const promoted = withVotes(two, 2, 1);
    assert.deepEqual(nodesOf(promoted), [a, { id: 2, ...b, votes: 1 }]);
    assert.equal(withVotes(promoted, 2, 0), two);
  });

  it('keeps all other lines, and does not use the id of a removed node again', () => {
    const comment = '# node {\n';
    const removed = withoutNode(comment + two, 2);
    assert.equal(removed.replace(/.*was removed.*\n/, ''), comment + one);
    assert.equal(entryFor(removed, b).id, 3);
  });

  it('refuses a name or an address that is taken, and another number of links', () => {
    assert.throws(
      () => entryFor(two, { name: 'B.example', addresses: ['192.0.2.3'] }),
      /node 2 has the name b/,
    );
    assert.throws(() => entryFor(two, { ...b, name: 'c' }), /node 2 has the address/);
    assert.throws(() => entryFor(one, { ...b, addresses: ['192.0.2.2', '198.51.100.2'] }), /1 link/);
  });

  it('takes only a host name and IP addresses into the file', () => {
    for (const name of ['b\n}', 'b\n', '', 7]) assert.throws(() => applicantOf({ ...b, name }), /host name/);
    for (const addresses of [[], ['b'], ['192.0.2.2\n'], ['192.0.2.2', '192.0.2.2'], '192.0.2.2'])
      assert.throws(() => applicantOf({ ...b, addresses }), /IP addresses/);
  });

  it('leaves a file alone whose quorum counts the nodes, and one without encryption', () => {
    mustFollowNodelist(one);
    assert.throws(() => mustFollowNodelist(one.replace('quorum {', '$&\ntwo_node: 1')), /quorum.two_node/);
    assert.equal(keyfileToShare(one), '/etc/coterie/authkey');
    assert.throws(() => keyfileToShare(one.replace('aes256', 'none')), /encrypted/);
  });

  it("replaces the packages' sample only while it is unchanged", () => {
    const sample = readFileSync(
      new URL('../../../packaging/coterie/files/etc/coterie/corosync.conf', import.meta.url),
      'utf8',
    );
    assert.ok(isSample(sample));
    assert.ok(!isSample(`${sample}uidgid {\n  uid: 7\n}\n`));
    assert.ok(!isSample(sample.replace('127.0.0.1', '192.0.2.1')));
  });
});
