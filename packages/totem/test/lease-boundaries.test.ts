import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '@coterie/totem';
import type { Join } from '@coterie/totem/internal';
import { LoneLease } from './lone-lease.js';

const THREE = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];

/** Returns when the node evicts the members that it has lost. */
function cutOff(node: LoneLease): number | undefined {
  return node.at(2000).cutOffAt[0];
}

/** Returns for how many milliseconds the node awaits the leases of others. */
function waits(node: LoneLease): number {
  const from = node.now;
  while (node.lease.awaitsLeases && node.now < 2000) node.at(node.now + 1);
  return node.now - from;
}

/** A node whose members do not answer renewals. */
function besideCorosync(settings?: Partial<TotemSettings>): LoneLease {
  const node = new LoneLease(THREE, settings);
  node.r.peers.ignoresRenewals.record(2, true);
  return node;
}

/** A node that keeps its own lease, and has gathered since 300. */
function gathering(members: readonly NodeId[] = THREE): LoneLease {
  const node = new LoneLease(members);
  node.granting = members;
  return node.gather(300);
}

function withoutProvider(): LoneLease {
  return Object.assign(new LoneLease(), { quorum: undefined });
}

describe("The end of a node's own lease", () => {
  it('is three checks before the token and consensus timeouts, and the next check resigns, once', () => {
    const node = new LoneLease().gather(300).at(879);
    assert.deepEqual([node.cutOffAt, node.r.membership.failed, node.resignations], [[870], [2, 3], []]);
    assert.deepEqual(node.at(880).resignations, [[1]]);
    assert.deepEqual(node.at(2000).resignations, [[1]]);
    assert.equal(cutOff(new LoneLease(THREE, { join: 5 }).gather(300)), 885);
  });

  it('counts from the last visit but one of the token of one ring', () => {
    assert.equal(cutOff(new LoneLease().visit(100).visit(200).gather(300)), 970);
    assert.equal(cutOff(new LoneLease(THREE, {}, 1).gather(300)), 310);
    assert.equal(cutOff(new LoneLease().visit(100).install(THREE).visit(200).gather(300)), 870);
  });

  it('does not come without a quorum provider, in a ring of one, or once a ring is installed', () => {
    assert.deepEqual(withoutProvider().gather(300).at(2000).renewals, []);
    assert.deepEqual(new LoneLease([1]).meet(1, 2).gather(300).at(2000).renewals, []);
    assert.equal(cutOff(new LoneLease([1, 2]).gather(300)), 870);
    assert.equal(cutOff(new LoneLease().gather(300).install(THREE)), undefined);
  });

  it('is put off by the grants of a majority, until three checks before the last one ends', () => {
    const node = new LoneLease();
    node.granting = [2];
    node.gather(300).at(1000).granting = [];
    assert.equal(cutOff(node), 1000 + 600 - 30);
  });

  it('makes the node ask the others for grants as soon as one would outlast it', () => {
    const first = (time: number): unknown => new LoneLease().gather(time).at(280).renewals;
    const at = (time: number): unknown => [2, 3].map((to) => ({ to, at: time }));
    assert.deepEqual([first(260), first(271)], [at(280), at(271)]);
    assert.deepEqual(besideCorosync().gather(300).at(2000).renewals, []);
  });

  it('is not put off by the grants of an earlier round, or those from before quorum became impossible', () => {
    const expired = ({ lease, now }: LoneLease): readonly NodeId[] => lease.renewals.expired([2], now);
    assert.deepEqual(expired(gathering()), []);
    assert.deepEqual(expired(gathering().install(THREE)), [2]);
    assert.deepEqual(expired(gathering(FIVE).fail(3, 4, 5).at(310)), [2]);
  });

  it('beside corosync follows the last join, by the longer of the two timeouts with their margins', () => {
    const after = (consensus: number): number | undefined => {
      const node = besideCorosync({ consensus }).gather(300).at(400);
      node.r.peers.joinedAt.record(2, 400);
      return cutOff(node);
    };
    assert.deepEqual([after(600), after(300)], [400 + 600 - 30, 400 + 300 + 30]);
  });

  it('beside corosync waits for two joins at the start of a round, and does not come during recovery', () => {
    const late = (node: LoneLease): number | undefined => cutOff(node.visit(850).gather(860));
    assert.deepEqual([late(besideCorosync()), late(new LoneLease())], [910, 870]);
    const recovering = (node: LoneLease): number | undefined => {
      node.gather(300).r.state = 'recovery';
      return cutOff(node);
    };
    assert.deepEqual([recovering(besideCorosync()), recovering(new LoneLease())], [undefined, 870]);
  });

  it('after its resignation follows the last join too, because the node asks for no grants', () => {
    const resigned = (): LoneLease => gathering().fail(2, 3).at(320).meet(1, 2, 3);
    const node = resigned().at(800);
    node.r.peers.joinedAt.record(2, 800);
    assert.deepEqual([node.resignations, cutOff(node), cutOff(resigned())], [[[1]], 800 + 600 - 30, 870]);
    const recovering = resigned();
    recovering.r.state = 'recovery';
    assert.equal(cutOff(recovering), undefined);
  });

  it('makes a token stale that comes after its timeout, on the same ring and with a provider', () => {
    const isOverdue = (node: LoneLease, time: number): boolean => node.at(time).lease.tokenIsOverdue;
    assert.deepEqual(
      [400, 401].map((time) => isOverdue(new LoneLease().visit(100), time)),
      [false, true],
    );
    assert.equal(isOverdue(new LoneLease().install(THREE), 401), false);
    assert.equal(isOverdue(withoutProvider(), 401), false);
  });
});

describe('A node that was paused for over half the token timeout', () => {
  it('gets the consensus timeout anew if its lease leaves no time to receive joins', () =>
    assert.deepEqual(
      [785, 786].map((time) => cutOff(new LoneLease().gather(time))),
      [875, 786 + 600],
    ));

  it('notices that by a late token timeout', () =>
    assert.deepEqual(
      [850, 851].map((time) => cutOff(new LoneLease().visit(400).gather(time))),
      [870, 1451],
    ));

  it('notices that by a late check', () => {
    const until = (time: number): number | undefined =>
      cutOff(new LoneLease().gather(300).at(700).pause(time));
    assert.deepEqual([until(850), until(851)], [870, 1451]);
  });

  it('notices that in a further attempt before its check has run', () => {
    const again = (time: number): number | undefined =>
      cutOff(
        new LoneLease()
          .gather(300)
          .at(700)
          .pause(time + 1)
          .gather(time),
      );
    assert.deepEqual([again(850), again(851)], [870, 1451]);
  });

  it('keeps that time through further attempts, but not beyond the next ring', () => {
    assert.equal(cutOff(new LoneLease().gather(786).gather(796)), 1386);
    assert.equal(cutOff(new LoneLease().gather(786).install(THREE).visit(800).gather(860)), 870);
  });
});

describe('A node resigns', () => {
  it('at the second of two checks in a row that find quorum impossible', () => {
    const node = gathering().fail(2, 3).at(310).meet(1, 2).at(320).fail(2);
    assert.deepEqual(node.at(339).resignations, []);
    assert.deepEqual(node.at(340).resignations, [[1]]);
  });

  it('not for having declared itself failed', () =>
    assert.deepEqual(gathering().fail(1, 3).at(400).resignations, []));

  it('again after the next ring, by the same rule', () => {
    const node = gathering().fail(2, 3).at(320).install(THREE).gather().fail(2, 3);
    assert.deepEqual([node.at(330).resignations.length, node.at(340).resignations.length], [1, 2]);
  });

  it("by the provider's answer for the current round, which it asks once", () => {
    const node = new LoneLease();
    let [asked, isPossible] = [0, true];
    node.quorum!.possible = () => ++asked > 0 && isPossible;
    node.gather().at(100).install(THREE);
    isPossible = false;
    assert.deepEqual([node.gather().at(120).resignations, asked], [[THREE], 2]);
  });

  it('when it leaves, even with enough votes, and then checks no more', () => {
    const node = new LoneLease().gather(300);
    node.lease.relinquish();
    assert.deepEqual([node.resignations, cutOff(node)], [[[1]], undefined]);
    assert.doesNotThrow(() => withoutProvider().lease.relinquish());
  });

  it('at once when it is declared failed in a round, and the rest cannot be quorate', () => {
    const after = (node: LoneLease): unknown => {
      node.lease.declaredFailed(2, [2, 3]);
      return node.resignations;
    };
    assert.deepEqual(after(gathering().fail(2, 3)), [[1]]);
    assert.deepEqual(after(gathering().fail(2)), []);
    assert.deepEqual(after(new LoneLease().fail(2, 3)), []);
  });
});

describe('A node that receives packets of another ring', () => {
  type Packet = readonly [from: NodeId, sequence: number];

  function resigns(node: LoneLease, ...packets: Packet[]): boolean {
    for (const [from, sequence] of packets) node.lease.foreignPacketReceived(from, 2, sequence);
    return node.resignations.length > 0;
  }

  /** Node 2 has proposed a ring of nodes 2 and 3. */
  function leftOut(node: LoneLease = gathering(), by: NodeId = 2): LoneLease {
    node.lease.declaredFailed(by, [2, 3]);
    return node;
  }

  it('resigns if a majority of the members is on one such ring, and then asks for no grants', () => {
    assert.equal(resigns(gathering(), [2, 12], [3, 16]), false);
    const node = gathering();
    resigns(node, [2, 12], [3, 12]);
    node.renewals.length = 0;
    assert.deepEqual([node.resignations, node.at(400).renewals], [[[1]], []]);
  });

  it('stays if the others cannot be quorate, or it can be without them', () => {
    assert.equal(resigns(gathering(FIVE).fail(4, 5), [2, 12], [3, 12]), false);
    assert.equal(resigns(gathering().meet(1, 2, 3, 4), [2, 12], [3, 12]), false);
  });

  it('counts the nodes of the proposal that left it out, unless they have refused that', () => {
    assert.equal(resigns(leftOut(), [2, 12]), true);
    const node = leftOut();
    node.r.peers.failed.record(3, new Set([2]));
    assert.equal(resigns(node, [2, 12]), false);
  });

  it('judges only the first packet of each ring from a member', () => {
    const node = gathering();
    assert.deepEqual([resigns(node, [2, 12]), resigns(leftOut(node), [2, 12])], [false, false]);
    assert.equal(resigns(node, [2, 16]), true);
  });

  it('ignores packets outside a round, its own ones, and those of strangers', () => {
    assert.equal(resigns(new LoneLease(), [2, 12], [3, 12]), false);
    assert.equal(resigns(leftOut(gathering(), 1), [1, 12]), false);
    assert.equal(resigns(leftOut(gathering(), 4), [4, 12]), false);
  });

  it('ignores a ring that is older than its own, and not later than the one that it has lost', () => {
    const of = (own: number, sequence: number): boolean => {
      const node = leftOut();
      node.r.ring = { representative: 1, sequence: own };
      return resigns(node, [2, sequence]);
    };
    assert.deepEqual([of(8, 7), of(8, 8), of(16, 8), of(16, 9)], [false, true, false, true]);
  });

  it('forgets the packets and proposals of a round when a ring is installed', () => {
    const node = gathering();
    resigns(node, [3, 20]);
    assert.equal(resigns(leftOut(node).install(THREE).gather(), [2, 20]), false);
  });

  it('beside corosync counts the silent members too once its lease has ended, unless the sender is evicted', () => {
    const at = (time: number, node: LoneLease = besideCorosync()): boolean => {
      node.gather(305).at(time).r.peers.joinedAt.record(2, time);
      return resigns(node, [2, 12]);
    };
    assert.deepEqual([at(869), at(870)], [false, true]);
    assert.deepEqual([at(870, besideCorosync().fail(2)), at(870, new LoneLease())], [false, false]);
    const five = new LoneLease(FIVE);
    five.r.peers.ignoresRenewals.record(2, true);
    for (const id of [4, 5]) five.r.peers.joinedAt.record(id, 870);
    assert.equal(at(870, five), false);
  });
});

describe("Another member's lease", () => {
  it('protects it for the token and consensus timeouts, or for longer ones from before', () => {
    const { lease, r } = new LoneLease().visit(50).at(100);
    assert.deepEqual([lease.protects([2, 4]), lease.protects([4])], [850, 0]);
    r.failureTimeout.formerLeaseEnd = 2000;
    assert.deepEqual([lease.protects([2]), withoutProvider().lease.protects([2])], [1900, 0]);
  });

  it('is extended by a join for the consensus timeout, unless that member has declared a node failed', () => {
    const node = gathering().at(310);
    for (const id of [2, 3, 4]) node.r.peers.joinedAt.record(id, 310);
    node.r.peers.failed.record(3, new Set([2]));
    assert.deepEqual(
      [2, 3, 4].map((id) => node.at(909).lease.isExtended(id)),
      [true, false, false],
    );
    assert.equal(node.at(910).lease.isExtended(2), false);
  });

  it('is extended in a round until longer timeouts from before have ended', () => {
    const node = new LoneLease();
    node.r.failureTimeout.formerLeaseEnd = 400;
    assert.equal(node.lease.isExtended(2), false);
    node.gather(300);
    assert.deepEqual(
      [399, 400].map((time) => node.at(time).lease.isExtended(2)),
      [true, false],
    );
  });

  it('is awaited after an early eviction, by a ring that could be quorate without that member', () => {
    const evicting = (): LoneLease => new LoneLease().gather(300).at(870).install([1]);
    assert.deepEqual(
      [[1], [1, 2], THREE].map((nodes) => waits(evicting().meet(...nodes))),
      [0, 30, 0],
    );
    assert.deepEqual([evicting().lease.holdsBack, evicting().meet(1, 2).lease.holdsBack], [false, true]);
  });

  it('is awaited after an adopted eviction only if quorum was impossible in that round', () => {
    const adopting = (node: LoneLease): LoneLease => {
      node.fail(3).lease.adopted([3]);
      return node;
    };
    assert.equal(waits(adopting(gathering())), 0);
    assert.equal(waits(adopting(gathering().fail(2)).meet(1, 2)), 600);
    assert.equal(waits(adopting(gathering()).fail(2).install([1]).meet(1, 2)), 600);
    assert.equal(waits(adopting(gathering()).install([1, 2]).fail(2).install([1]).meet(1, 2)), 0);
  });

  it('is awaited together with later evictions, unless it has ended by then', () => {
    const second = (time: number, ...nodes: NodeId[]): number => {
      const node = gathering().fail(2, 3);
      node.lease.adopted([3]);
      node.at(time).r.token.lastAt = 200;
      node.lease.adopted([2]);
      return waits(node.install([1]).meet(...nodes));
    };
    assert.deepEqual([second(899, 1, 2), second(900, 1, 2), second(900, 1, 3)], [201, 0, 200]);
  });

  it('delays the ring of a node that is quorate alone by half a join timeout', () => {
    const holds = (node: LoneLease, tieBreakers: readonly NodeId[], evicted: NodeId[]): boolean[] => {
      node.quorum!.possible = (nodes) => nodes.some((id) => tieBreakers.includes(id));
      node
        .at(300)
        .fail(...evicted)
        .lease.evicted(evicted);
      return [309, 310].map((time) => node.at(time).lease.holdsBack);
    };
    assert.deepEqual(holds(gathering(), [1], [2, 3]), [true, false]);
    assert.deepEqual(holds(gathering(), [1], [3]), [false, false]);
    assert.deepEqual(holds(gathering(), [], [2, 3]), [false, false]);
    assert.deepEqual(holds(gathering(), [1, 2], [2, 3]), [false, false]);
    assert.deepEqual(holds(new LoneLease(), [1], [2, 3]), [false, false]);
  });
});

describe('The resignation of an evicted node', () => {
  /** Node 3 sends a join. */
  function joined(node: LoneLease, said: Partial<Join> = {}): LoneLease {
    const join = { nodeId: 3, systemFrom: 3, proc: node.r.membership.proc, failed: [], ringSequence: 8 };
    node.lease.joinReceived({ ...join, ...said });
    return node;
  }
  const after = (said: Partial<Join>): number => waits(joined(gathering(FIVE), said).fail(3));

  it('is awaited for the consensus timeout after its last join, if that counts this node', () => {
    assert.deepEqual(
      [after({}), after({ proc: [3] }), after({ failed: [2], unheard: [4, 5] })],
      [600, 600, 600],
    );
    assert.equal(waits(joined(joined(gathering()).at(400)).fail(3)), 600);
    assert.equal(waits(joined(gathering())), 0);
    assert.equal(waits(Object.assign(joined(gathering()).fail(3), { quorum: undefined })), 600);
  });

  it('is awaited for the margin if its join shows that it is about to lose quorum', () =>
    assert.deepEqual([after({ failed: [2, 4, 5] }), after({ failed: [1], unheard: [4, 5] })], [30, 30]));

  it('is not awaited if it leaves, or does without this node', () =>
    assert.deepEqual([after({ nodeId: 0 }), after({ failed: [3] }), after({ failed: [1] })], [0, 0, 0]));

  it('is brought forward by its later joins, but never put off', () => {
    const evicted = (): LoneLease => joined(gathering()).fail(3).at(400);
    assert.deepEqual([waits(joined(evicted())), waits(joined(evicted(), { failed: [1, 2] }))], [500, 30]);
    assert.equal(waits(joined(gathering().fail(3))), 0);
  });

  it('is awaited after a join or a keepalive only from a member, and in a round', () => {
    const keptAlive = (node: LoneLease): LoneLease => {
      node.lease.keepaliveReceived(3);
      return node;
    };
    for (const heard of [joined, keptAlive]) {
      const nodes = [gathering(), gathering([1, 2, 4]), new LoneLease()];
      assert.deepEqual(
        nodes.map((node) => waits(heard(node).fail(3))),
        [600, 0, 0],
      );
    }
  });

  it('is awaited for as long as its grant says, which it gets neither once evicted nor without a disk', () => {
    const asked = (node: LoneLease): unknown => {
      node.at(100).lease.renewalReceived(3, { value: 0, milliseconds: 0 });
      return [node.grants, waits(node.fail(3))];
    };
    assert.deepEqual(asked(new LoneLease()), [[{ to: 3, milliseconds: 600 }], 600]);
    assert.deepEqual(asked(new LoneLease().fail(3)), [[], 0]);
    const hung = new LoneLease();
    hung.r.absence.awaitsDisk = true;
    assert.deepEqual(asked(hung), [[], 0]);
  });

  it('is awaited beyond the next ring, unless it is a member of that', () => {
    assert.equal(waits(joined(gathering()).install([1]).meet(1, 2)), 600);
    assert.equal(waits(joined(gathering()).install(THREE).fail(3)), 0);
  });

  it('is proven by a later ring of its own, which ends the wait if no other is awaited', () => {
    const installs = (node: LoneLease, sequence: number = 9): boolean[] => [
      node.lease.foreignRingInstalled(3, sequence),
      node.lease.awaitsLeases,
    ];
    assert.deepEqual(installs(joined(gathering()).fail(3), 8), [false, true]);
    assert.deepEqual(installs(joined(gathering()).fail(3)), [true, false]);
    assert.deepEqual(installs(joined(gathering())), [false, false]);
    assert.deepEqual(installs(joined(gathering().fail(3))), [false, false]);
    assert.deepEqual(installs(joined(joined(gathering(FIVE)), { systemFrom: 4 }).fail(3, 4)), [false, true]);
    const after = (time: number): boolean => installs(joined(gathering()).at(time).install([1, 2]))[0]!;
    assert.deepEqual([after(899), after(900)], [true, false]);
  });
});
