import assert from 'node:assert/strict';
import { SlabPool, type NodeId } from '@coterie/contract';
import { EventQueue, SimulatedProcess } from '@coterie/testkit/simulation';
import type { TotemPorts, TotemSettings, TotemUpcalls } from '@coterie/totem';
import {
  decodeJoin,
  decodeTimedNotice,
  Notice,
  noticeOf,
  PacketType,
  RingContext,
  type Transitions,
} from '@coterie/totem/internal';
import { CONSENSUS, expectCase, JOIN, TOKEN } from './lone-lease.js';
import { defaults } from './simulation.js';

// All times are milliseconds.
const QUICK_CHECK = 10;
const CHECK = 250;
const NOTICE_LIFETIME = 8 * CHECK;
const OVERDUE = 1000;
const HUNG = 8000;

/** The ring sequences: the node's first and current ring, its next ring, and the ring of a restarted node. */
const OWN = 8;
const STEP = 4;
const RESTARTED = OWN + 1024;

/** Node 1 without the protocol: the test tells it what happens. Its disk stores nothing until `stored` is raised. */
class LoneNode {
  readonly r: RingContext;
  stored = OWN;
  isQuorate = false;
  isQuorumPossible = true;
  commitAge = 0;
  /** The callback of the write that the node awaits after it has left. */
  written: ((error?: Error) => void) | undefined;
  readonly events: { what: string; at: number; details?: unknown }[] = [];
  private readonly schedule = new EventQueue();
  private readonly process = new SimulatedProcess(this.schedule, 0);

  constructor(members: readonly NodeId[] = [1, 2, 3], settings: Partial<TotemSettings> = {}) {
    const { process } = this;
    const note = (what: string) => (details?: unknown) =>
      void this.events.push({ what, at: process.now(), details });
    const broadcast: TotemPorts['transport']['broadcast'] = ({ view }, offset, length) => {
      if (view.getUint8(offset + 3) === PacketType.join) {
        const { nodeId, ringSequence } = decodeJoin(view, offset, length).join!;
        note(nodeId === 0 ? 'leave' : 'join')(ringSequence);
      } else {
        const [name] = Object.entries(Notice).find(
          ([, letters]) => letters === noticeOf(view, offset, length),
        )!;
        note(name)(decodeTimedNotice(view, offset, length));
      }
      return true;
    };
    const ringIds = {
      load: () => OWN - 1,
      prepare: (sequence: number) => sequence <= this.stored,
      reserve: (_: number, written: LoneNode['written']) => void (this.written = written),
    };
    const log = { info: note('info'), warn: note('warn'), error: note('error') };
    const upcalls: Partial<TotemUpcalls> = {
      quorum: () => ({ possible: () => this.isQuorumPossible, resign: note('resign') }),
      isQuorate: () => this.isQuorate,
      commitAge: () => this.commitAge,
      fatal: note('fatal'),
    };
    const transitions: Partial<Transitions> = { resume: (step) => step(), gather: note('gather') };
    const r = (this.r = new RingContext(
      { ...defaults(members.length), token: TOKEN, consensus: CONSENSUS, join: JOIN, nodeId: 1, ...settings },
      { clock: process, timers: process, transport: { broadcast }, ringIds, log } as unknown as TotemPorts,
      upcalls as TotemUpcalls,
      undefined as never,
      transitions as Transitions,
      new SlabPool(4096, 4),
      {} as never,
    ));
    r.membership.proc = r.membership.members = r.membership.newMembers = members;
  }

  /** Runs the timers up to and including this time. */
  at(time: number): this {
    this.schedule.runFor(time - this.process.now());
    return this;
  }

  /** Begins to wait for the sequence of the next ring. */
  waiting(state: RingContext['state'] = 'operational'): this {
    this.r.state = state;
    assert.equal(this.r.disk.holdsNext, false);
    return this;
  }

  times(what: string): number[] {
    return this.events.filter((event) => event.what === what).map(({ at }) => at);
  }

  details(what: string): unknown[] {
    return this.events.filter((event) => event.what === what).map(({ details }) => details);
  }
}

function withSoundDisk(members?: readonly NodeId[]): LoneNode {
  return Object.assign(new LoneNode(members), { stored: Infinity });
}

describe('A node whose disk does not store the next ring sequence', () => {
  it('reports that after a second, or after half of a longer token timeout, and logs it once', () => {
    const node = new LoneNode().waiting();
    expectCase('before that time', node.at(OVERDUE - 1).r.disk.hung, []);
    expectCase('at that time', node.at(OVERDUE).r.disk.hung, [1]);
    expectCase('the notices', node.at(OVERDUE + CHECK).times('disk'), [OVERDUE, OVERDUE + CHECK]);
    expectCase('the log', node.details('error'), [
      `the disk has not stored the next ring id for ${OVERDUE} ms`,
    ]);
    const patient = new LoneNode([1, 2, 3], { token: 4 * OVERDUE }).waiting();
    expectCase('a long token timeout', patient.at(2 * OVERDUE).times('disk'), [2 * OVERDUE]);
  });

  it('counts from the first attempt, and logs the answer only if it was overdue', () => {
    const answered = (time: number): unknown => {
      const node = new LoneNode()
        .at(CHECK)
        .waiting()
        .at(2 * CHECK)
        .waiting()
        .at(CHECK + time);
      node.stored = Infinity;
      return [node.at(HUNG).details('info'), node.r.disk.hung];
    };
    expectCase('in time', answered(OVERDUE - 1), [[], []]);
    expectCase('overdue', answered(OVERDUE), [[`the disk has answered after ${OVERDUE + CHECK} ms`], []]);
  });

  it("believes another node's report about its disk for the lifetime of the notice", () => {
    const node = new LoneNode().at(CHECK);
    for (const id of [1, 2]) node.r.peers.diskNoticeAt.record(id, CHECK);
    expectCase('just before it expires', node.at(CHECK + NOTICE_LIFETIME - 1).r.disk.hung, [2]);
    expectCase('when it expires', node.at(CHECK + NOTICE_LIFETIME).r.disk.hung, []);
  });

  it('leaves only if it blocks a membership round', () => {
    const leaves = (node: LoneNode): number[] => node.at(2 * HUNG).times('resign');
    expectCase('while it gathers', leaves(new LoneNode().waiting('gather')), [OVERDUE]);
    expectCase('while it commits', leaves(new LoneNode().waiting('commit')), [OVERDUE]);
    expectCase('while its ring runs', leaves(new LoneNode().waiting()), []);
    const ended = new LoneNode().waiting();
    ended.r.disk.ringEnded();
    expectCase('after a member has ended the ring', leaves(ended), [OVERDUE]);
    const reserving = Object.assign(new LoneNode(), { stored: OWN + STEP });
    reserving.r.state = 'gather';
    reserving.r.disk.holds(RESTARTED);
    expectCase('if only a later sequence is missing', leaves(reserving), []);
  });

  it('stays until the disk counts as hung if the others have no majority without it', () => {
    const leaves = (node: LoneNode): number[] => node.waiting('gather').at(HUNG).times('resign');
    expectCase('one of two nodes', leaves(new LoneNode([1, 2])), [HUNG]);
    const node = new LoneNode();
    node.r.membership.declareFailed([3], 'consensusTimeout');
    expectCase('one of three, of which another has failed', leaves(node), [HUNG]);
    expectCase(
      'a commit that hangs already',
      leaves(Object.assign(new LoneNode([1, 2]), { commitAge: HUNG })),
      [OVERDUE],
    );
  });

  it('says goodbye once, a check after it has resigned, and begins a round alone when the disk answers', () => {
    const node = new LoneNode().waiting('gather').at(HUNG);
    expectCase(
      'the goodbye',
      [node.times('leave'), node.details('leave')],
      [[OVERDUE + CHECK], [OWN + STEP]],
    );
    node.stored = Infinity;
    const { absence, membership } = node.at(HUNG + CHECK).r;
    expectCase(
      'the rounds',
      [node.times('gather'), node.details('gather')],
      [
        [OVERDUE, HUNG + CHECK],
        ['withdrawal', 'withdrawal'],
      ],
    );
    expectCase('its state', [absence.awaitsDisk, membership.proc], [false, [1]]);
  });

  it('stops if the write fails after it has left', () => {
    const node = new LoneNode().waiting('gather').at(OVERDUE);
    const error = new Error('EIO');
    node.written!();
    expectCase('a write that succeeds', node.details('fatal'), []);
    node.written!(error);
    expectCase('a write that fails', node.details('fatal'), [error]);
  });
});

describe('A member lets a restarted node wait outside the ring', () => {
  const defers = (node: LoneNode, time = 0, from = 4, sequence = RESTARTED): boolean =>
    node.at(time).r.disk.defers(from, sequence);

  it('only while the ring runs, and only if the node is no member and its sequence is far ahead', () => {
    expectCase('a restarted node', defers(new LoneNode()), true);
    expectCase('a member', defers(new LoneNode(), 0, 2), false);
    expectCase('a sequence that is slightly ahead', defers(new LoneNode(), 0, 4, OWN + STEP), false);
    expectCase('during a round', defers(new LoneNode().waiting('gather')), false);
  });

  it('until its own disk has stored the sequence that follows', () => {
    expectCase('too low', defers(Object.assign(new LoneNode([1]), { stored: RESTARTED + STEP - 1 })), true);
    expectCase('high enough', defers(Object.assign(new LoneNode([1]), { stored: RESTARTED + STEP })), false);
  });

  it('for half the join timeout, so that the other members can reply, unless the ring has no quorum', () => {
    const node = withSoundDisk();
    expectCase('the first join', defers(node), true);
    expectCase('just before that time', defers(node, JOIN / 2 - 1), true);
    expectCase('at that time', defers(node, JOIN / 2), false);
    expectCase('without quorum', defers(Object.assign(withSoundDisk(), { isQuorumPossible: false })), false);
  });

  it("for as long as another member's reservation says, but at most for the lifetime of a notice", () => {
    for (const [milliseconds, until] of [
      [CHECK, CHECK],
      [HUNG, NOTICE_LIFETIME],
    ] as const) {
      const node = withSoundDisk();
      node.r.disk.reservationReceived(2, { sequence: RESTARTED, milliseconds });
      expectCase(`just before ${until} ms`, defers(node, until - 1), true);
      expectCase(`at ${until} ms`, defers(node, until), false);
    }
  });

  it('and tells the other members how long its disk may still take, and when the disk has answered', () => {
    const node = new LoneNode();
    defers(node);
    node.at(CHECK).stored = Infinity;
    const reservations = [HUNG, HUNG - CHECK, 0].map((milliseconds) => ({
      sequence: RESTARTED,
      milliseconds,
    }));
    assert.deepEqual(node.at(HUNG).details('reservation'), reservations);
  });

  it('and notices within a quick check that a sound disk has answered', () => {
    const node = new LoneNode();
    defers(node);
    node.at(QUICK_CHECK).stored = Infinity;
    assert.deepEqual(node.at(HUNG).times('reservation'), [0, 2 * QUICK_CHECK]);
  });

  it("and stores a sequence that it learns from a member's reservation, but not from its own", () => {
    const reservations = (node: LoneNode, from: NodeId): number => {
      node.r.disk.reservationReceived(from, { sequence: RESTARTED, milliseconds: 0 });
      return node.details('reservation').length;
    };
    expectCase('from a member', reservations(withSoundDisk(), 2), 1);
    expectCase('from itself', reservations(withSoundDisk(), 1), 0);
    expectCase('during a round', reservations(new LoneNode().waiting('gather'), 2), 0);
  });
});

describe('A restarted node', () => {
  it('repeats its join when a member of the running ring has stored its sequence, as long as it is alone', () => {
    const joins = (node: LoneNode, sequence: number, milliseconds = 0): number[] => {
      node.r.disk.reservationReceived(4, { sequence, milliseconds });
      return node.at(CHECK).times('join');
    };
    expectCase('its own sequence', joins(new LoneNode([1]), OWN), [JOIN]);
    expectCase('a lower sequence', joins(new LoneNode([1]), OWN - 1), []);
    expectCase('a higher sequence', joins(new LoneNode([1]), OWN + 1), []);
    expectCase('a disk that is still busy', joins(new LoneNode([1]), OWN, 1), []);
    expectCase('with other members', joins(new LoneNode(), OWN), []);
    expectCase('during a round', joins(new LoneNode([1]).waiting('gather'), OWN), []);
  });

  function deferred(node: LoneNode, from: NodeId = 2, sequence = OWN - 1, milliseconds = CHECK): LoneNode {
    node.r.disk.deferralReceived(from, { sequence, milliseconds });
    return node;
  }

  it('resigns for a deferral from an older ring, if the sender is a listed node outside its ring and it could be quorate', () => {
    const resigns = (node: LoneNode): boolean => node.times('resign').length > 0;
    expectCase('an older ring', resigns(deferred(new LoneNode([1]))), true);
    expectCase('during a round', resigns(deferred(new LoneNode([1]).waiting('gather'))), true);
    expectCase('a ring that is not older', resigns(deferred(new LoneNode([1]), 2, OWN)), false);
    expectCase('from a member', resigns(deferred(new LoneNode([1, 2]))), false);
    expectCase(
      'from an unlisted node',
      resigns(deferred(new LoneNode([1], { votes: new Map([[1, 1]]) }))),
      false,
    );
    expectCase(
      'without quorum',
      resigns(deferred(Object.assign(new LoneNode([1]), { isQuorumPossible: false }))),
      false,
    );
  });

  it('begins a round with the sender of a deferral, unless it is already in a round', () => {
    const round = (node: LoneNode): unknown => [deferred(node).details('gather'), node.r.membership.proc];
    expectCase('on its own ring', round(new LoneNode([1])), [['foreignRing'], [1, 2]]);
    expectCase('in a round', round(new LoneNode([1]).waiting('gather')), [[], [1]]);
  });

  it('obeys a deferral for at most the lifetime of a notice, and warns once for each wait', () => {
    const node = deferred(new LoneNode([1]));
    expectCase('the remaining time', node.at(CHECK - 1).r.disk.deferredFor, 1);
    expectCase(
      'a further deferral',
      deferred(node)
        .at(2 * CHECK - 1)
        .times('warn'),
      [0],
    );
    expectCase('a deferral after the wait', deferred(node, 2, OWN - 1, HUNG).times('warn'), [
      0,
      2 * CHECK - 1,
    ]);
    expectCase('a long deferral', node.r.disk.deferredFor, NOTICE_LIFETIME);
  });
});

describe('A node that waits for its disk sends deferrals', () => {
  const quorate = (): LoneNode => Object.assign(new LoneNode([1, 2]), { isQuorate: true });

  it('only while it is quorate', () => {
    const deferrals = (node: LoneNode): unknown => node.waiting().at(CHECK).details('deferral');
    expectCase('with quorum', deferrals(quorate()), [{ sequence: OWN, milliseconds: NOTICE_LIFETIME }]);
    expectCase('without quorum', deferrals(new LoneNode([1, 2])), []);
  });

  it('only once the token and consensus timeouts have passed since its last pause', () => {
    const sends = (sincePause: number): number[] => {
      const node = quorate();
      node.r.joins.pausedAt = CHECK - sincePause;
      return node.waiting().at(CHECK).times('deferral');
    };
    expectCase('just before that', sends(TOKEN + CONSENSUS - 1), []);
    expectCase('after that', sends(TOKEN + CONSENSUS), [CHECK]);
  });

  it('only until its token is overdue, unless it has begun a round', () => {
    const sends = (state: RingContext['state']): number[] => {
      const node = quorate();
      node.r.lease.renew(0, 0);
      return node
        .waiting(state)
        .at(2 * CHECK)
        .times('deferral');
    };
    expectCase('on a running ring', sends('operational'), [CHECK]);
    expectCase('in a round', sends('gather'), [CHECK, 2 * CHECK]);
  });
});
