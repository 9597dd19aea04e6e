import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/contract';
import { PacketType, type Join } from '@coterie/totem/internal';
import { commitBytes, commitToken, joinOf, PlayedRing } from './played-ring.js';

const TOKEN = 1000;
const JOIN = 50;
/** The sequence of a ring may be this much higher than the highest one heard of. */
const JUMP = 2 ** 32;

function hear(ring: PlayedRing, from: NodeId, said: Partial<Join> = {}): string {
  const { sequence } = ring.context.ring;
  ring.node.receive(joinOf(from, { proc: [1, 3], failed: [], ringSequence: sequence, ...said }));
  return ring.node.totem.state;
}

function installed(): PlayedRing {
  return new PlayedRing({ token: TOKEN, consensus: 1200, join: JOIN }).install();
}

describe('a join', () => {
  it('ends a ring if a member or a foreign node sends it', () => {
    assert.equal(hear(installed(), 1), 'gather');
    assert.equal(hear(installed(), 2, { proc: [2], ringSequence: 4 }), 'gather');
  });

  it('does not end a ring if it is older than the ring, declares this node failed, or names this node as its sender', () => {
    const ring = installed();
    const { sequence } = ring.context.ring;
    const received = ring.context.counters.memb_join_rx;
    assert.equal(hear(ring, 1, { ringSequence: sequence - 1 }), 'operational');
    assert.equal(hear(ring, 2, { proc: [2, 3], failed: [3] }), 'operational');
    assert.equal(ring.context.counters.memb_join_rx, received + 2);
    assert.equal(hear(ring, 3, { proc: [2, 3] }), 'operational');
    assert.equal(ring.context.counters.memb_join_rx, received + 2);
  });

  it('ends a recovery only if a member of the new ring sends it', () => {
    const ring = new PlayedRing();
    assert.equal(hear(ring, 2, { proc: [2] }), 'recovery');
    assert.equal(hear(ring, 1, { ringSequence: ring.ringSequence - 1 }), 'recovery');
    assert.equal(hear(ring, 1), 'gather');
  });

  it('raises the highest ring sequence', () => {
    const ring = installed();
    const next = ring.context.sequences.highest + JUMP;
    hear(ring, 1, { ringSequence: next });
    assert.equal(ring.context.sequences.highest, next);
    hear(ring, 1, { ringSequence: next - 1 });
    assert.equal(ring.context.sequences.highest, next);
  });

  it('raises the highest ring sequence step by step if its own is far higher, with one step in a token timeout, each twice the last', () => {
    const ring = installed();
    const { context, world } = ring;
    const first = context.sequences.highest;
    const steps = (...waits: number[]) =>
      waits.map((milliseconds) => {
        world.schedule.now += milliseconds;
        assert.equal(hear(ring, 1, { ringSequence: first + 100 * JUMP }), 'operational');
        return (context.sequences.highest - first) / JUMP;
      });
    assert.deepEqual(steps(0, TOKEN - 1, 2, TOKEN + 1, 2 * TOKEN + 1), [1, 1, 3, 7, 8]);
    assert.equal(context.counters.dropped.get('join_ring_seq'), 5);
    hear(ring, 1, { ringSequence: first + 8 * JUMP + JUMP + 1 });
    world.schedule.now += TOKEN + 1;
    hear(ring, 1, { ringSequence: first + 8 * JUMP + JUMP + 1 });
    assert.equal((context.sequences.highest - first - 1) / JUMP, 9, 'never beyond the claim');
  });

  for (const [pause, state] of [
    [0.7 * TOKEN, 'gather'],
    [0.7 * TOKEN + 1, 'operational'],
  ] as const) {
    it(`has an effect ${state === 'gather' ? 'at once after a pause of 0.7 token timeouts' : 'only some time after a longer pause'}`, () => {
      const ring = installed();
      const { schedule } = ring.world;
      // From its start on, the node reads the clock five times in a token timeout.
      const looked = schedule.now - (schedule.now % (TOKEN / 5));
      ring.node.pausedUntil = looked + pause;
      schedule.runFor(looked + pause - schedule.now);
      const { warnings } = ring.node;
      assert.equal(warnings.includes('this process was paused'), state === 'operational');
      assert.equal(hear(ring, 1), state);
      schedule.runFor(JOIN);
      assert.equal(hear(ring, 1), 'gather');
      const noticed = warnings.length;
      schedule.runFor(10 * TOKEN);
      assert.equal(warnings.length, noticed);
    });
  }
});

describe('a shorter token timeout', () => {
  it('is not taken for a pause', () => {
    const { context, node, world } = installed();
    world.schedule.runFor(TOKEN);
    context.settings = { ...context.settings, token: TOKEN / 10 };
    world.schedule.runFor(TOKEN);
    assert.ok(!node.warnings.includes('this process was paused'));
  });
});

describe('a join for a node that has lost its ring', () => {
  for (const [what, from, said, expected] of [
    [
      'adds the nodes that it names, whoever the sender',
      4,
      { proc: [3, 4, 5] },
      { proc: [1, 3, 4, 5], failed: [] },
    ],
    [
      'adds the failed nodes that it names, if a member sends it',
      1,
      { proc: [1, 2, 3], failed: [2] },
      { proc: [1, 2, 3], failed: [2] },
    ],
    [
      'does not add failed nodes if a stranger sends it',
      4,
      { proc: [3, 4], failed: [1] },
      { proc: [1, 3, 4], failed: [] },
    ],
    [
      'makes the node give up a member that has given it up',
      1,
      { proc: [1, 2, 3], failed: [3] },
      { proc: [1, 2, 3], failed: [1] },
    ],
    [
      'makes the node give up a stranger that has given it up',
      4,
      { proc: [3, 4], failed: [3] },
      { proc: [1, 3, 4], failed: [4] },
    ],
  ] as const) {
    it(what, () => {
      const ring = installed();
      ring.world.schedule.runFor(TOKEN + 1);
      assert.equal(hear(ring, from, said), 'gather');
      const { proc, failed } = ring.context.membership;
      assert.deepEqual({ proc, failed }, expected);
    });
  }

  it('is answered if it names new nodes', () => {
    const ring = installed();
    ring.world.schedule.runFor(TOKEN + 1);
    const answers = [0, 1, 2].map(() => {
      ring.heard();
      hear(ring, 4, { proc: [3, 4], failed: [1] });
      return ring.heard().others;
    });
    assert.deepEqual(answers, [[PacketType.join], [], []]);
  });

  it('is answered after a random delay if send_join is set', () => {
    const ring = new PlayedRing({ sendJoin: 40, join: JOIN }).install();
    assert.equal(hear(ring, 1), 'gather');
    assert.deepEqual(ring.heard().others, []);
    ring.world.schedule.runFor(40);
    assert.deepEqual(ring.heard().others, [PacketType.join]);
  });

  it('is awaited for a consensus timeout at most', () => {
    const ring = installed();
    ring.world.schedule.runFor(TOKEN + 1);
    ring.world.schedule.runFor(1200 + 10);
    assert.deepEqual(ring.node.members, [3]);
    assert.equal(ring.context.counters.consensus_timeouts, 1);
    assert.equal(ring.context.counters.continuous_gather, 0);
  });
});

describe('a commit token that comes back to the representative', () => {
  const wrong: [what: string, change: (ring: PlayedRing) => Uint8Array][] = [
    ['of another representative', ({ committed }) => commitBytes({ ...committed!, representative: 2 })],
    [
      'of another ring',
      ({ committed }) => commitBytes({ ...committed!, ringSequence: committed!.ringSequence + 4 }),
    ],
    ['without the entries of all members', ({ committed }) => commitBytes({ ...committed!, membIndex: 1 })],
    ['with more members', ({ ringSequence }) => commitToken(ringSequence, 3, [1, 2, 3])],
    ['with other members', ({ ringSequence }) => commitToken(ringSequence, 2, [1, 2])],
  ];
  for (const [what, change] of wrong) {
    it(`${what} does not begin the ring`, () => {
      const ring = new PlayedRing({}, 1);
      // The representative sends the first token when the complete commit token is back.
      ring.context.recovery!.tokenOriginated = false;
      ring.heard();
      ring.node.receive(change(ring));
      assert.equal(ring.heard().token, undefined);
      ring.node.receive(commitBytes(ring.committed!));
      assert.ok(ring.heard().token);
    });
  }
});

describe('the token timeout', () => {
  for (const [heartbeatFailuresAllowed, lost] of [
    [0, 1000],
    [2, 2 * 200 + 50],
    [5, 1000],
  ] as const) {
    it(`is ${lost} ms with heartbeat_failures_allowed ${heartbeatFailuresAllowed}`, () => {
      const timers = { token: TOKEN, tokenRetransmit: 200, maxNetworkDelay: 50 };
      const ring = new PlayedRing({ ...timers, heartbeatFailuresAllowed }).install();
      ring.world.schedule.runFor(lost - 1);
      assert.equal(ring.node.totem.state, 'operational');
      ring.world.schedule.runFor(2);
      assert.equal(ring.node.totem.state, 'gather');
      assert.equal(ring.context.counters.operational_token_lost, 1);
    });
  }

  it('also ends a recovery', () => {
    const ring = new PlayedRing({ token: TOKEN });
    ring.world.schedule.runFor(TOKEN + 1);
    assert.equal(ring.node.totem.state, 'gather');
    assert.equal(ring.context.counters.recovery_token_lost, 1);
  });
});
