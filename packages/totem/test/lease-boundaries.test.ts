import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '@coterie/totem';
import type { Join } from '@coterie/totem/internal';
import { CONSENSUS, expectCase, JOIN, LoneLease, SEND_JOIN, TOKEN } from './lone-lease.js';

const THREE = [1, 2, 3];
const FIVE = [1, 2, 3, 4, 5];

// All times are milliseconds. Unless a test says otherwise, the token was last here at 0.
/** The interval at which a node without the token checks its lease. */
const CHECK = TOKEN / 30;
/** A node ends its own lease this many checks before the others may evict it. */
const MARGIN_CHECKS = 3;
const MARGIN = MARGIN_CHECKS * CHECK;
/** The time for which a visit of the token protects a member from eviction. */
const LEASE = TOKEN + CONSENSUS;
/** When the token counts as lost, so that a membership round begins. */
const LOST = TOKEN;
/** When the node ends its own lease. */
const END = LEASE - MARGIN;
/** A time shortly before `END`, which leaves too little time to receive joins. */
const LATE = END - 2 * CHECK;
/** A time in the middle of a round, at which something arrives. */
const MEANWHILE = LOST + 10 * CHECK;
/** The time without a join after which a node counts as silent. */
const SILENCE = 4 * JOIN + SEND_JOIN;
/** The longest delay of a timer that does not count as a pause. */
const LONGEST_DELAY = TOKEN / 2;
/** A time by which every lease in these tests has ended. */
const MUCH_LATER = 3 * LEASE;

/** Returns the time of the first check at or after `time`, in a round that began at `start`. */
function firstCheck(start: number, time: number): number {
  return start + Math.ceil((time - start) / CHECK) * CHECK;
}

/** Returns when the node evicts the members that it has lost, or undefined if it never does. */
function cutOff(node: LoneLease): number | undefined {
  return node.at(MUCH_LATER).cutOffAt[0];
}

/** Returns for how many milliseconds the node waits for the leases of other nodes. */
function waits(node: LoneLease): number {
  const from = node.now;
  while (node.lease.awaitsLeases && node.now < MUCH_LATER) node.at(node.now + 1);
  return node.now - from;
}

/** Returns a node with a member that does not answer renewals. */
function withCorosync(settings?: Partial<TotemSettings>): LoneLease {
  const node = new LoneLease(THREE, settings);
  node.r.peers.ignoresRenewals.record(2, true);
  return node;
}

/** Returns a node that has just lost the token, and whose members grant all its renewals. */
function gathering(members: readonly NodeId[] = THREE): LoneLease {
  const node = new LoneLease(members);
  node.granting = members;
  return node.gather(LOST);
}

function withoutProvider(): LoneLease {
  return Object.assign(new LoneLease(), { quorum: undefined });
}

describe("A node's own lease", () => {
  it('ends a margin before the token and consensus timeouts have passed, and the node resigns at the next check', () => {
    const node = new LoneLease().gather(LOST).at(END + CHECK - 1);
    expectCase('the evictions', [node.cutOffAt, node.r.membership.failed], [[END], [2, 3]]);
    expectCase('resignations before the next check', node.resignations, []);
    expectCase('resignations at the next check', node.at(END + CHECK).resignations, [[1]]);
    expectCase('resignations much later', node.at(MUCH_LATER).resignations, [[1]]);
  });

  it('has a smaller margin if the join timeout is shorter than the interval of checks', () => {
    const join = CHECK / 2;
    assert.equal(cutOff(new LoneLease(THREE, { join }).gather(LOST)), LEASE - MARGIN_CHECKS * join);
  });

  it("counts from the last visit but one of the same ring's token", () => {
    const [first, second] = [100, 200];
    expectCase('two visits', cutOff(new LoneLease().visit(first).visit(second).gather(LOST)), first + END);
    expectCase('only one visit', cutOff(new LoneLease(THREE, {}, 1).gather(LOST)), LOST + CHECK);
    const changed = new LoneLease().visit(first).install(THREE).visit(second);
    expectCase('a new ring between the two visits', cutOff(changed.gather(LOST)), END);
  });

  it('does not apply without a quorum provider, in a ring of one, or after a ring has been installed', () => {
    const renewals = (node: LoneLease): unknown => node.gather(LOST).at(MUCH_LATER).renewals;
    expectCase('renewals without a provider', renewals(withoutProvider()), []);
    expectCase('renewals in a ring of one', renewals(new LoneLease([1]).meet(1, 2)), []);
    expectCase('the end in a ring of two', cutOff(new LoneLease([1, 2]).gather(LOST)), END);
    expectCase('the end after a new ring', cutOff(new LoneLease().gather(LOST).install(THREE)), undefined);
  });

  it('is extended by the grants of a majority, until a margin before the last grant expires', () => {
    const lastGrant = LEASE + 5 * JOIN;
    const node = new LoneLease();
    node.granting = [2];
    node.gather(LOST).at(lastGrant).granting = [];
    assert.equal(cutOff(node), lastGrant + CONSENSUS - MARGIN);
  });

  it('makes the node ask for grants as soon as a grant would outlast it', () => {
    const even = END - CONSENSUS;
    const renewals = (start: number): unknown => new LoneLease().gather(start).at(even + CHECK).renewals;
    const sentAt = (at: number): unknown => [2, 3].map((to) => ({ to, at }));
    expectCase('a round that begins earlier', renewals(even - CHECK), sentAt(even + CHECK));
    expectCase('a round that begins just after that time', renewals(even + 1), sentAt(even + 1));
    expectCase('a ring with corosync', withCorosync().gather(LOST).at(MUCH_LATER).renewals, []);
  });

  it('is not extended by grants from an earlier round, or from before quorum became impossible', () => {
    const hasGrant = ({ lease, now }: LoneLease): boolean => lease.renewals.expired([2], now).length === 0;
    expectCase('in the same round', hasGrant(gathering()), true);
    expectCase('after a new ring', hasGrant(gathering().install(THREE)), false);
    const minority = gathering(FIVE).fail(3, 4, 5);
    expectCase('after a check without possible quorum', hasGrant(minority.at(LOST + CHECK)), false);
  });

  it('counts from the last join in a ring with corosync, by the longer of the two timeouts with their margins', () => {
    const end = (consensus: number): number | undefined => {
      const node = withCorosync({ consensus }).gather(LOST).at(MEANWHILE);
      node.r.peers.joinedAt.record(2, MEANWHILE);
      return cutOff(node);
    };
    expectCase('a long consensus timeout', end(CONSENSUS), MEANWHILE + CONSENSUS - MARGIN);
    expectCase('a short consensus timeout', end(TOKEN), MEANWHILE + TOKEN + MARGIN);
  });

  it('lasts for two joins after the start of a round in a ring with corosync', () => {
    const start = END - CHECK;
    const end = (node: LoneLease): number | undefined => cutOff(node.visit(LATE).gather(start));
    expectCase('with corosync', end(withCorosync()), firstCheck(start, start + 2 * JOIN + SEND_JOIN));
    expectCase('without corosync', end(new LoneLease()), END);
  });

  it('does not end during recovery in a ring with corosync', () => {
    const end = (node: LoneLease): number | undefined => {
      node.gather(LOST).r.state = 'recovery';
      return cutOff(node);
    };
    expectCase('with corosync', end(withCorosync()), undefined);
    expectCase('without corosync', end(new LoneLease()), END);
  });

  it('also counts from the last join after the node has resigned, because the node then asks for no grants', () => {
    const resigned = (): LoneLease =>
      gathering()
        .fail(2, 3)
        .at(LOST + 2 * CHECK)
        .meet(1, 2, 3);
    const node = resigned().at(LATE);
    node.r.peers.joinedAt.record(2, LATE);
    expectCase('the resignations', node.resignations, [[1]]);
    expectCase('the end after a join', cutOff(node), LATE + CONSENSUS - MARGIN);
    expectCase('the end without a join', cutOff(resigned()), END);
    const recovering = resigned();
    recovering.r.state = 'recovery';
    expectCase('the end during recovery', cutOff(recovering), undefined);
  });

  it('makes a token overdue that arrives after the token timeout, on the same ring and with a provider', () => {
    const visit = 100;
    const isOverdue = (node: LoneLease, time: number): boolean => node.at(time).lease.tokenIsOverdue;
    expectCase('at the timeout', isOverdue(new LoneLease().visit(visit), visit + TOKEN), false);
    expectCase('after the timeout', isOverdue(new LoneLease().visit(visit), visit + TOKEN + 1), true);
    expectCase('on a new ring', isOverdue(new LoneLease().install(THREE), TOKEN + 1), false);
    expectCase('without a provider', isOverdue(withoutProvider(), TOKEN + 1), false);
  });
});

describe('A node that was paused for over half the token timeout', () => {
  /** The last time at which the lease leaves enough time to receive joins. */
  const IN_TIME = END - SILENCE;

  it('waits for the whole consensus timeout if its lease leaves no time to receive joins', () => {
    expectCase('just enough time', cutOff(new LoneLease().gather(IN_TIME)), firstCheck(IN_TIME, END));
    expectCase('too little time', cutOff(new LoneLease().gather(IN_TIME + 1)), IN_TIME + 1 + CONSENSUS);
  });

  /** Each way lets the node resume at the given time, after a timer that was due at `DUE`. */
  const DUE = LATE - LONGEST_DELAY;
  const ways: Record<string, (resumesAt: number) => LoneLease> = {
    'from a late token timeout': (time) => new LoneLease().visit(DUE - TOKEN).gather(time),
    'from a late check': (time) => new LoneLease().gather(LOST).at(DUE).pause(time),
    'in a further attempt to form a ring, before its check has run': (time) =>
      new LoneLease()
        .gather(LOST)
        .at(DUE)
        .pause(time + 1)
        .gather(time),
  };
  for (const [way, resume] of Object.entries(ways))
    it(`notices the pause ${way}`, () => {
      expectCase('a delay that is no pause', cutOff(resume(LATE)), END);
      expectCase('the shortest pause', cutOff(resume(LATE + 1)), LATE + 1 + CONSENSUS);
    });

  it('keeps the additional time through further attempts, but not beyond the next ring', () => {
    const resumedAt = IN_TIME + 1;
    const resumed = (): LoneLease => new LoneLease().gather(resumedAt);
    expectCase('a further attempt', cutOff(resumed().gather(resumedAt + CHECK)), resumedAt + CONSENSUS);
    expectCase(
      'a new ring',
      cutOff(
        resumed()
          .install(THREE)
          .visit(LATE)
          .gather(END - CHECK),
      ),
      END,
    );
  });
});

describe('A node resigns', () => {
  /** Returns the time of a check in the round that `gathering` begins. */
  const check = (number: number): number => LOST + number * CHECK;

  it('at the second of two consecutive checks that find quorum impossible', () => {
    // Quorum is impossible at the first check, possible at the second, and impossible from the third on.
    const node = gathering().fail(2, 3).at(check(1)).meet(1, 2).at(check(2)).fail(2);
    expectCase('before the fourth check', node.at(check(4) - 1).resignations, []);
    expectCase('at the fourth check', node.at(check(4)).resignations, [[1]]);
  });

  it('for a lack of votes, but not merely because it has declared itself failed', () =>
    assert.deepEqual(gathering().fail(1, 3).at(MEANWHILE).resignations, []));

  it('again after the next ring, by the same rule', () => {
    const node = gathering().fail(2, 3).at(check(2)).install(THREE).gather().fail(2, 3);
    expectCase('at the first check of the second round', node.at(check(3)).resignations.length, 1);
    expectCase('at the second check of the second round', node.at(check(4)).resignations.length, 2);
  });

  it("according to the provider's answer for the current round, for which it asks once", () => {
    const node = new LoneLease();
    let [asked, isPossible] = [0, true];
    node.quorum!.possible = () => ++asked > 0 && isPossible;
    node
      .gather()
      .at(10 * CHECK)
      .install(THREE);
    isPossible = false;
    expectCase('the resignations', node.gather().at(12 * CHECK).resignations, [THREE]);
    expectCase('the questions in two rounds', asked, 2);
  });

  it('when it leaves, even with enough votes, and then stops its checks', () => {
    const node = new LoneLease().gather(LOST);
    node.lease.relinquish();
    expectCase('the resignations', node.resignations, [[1]]);
    expectCase('the end of its lease', cutOff(node), undefined);
    assert.doesNotThrow(() => withoutProvider().lease.relinquish());
  });

  it('immediately if it is declared failed during a round, and the remaining nodes cannot be quorate', () => {
    const declared = (node: LoneLease): unknown => {
      node.lease.declaredFailed(2, [2, 3]);
      return node.resignations;
    };
    expectCase('a minority remains', declared(gathering().fail(2, 3)), [[1]]);
    expectCase('a majority remains', declared(gathering().fail(2)), []);
    expectCase('outside a round', declared(new LoneLease().fail(2, 3)), []);
  });
});

/** The ring sequence of a `LoneLease`, and those of three later rings. */
const [OWN_RING, NEXT_RING, SECOND_RING, THIRD_RING] = [8, 12, 16, 20];

describe('A node that receives packets of another ring', () => {
  type Packet = readonly [from: NodeId, sequence: number];
  const MAJORITY: Packet[] = [
    [2, NEXT_RING],
    [3, NEXT_RING],
  ];

  function resigns(node: LoneLease, ...packets: Packet[]): boolean {
    for (const [from, sequence] of packets) node.lease.foreignPacketReceived(from, 2, sequence);
    return node.resignations.length > 0;
  }

  /** Lets a node propose a ring of nodes 2 and 3. */
  function leftOut(node: LoneLease = gathering(), by: NodeId = 2): LoneLease {
    node.lease.declaredFailed(by, [2, 3]);
    return node;
  }

  it('resigns if a majority of the members is on one such ring, and then asks for no grants', () => {
    expectCase('two different rings', resigns(gathering(), [2, NEXT_RING], [3, SECOND_RING]), false);
    const node = gathering();
    resigns(node, ...MAJORITY);
    node.renewals.length = 0;
    expectCase('resignations with one ring', node.resignations, [[1]]);
    expectCase('later renewals', node.at(MEANWHILE).renewals, []);
  });

  it('does not resign if the other ring cannot be quorate, or if its own ring still can', () => {
    expectCase('two of five have moved on', resigns(gathering(FIVE).fail(4, 5), ...MAJORITY), false);
    expectCase('a new node has come', resigns(gathering().meet(1, 2, 3, 4), ...MAJORITY), false);
  });

  it('counts the nodes of the proposal that left it out, unless they have refused that proposal', () => {
    expectCase('node 3 has not refused', resigns(leftOut(), [2, NEXT_RING]), true);
    const node = leftOut();
    node.r.peers.failed.record(3, new Set([2]));
    expectCase('node 3 has declared node 2 failed', resigns(node, [2, NEXT_RING]), false);
  });

  it("judges only a member's first packet of each ring", () => {
    const node = gathering();
    expectCase('a packet before the proposal', resigns(node, [2, NEXT_RING]), false);
    expectCase('the same ring after the proposal', resigns(leftOut(node), [2, NEXT_RING]), false);
    expectCase('a further ring', resigns(node, [2, SECOND_RING]), true);
  });

  it('ignores packets outside a round, its own packets, and packets from nodes that are not members', () => {
    expectCase('outside a round', resigns(new LoneLease(), ...MAJORITY), false);
    expectCase('its own packet', resigns(leftOut(gathering(), 1), [1, NEXT_RING]), false);
    expectCase('not a member', resigns(leftOut(gathering(), 4), [4, NEXT_RING]), false);
  });

  it('ignores a ring that is older than its current ring, and not later than the ring that it has lost', () => {
    const cases: [label: string, current: number, foreign: number, resigns: boolean][] = [
      ['older than both', OWN_RING, OWN_RING - 1, false],
      ['as old as the current ring', OWN_RING, OWN_RING, true],
      ['as old as the lost ring, after a commit', SECOND_RING, OWN_RING, false],
      ['later than the lost ring, after a commit', SECOND_RING, OWN_RING + 1, true],
    ];
    for (const [label, current, foreign, expected] of cases) {
      const node = leftOut();
      node.r.ring = { representative: 1, sequence: current };
      expectCase(label, resigns(node, [2, foreign]), expected);
    }
  });

  it('forgets the packets and proposals of a round when a ring is installed', () => {
    const node = gathering();
    resigns(node, [3, THIRD_RING]);
    assert.equal(resigns(leftOut(node).install(THREE).gather(), [2, THIRD_RING]), false);
  });

  it('also counts the silent members once its lease has ended in a ring with corosync, unless the sender is evicted', () => {
    const resignsAt = (time: number, node: LoneLease): boolean => {
      // With this start, no check falls on the end of the lease, so only the packet can make the node resign.
      node
        .gather(LOST + CHECK / 2)
        .at(time)
        .r.peers.joinedAt.record(2, time);
      return resigns(node, [2, NEXT_RING]);
    };
    expectCase('before the end', resignsAt(END - 1, withCorosync()), false);
    expectCase('at the end', resignsAt(END, withCorosync()), true);
    expectCase('the sender is evicted', resignsAt(END, withCorosync().fail(2)), false);
    expectCase('without corosync', resignsAt(END, new LoneLease()), false);
    const five = new LoneLease(FIVE);
    five.r.peers.ignoresRenewals.record(2, true);
    for (const id of [4, 5]) five.r.peers.joinedAt.record(id, END);
    expectCase('a majority still sends joins', resignsAt(END, five), false);
  });
});

describe("Another member's lease", () => {
  it('protects it for the token and consensus timeouts, or until longer timeouts from before a reload have ended', () => {
    const [visit, now] = [50, 100];
    const { lease, r } = new LoneLease().visit(visit).at(now);
    expectCase('a member among the nodes', lease.protects([2, 4]), visit + LEASE - now);
    expectCase('no member among the nodes', lease.protects([4]), 0);
    r.failureTimeout.formerLeaseEnd = MUCH_LATER;
    expectCase('longer timeouts before', lease.protects([2]), MUCH_LATER - now);
    expectCase('without a provider', withoutProvider().lease.protects([2]), 0);
  });

  it('begins with the first token of a ring in recovery, and lasts until another ring is installed', () => {
    const node = gathering();
    node.r.membership.newMembers = [1, 4];
    expectCase('a commit alone', node.lease.protects([4]), 0);
    node.r.state = 'recovery';
    expectCase('a token in recovery', node.visit().lease.protects([4]), LEASE);
    node.r.membership.newMembers = [1, 5];
    expectCase('a further recovery', node.visit().lease.protects([4]), LEASE);
    expectCase('an installed ring without it', node.install([1, 5]).visit().lease.protects([4]), 0);
  });

  it('is extended by a join for the consensus timeout, unless that member has declared a node failed', () => {
    const node = gathering().at(MEANWHILE);
    for (const id of [2, 3, 4]) node.r.peers.joinedAt.record(id, MEANWHILE);
    node.r.peers.failed.record(3, new Set([2]));
    const { lease } = node.at(MEANWHILE + CONSENSUS - 1);
    expectCase('just before the timeout', lease.isExtended(2), true);
    expectCase('a member with a failed list', lease.isExtended(3), false);
    expectCase('not a member', lease.isExtended(4), false);
    expectCase('at the timeout', node.at(MEANWHILE + CONSENSUS).lease.isExtended(2), false);
  });

  it('is extended during a round until longer timeouts from before a reload have ended', () => {
    const node = new LoneLease();
    node.r.failureTimeout.formerLeaseEnd = MEANWHILE;
    expectCase('outside a round', node.lease.isExtended(2), false);
    expectCase(
      'just before their end',
      node
        .gather(LOST)
        .at(MEANWHILE - 1)
        .lease.isExtended(2),
      true,
    );
    expectCase('at their end', node.at(MEANWHILE).lease.isExtended(2), false);
  });

  it('delays a ring that could be quorate without that member, if the member was evicted early', () => {
    const meeting = (...nodes: NodeId[]): LoneLease =>
      new LoneLease()
        .gather(LOST)
        .at(END)
        .install([1])
        .meet(...nodes);
    expectCase('a ring without quorum', waits(meeting(1)), 0);
    expectCase('a quorate ring without node 3', waits(meeting(1, 2)), MARGIN);
    expectCase('a ring with all members', waits(meeting(1, 2, 3)), 0);
    expectCase('holds back a ring without quorum', meeting(1).lease.holdsBack, false);
    expectCase('holds back a quorate ring', meeting(1, 2).lease.holdsBack, true);
  });

  it('delays a ring after an adopted eviction only if quorum was impossible in that round', () => {
    const adopting = (node: LoneLease): LoneLease => {
      node.fail(3).lease.adopted([3]);
      return node;
    };
    const alone = (node: LoneLease): LoneLease => node.fail(2).install([1]).meet(1, 2);
    expectCase('always possible', waits(adopting(gathering())), 0);
    expectCase('impossible at the adoption', waits(adopting(gathering().fail(2)).meet(1, 2)), LEASE - LOST);
    expectCase('impossible later in the round', waits(alone(adopting(gathering()))), LEASE - LOST);
    expectCase('impossible in the next round', waits(alone(adopting(gathering()).install([1, 2]))), 0);
  });

  it('is merged with the leases of members that are evicted later, unless it has ended by then', () => {
    // The lease of node 3 ends at `LEASE`. That of node 2 counts from a later visit of the token.
    const visit = 200;
    const afterEvicting2 = (time: number, ring: NodeId[]): number => {
      const node = gathering().fail(2, 3);
      node.lease.adopted([3]);
      node.at(time).r.token.lastAt = visit;
      node.lease.adopted([2]);
      return waits(node.install([1]).meet(...ring));
    };
    expectCase(
      'a ring without node 3, whose lease had not ended',
      afterEvicting2(LEASE - 1, [1, 2]),
      visit + 1,
    );
    expectCase('a ring without node 3, whose lease had ended', afterEvicting2(LEASE, [1, 2]), 0);
    expectCase('a ring without node 2', afterEvicting2(LEASE, [1, 3]), visit);
  });

  it('delays the ring of a node that is quorate alone by half the join timeout', () => {
    /** Returns whether the node holds its ring back just before, and at, the end of that delay. */
    const holds = (node: LoneLease, tieBreakers: readonly NodeId[], evicted: NodeId[]): boolean[] => {
      node.quorum!.possible = (nodes) => nodes.some((id) => tieBreakers.includes(id));
      node
        .at(LOST)
        .fail(...evicted)
        .lease.evicted(evicted);
      return [LOST + JOIN / 2 - 1, LOST + JOIN / 2].map((time) => node.at(time).lease.holdsBack);
    };
    const NEVER = [false, false];
    expectCase('alone and quorate', holds(gathering(), [1], [2, 3]), [true, false]);
    expectCase('not alone', holds(gathering(), [1], [3]), NEVER);
    expectCase('not quorate', holds(gathering(), [], [2, 3]), NEVER);
    expectCase('the evicted nodes are quorate too', holds(gathering(), [1, 2], [2, 3]), NEVER);
    expectCase('outside a round', holds(new LoneLease(), [1], [2, 3]), NEVER);
  });
});

describe('A node that has evicted node 3 waits for its resignation', () => {
  /** Lets node 3 send a join. */
  function joined(node: LoneLease, said: Partial<Join> = {}): LoneLease {
    const { proc } = node.r.membership;
    node.lease.joinReceived({ nodeId: 3, systemFrom: 3, proc, failed: [], ringSequence: OWN_RING, ...said });
    return node;
  }
  const after = (said: Partial<Join>): number => waits(joined(gathering(FIVE), said).fail(3));

  it('for the consensus timeout after its last join, if that join counts on this node', () => {
    expectCase('an ordinary join', after({}), CONSENSUS);
    expectCase('a join that names only its sender', after({ proc: [3] }), CONSENSUS);
    expectCase('a join with failed and unheard nodes', after({ failed: [2], unheard: [4, 5] }), CONSENSUS);
    expectCase('a second join', waits(joined(joined(gathering()).at(MEANWHILE)).fail(3)), CONSENSUS);
    expectCase('no eviction', waits(joined(gathering())), 0);
    const node = Object.assign(joined(gathering()).fail(3), { quorum: undefined });
    expectCase('the provider is gone', waits(node), CONSENSUS);
  });

  it('for the margin if its join shows that it is about to lose quorum', () => {
    expectCase('it has declared a majority failed', after({ failed: [2, 4, 5] }), MARGIN);
    expectCase(
      'it has evicted this node, and hears a minority',
      after({ failed: [1], unheard: [4, 5] }),
      MARGIN,
    );
  });

  it('unless node 3 leaves, or continues without this node', () => {
    expectCase('it leaves', after({ nodeId: 0 }), 0);
    expectCase('it has declared itself failed', after({ failed: [3] }), 0);
    expectCase('it has declared this node failed', after({ failed: [1] }), 0);
  });

  it('for a time that joins after the eviction can shorten, but never extend', () => {
    const evicted = (): LoneLease => joined(gathering()).fail(3).at(MEANWHILE);
    expectCase('an ordinary join', waits(joined(evicted())), LOST + CONSENSUS - MEANWHILE);
    expectCase('a join without quorum', waits(joined(evicted(), { failed: [1, 2] })), MARGIN);
    expectCase('a first join', waits(joined(gathering().fail(3))), 0);
  });

  it('after a join or a keepalive only if node 3 was a member, and only during a round', () => {
    const keptAlive = (node: LoneLease): LoneLease => {
      node.lease.keepaliveReceived(3);
      return node;
    };
    for (const [packet, heard] of Object.entries({ join: joined, keepalive: keptAlive })) {
      expectCase(`a ${packet} of a member`, waits(heard(gathering()).fail(3)), CONSENSUS);
      expectCase(`a ${packet} of another node`, waits(heard(gathering([1, 2, 4])).fail(3)), 0);
      expectCase(`a ${packet} outside a round`, waits(heard(new LoneLease()).fail(3)), 0);
    }
  });

  it('for the length of its grant, which it refuses after the eviction and while its own disk hangs', () => {
    const asked = (node: LoneLease): unknown => {
      node.at(100).lease.renewalReceived(3, { askedAt: 0, milliseconds: 0 });
      return { grants: node.grants, waits: waits(node.fail(3)) };
    };
    const REFUSED = { grants: [], waits: 0 };
    expectCase('a member', asked(new LoneLease()), {
      grants: [{ to: 3, milliseconds: CONSENSUS }],
      waits: CONSENSUS,
    });
    expectCase('an evicted node', asked(new LoneLease().fail(3)), REFUSED);
    const hung = new LoneLease();
    hung.r.absence.awaitsDisk = true;
    expectCase('a hung disk', asked(hung), REFUSED);
  });

  it('beyond the next ring, unless node 3 is a member of that ring', () => {
    expectCase('a ring without node 3', waits(joined(gathering()).install([1]).meet(1, 2)), CONSENSUS);
    expectCase('a ring with node 3', waits(joined(gathering()).install(THREE).fail(3)), 0);
  });

  it('until node 3 installs a later ring, which ends the wait if no other resignation is pending', () => {
    const installs = (node: LoneLease, sequence: number = OWN_RING + 1) => ({
      endsWait: node.lease.foreignRingInstalled(3, sequence),
      stillWaits: node.lease.awaitsLeases,
    });
    const ENDED = { endsWait: true, stillWaits: false };
    const WAITING = { endsWait: false, stillWaits: true };
    const NO_WAIT = { endsWait: false, stillWaits: false };
    expectCase('a ring that is not later', installs(joined(gathering()).fail(3), OWN_RING), WAITING);
    expectCase('a later ring', installs(joined(gathering()).fail(3)), ENDED);
    expectCase('no eviction', installs(joined(gathering())), NO_WAIT);
    expectCase('no join before the eviction', installs(joined(gathering().fail(3))), NO_WAIT);
    const both = joined(joined(gathering(FIVE)), { systemFrom: 4 }).fail(3, 4);
    expectCase('node 4 has not resigned', installs(both), WAITING);
    const afterOwnRing = (time: number): unknown => installs(joined(gathering()).at(time).install([1, 2]));
    expectCase('its own ring just before the deadline', afterOwnRing(LOST + CONSENSUS - 1), ENDED);
    expectCase('its own ring at the deadline', afterOwnRing(LOST + CONSENSUS), NO_WAIT);
  });
});

describe('A member that restarts forgets its leases, so this node', () => {
  const BOOT = { proc: [2], failed: [], ringSequence: OWN_RING + 1 };
  const EXCLUSION = { proc: THREE, failed: [1], ringSequence: OWN_RING };

  /** Lets node 2 send these joins. */
  function heard(node: LoneLease, ...joins: Partial<Join>[]): LoneLease {
    for (const said of joins) node.lease.joinHeard({ nodeId: 2, systemFrom: 2, ...BOOT, ...said });
    return node;
  }
  /** Returns a node that has formed a ring of its own, because node 2 has sent this join. */
  const excluded = (said: Partial<Join> = {}): LoneLease =>
    heard(gathering(), { ...EXCLUSION, ...said }).install([1]);
  const waitsAfter = (node: LoneLease, ...joins: Partial<Join>[]): number =>
    waits(heard(node, ...joins).meet(1, 2));

  it('remembers the restart until the next ring, even if it commits to a later ring meanwhile', () => {
    const knows = (node: LoneLease): boolean => node.lease.restarts.members.has(2);
    const committed = heard(gathering(), BOOT);
    committed.r.ring = { representative: 1, sequence: OWN_RING + 8 };
    expectCase('a commit', knows(heard(committed, BOOT)), true);
    expectCase('the next ring', knows(heard(gathering(), BOOT).install(THREE)), false);
    expectCase('a join of the same ring', knows(heard(gathering(), { ringSequence: OWN_RING })), false);
    expectCase('a LEAVE', knows(heard(gathering(), { nodeId: 0 })), false);
    expectCase('a node that is not a member', knows(heard(gathering([1, 3, 4]), BOOT)), false);
  });

  it('treats a member that the last commit token left out like one that has restarted', () => {
    const knowsAfter = (committed: readonly NodeId[]): boolean => {
      const node = gathering();
      node.r.membership.newMembers = committed;
      return heard(node, { ringSequence: OWN_RING }).lease.restarts.members.has(2);
    };
    expectCase('left out', knowsAfter([1, 3]), true);
    expectCase('included', knowsAfter([1, 2]), false);
  });

  it('waits for the members with which that member has just continued without this node', () => {
    expectCase('a restart', waitsAfter(excluded(), BOOT), CONSENSUS);
    expectCase(
      'a second join',
      waitsAfter(heard(excluded(), BOOT).at(MEANWHILE), BOOT),
      LOST + CONSENSUS - MEANWHILE,
    );
    expectCase('a late restart', waitsAfter(excluded().at(LOST + LEASE - 1), BOOT), CONSENSUS);
    const repeated = heard(excluded().at(MEANWHILE), EXCLUSION).at(LOST + LEASE);
    expectCase('a restart after a repeated exclusion', waitsAfter(repeated, BOOT), CONSENSUS);
  });

  it('does not wait if that member has not restarted, or had no leases to forget', () => {
    expectCase('it still knows node 3', waitsAfter(excluded(), { proc: THREE }, BOOT), 0);
    expectCase(
      'it has evicted node 3 since',
      waitsAfter(excluded(), { ...EXCLUSION, failed: [1, 3] }, BOOT),
      0,
    );
    expectCase('it did not know node 3', waitsAfter(excluded({ proc: [1, 2] }), BOOT), 0);
    expectCase('it had not excluded this node', waitsAfter(excluded({ failed: [] }), BOOT), 0);
    expectCase('the exclusion is a lease ago', waitsAfter(excluded().at(LOST + LEASE), BOOT), 0);
    expectCase(
      'it was not a member',
      waitsAfter(heard(gathering([1, 3, 4]), EXCLUSION).install([1]), BOOT),
      0,
    );
    expectCase('node 3 is in the next ring', waits(heard(excluded(), BOOT).meet(1, 2, 3)), 0);
    expectCase('there is no provider', waitsAfter(Object.assign(excluded(), { quorum: undefined }), BOOT), 0);
  });
});
