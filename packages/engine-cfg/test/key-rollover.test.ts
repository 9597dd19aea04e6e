import assert from 'node:assert/strict';
import fc from 'fast-check';
import { CorosyncMember, CoterieMember, KeyCluster } from './key-cluster.js';

const three = () => [1, 2, 3].map((id) => new CoterieMember(id));
const state = ({ sends, reads }: { sends: string; reads: ReadonlySet<string> }): string =>
  `${sends}: ${[...reads].join(' ')}`;

describe('a change of keys', () => {
  it('ends with the new key on all nodes, and the old one on none', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.newKey();
    cluster.reload(members[0]!);
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
    assert.deepEqual(
      members.map(({ rollover }) => rollover.underway),
      [false, false, false],
    );
    cluster.reload(members[1]!);
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
  });

  it('waits until the slowest member has read its file before any member sends under the new key', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.newKey();
    cluster.reload(members[0]!);
    const [first, second, third] = members as [CoterieMember, CoterieMember, CoterieMember];
    const round = (): void => {
      for (const member of members) cluster.token(member);
      for (const member of members) while (member.at < member.ring.log.length) cluster.deliver(member);
    };
    cluster.synchronised(first.ring);
    round();
    first.read();
    second.read();
    round();
    assert.deepEqual(members.map(state), ['old: old new', 'old: old new', 'old: old']);
    third.read();
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
  });

  it('continues without a member whose file was forgotten, after a timeout and with a warning that names it', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.newKey(members.slice(0, 2));
    cluster.reload(members[0]!);
    cluster.settle();
    assert.deepEqual(members.map(state), ['old: old new', 'old: old new', 'old: old']);
    members[0]!.expire();
    cluster.settle();
    assert.match(members[0]!.warnings.join(), /^node 3 has not confirmed the new key/);
    // The second node follows the first one at once, because it would be alone otherwise.
    assert.deepEqual(members.map(state), ['new: old new', 'new: old new', 'old: old']);
    for (const member of members) member.expire();
    cluster.settle();
    assert.deepEqual(members.map(state), ['new: new', 'new: new', 'old: old']);
  });

  it('does not wait for members that have left', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.newKey(members.slice(0, 2));
    cluster.reload(members[0]!);
    cluster.settle();
    cluster.change(members.slice(0, 2), 0);
    cluster.settle();
    assert.deepEqual(members.map(state), ['new: new', 'new: new', 'old: old']);
  });

  it('includes a member that joins in the middle and does not know about it', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.change(members.slice(0, 2), 0);
    cluster.newKey();
    // The first two know about it, and wait for each other when the third returns.
    cluster.reload(members[0]!);
    cluster.synchronised(members[0]!.ring);
    cluster.token(members[0]!);
    for (const member of members.slice(0, 2)) {
      cluster.deliver(member);
      member.read();
    }
    cluster.change(members, 0);
    assert.equal(cluster.deaf(), undefined);
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
  });

  it('ignores what a member reported before it left', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    const [first, second, third] = members as [CoterieMember, CoterieMember, CoterieMember];
    third.rollover.receive(2, 1);
    cluster.change([first, second], 0);
    cluster.newKey();
    cluster.reload(first);
    cluster.token(first);
    cluster.deliver(first);
    first.read();
    cluster.change(members, 0);
    cluster.synchronised(first.ring);
    cluster.token(first);
    cluster.deliver(third);
    third.read();
    assert.deepEqual(members.map(state), ['old: old new', 'old: old', 'old: old new']);
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
  });

  it('is cancelled when the old key is put back', () => {
    const members = three();
    const cluster = new KeyCluster(members);
    cluster.newKey(members.slice(0, 2));
    cluster.reload(members[0]!);
    cluster.settle();
    for (const member of members) member.file = 'old';
    cluster.reload(members[0]!);
    cluster.settle();
    assert.deepEqual(
      members.map(({ sends, rollover }) => [sends, rollover.underway]),
      Array(3).fill(['old', false]),
    );
  });

  it('keeps up with corosync nodes, which do not wait', () => {
    const members = [new CorosyncMember(1), new CoterieMember(2), new CorosyncMember(3)];
    const cluster = new KeyCluster(members);
    cluster.newKey();
    cluster.reload(members[0]!);
    cluster.settle();
    assert.deepEqual(members.map(state), Array(3).fill('new: new'));
  });

  it('follows a corosync node that uses the new key, however late this node has read its own file', () => {
    const members = [new CorosyncMember(1), new CoterieMember(2)] as const;
    const cluster = new KeyCluster(members);
    cluster.newKey();
    cluster.reload(members[0]);
    cluster.synchronised(members[0].ring);
    for (let i = 0; i < 3; i++) {
      cluster.token(members[0]);
      for (const member of members) cluster.deliver(member);
    }
    assert.equal(members[0].sends, 'new');
    members[1].read();
    assert.equal(members[1].sends, 'new');
  });

  /** The steps of a schedule: a node and an event. `change` has the members that stay together, and the messages that they still get. */
  const what = fc.oneof(
    { weight: 6, arbitrary: fc.constant('deliver' as const) },
    { weight: 3, arbitrary: fc.constantFrom('token' as const, 'read' as const) },
    { weight: 1, arbitrary: fc.constantFrom('synchronise' as const, 'change' as const, 'another' as const) },
  );
  const steps = fc.array(fc.tuple(fc.nat(2), what, fc.integer({ min: 1, max: 7 }), fc.nat(3)), {
    minLength: 20,
    maxLength: 150,
    size: 'max',
  });

  it("never leaves two members of a ring that cannot read each other's packets, whatever happens", () => {
    fc.assert(
      fc.property(steps, (schedule) => {
        const members = three();
        const cluster = new KeyCluster(members);
        let keys = 0;
        cluster.newKey();
        cluster.reload(members[0]!);
        for (const [who, what, side, heard] of schedule) {
          const member = members[who]!;
          if (what === 'token') cluster.token(member);
          if (what === 'deliver') cluster.deliver(member);
          if (what === 'read') member.read();
          if (what === 'synchronise') cluster.synchronised(member.ring);
          if (what === 'change') {
            const together = members.filter((_, i) => (side & (1 << i)) !== 0);
            if (cluster.understand(together)) cluster.change(together, heard);
          }
          if (what === 'another' && cluster.idle) {
            cluster.newKey(members, `key ${++keys}`);
            cluster.reload(member);
          }
          assert.equal(cluster.deaf(), undefined, `after ${what} of node ${member.id}`);
        }
        // In each case, a ring that stays together ends with one key.
        for (let i = 0; i < 4; i++) {
          cluster.settle();
          assert.equal(cluster.deaf(), undefined);
          for (const member of members) member.expire();
        }
        cluster.settle();
        for (const { ring } of members)
          assert.equal(new Set(ring.members.map(state)).size, 1, ring.members.map(state).join(', '));
      }),
      { numRuns: 500 },
    );
  });
});
