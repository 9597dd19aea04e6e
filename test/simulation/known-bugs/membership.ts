/** B: who is on the ring, and what of the old ring gets into the new one. */
import assert from 'node:assert/strict';
import { PacketType, encodeJoin, joinSize } from '@coterie/totem/internal';
import type { KnownBug } from './known-bug.js';
import {
  duplicateCommitTokens,
  fullPackets,
  gap,
  recoverAgain,
  recoverMany,
  restartInRecovery,
} from './recovery.js';
import {
  changes,
  gathers,
  holds,
  programs,
  settle,
  started,
  timing,
  tokenIn,
  typeOf,
  watched,
} from './ring.js';

export const rows: readonly KnownBug[] = [
  {
    row: 'B1',
    symptom: 'Old joins repeatedly interrupted two halves that were merging.',
    scenarios: [
      {
        name: 'two of three nodes merge when the cut heals as both consensus timeouts end',
        property: 'The nodes form one ring within twice the token and consensus timeouts.',
        finds: ['b1-accusing-joins-count'],
        run: healAtConsensus,
      },
      {
        name: 'a join from before the ring comes late',
        property: 'The ring does not change.',
        finds: ['b1-stale-joins-count'],
        run: lateJoins,
      },
    ],
  },
  {
    row: 'B2',
    symptom: 'A running ring ignored joins, so a new node waited for a token timeout.',
    scenarios: [
      {
        name: 'a join is answered at once by an idle ring',
        property: 'The answer leaves within 100 ms.',
        finds: ['b2-operational-ignores-joins'],
        run: answerJoin,
      },
    ],
  },
  {
    row: 'B4',
    symptom: 'The other nodes treated an orderly leave as a crash.',
    scenarios: [
      {
        name: 'two nodes go on at once when the third says goodbye',
        property: 'The other nodes have a new ring within a third of the token timeout.',
        finds: ['b4-leaves-without-goodbye', 'b4-goodbye-ignored'],
        run: leave,
      },
    ],
    remark:
      'The scenario runs on a simulated cluster. test/e2e/rings.test.ts checks with daemons that SIGTERM is an orderly leave.',
  },
  {
    row: 'B6',
    symptom:
      'A node that could not finish recovery accepted the token of another ring, which restarted nodes had formed under the same id.',
    scenarios: [
      {
        name: 'a token of the ring that is being left has no effect',
        property: 'A node in the gather state does not pass a token on.',
        finds: ['b6-token-accepted-in-gather'],
        run: tokenInGather,
      },
      {
        name: 'restarted nodes and one from a recovery that failed merge',
        property: 'No node ends, and all five form one ring.',
        finds: [],
        run: restartInRecovery,
      },
    ],
    remark: 'The second scenario has no planted bug: it shows that nothing else depends on the check.',
  },
  {
    row: 'B7',
    symptom:
      'When recovery began again, a node overwrote what it knew of the old ring, and messages were lost.',
    scenarios: [
      {
        name: 'recovery that fails up to four times in a row loses nothing',
        property:
          'The members of the old ring deliver the same messages, including their own (failure atomicity).',
        finds: ['b7-old-ring-forgotten', 'b7-old-aru-overwritten'],
        run: recoverAgain,
      },
    ],
  },
  {
    row: 'B8',
    symptom:
      'A duplicate of the commit token made the representative send a second first token, and the ring lost both.',
    scenarios: [
      {
        name: 'commit tokens that come up to five times give one token',
        property: 'Each ring has one first token, and becomes operational as early as without duplicates.',
        finds: ['b8-first-token-sent-again'],
        run: duplicateCommitTokens,
      },
    ],
  },
  {
    row: 'B9',
    symptom: 'Recovery hung if it had to retransmit more than 206 messages.',
    scenarios: [
      {
        name: 'recovery takes 200, 207, 1,000 and 5,000 messages',
        property:
          'The ring becomes operational, and the nodes that come from the old ring have delivered all messages.',
        finds: ['b9-recovery-queue-of-206'],
        run: recoverMany,
      },
    ],
  },
  {
    row: 'B10',
    symptom:
      'A gap in the recovered messages crashed nodes, lost messages and shifted the numbers of the new ring.',
    scenarios: [
      {
        name: 'a gap that a departed sender leaves is passed over',
        property:
          'After the gap, all nodes deliver the same messages, those of surviving nodes only (EVS 6.3), and the ring continues.',
        finds: ['b10-stops-at-gap', 'b10-delivers-behind-gap'],
        run: gap,
      },
    ],
  },
  {
    row: 'B11',
    symptom: 'Recovery adds a second header to messages, which made them longer than the MTU.',
    scenarios: [
      {
        name: 'recovery sends full packets again',
        property: 'No datagram is longer than netmtu.',
        finds: ['b11-no-room-for-second-header'],
        run: fullPackets,
      },
    ],
  },
  {
    row: 'B12',
    symptom: 'A node that had been paused handled all queued joins, each with a new membership round.',
    scenarios: [
      {
        name: 'a paused node comes back without thrashing',
        property:
          'The membership changes once after the pause, and the full ring is there within twice the token and consensus timeouts.',
        finds: ['b12-pause-unnoticed'],
        run: pause,
      },
      {
        name: 'the start of a node is no pause',
        property: 'The first ring forms without a warning about a pause, and joins count.',
        finds: ['b12-start-is-a-pause'],
        run: firstGather,
      },
    ],
  },
  {
    row: 'B13',
    symptom:
      'A node that restarted within a long token timeout counted as a node that had stayed on the ring.',
    scenarios: [
      {
        name: 'a node that restarts within the token timeout has come along from nowhere',
        property:
          'The transitional configurations of the others do not contain it, and programs see it leave and then join.',
        finds: ['b13-transitional-by-node-id'],
        run: quickRestart,
      },
    ],
  },
];

const patience = 2 * (timing.token + timing.consensus);

/** 500 schedules, the moments of healing up to 50 ms around the end of the consensus timeouts. */
async function healAtConsensus(): Promise<void> {
  for (let seed = 1; seed <= 500; seed++) {
    // No quorum provider: with one, the end of the lease would stop the accusations, and hide the bug.
    const c = await started({ nodes: 3, seed, config: { quorum: { provider: [] } } });
    // The further apart the two notice the loss of the token, the longer one is alone while the other still asks.
    c.network.latency = c.random.between(0.2, 20);
    await c.run(c.random.between(0, 500));
    c.network.partition([1], [2], [3]);
    c.crash(3);
    const [from, cut] = [c.trace.events.length, c.now];
    assert.ok(await c.runUntil(() => [1, 2].every((id) => gathers(c, id, from).length > 0), 2000, 5));
    await c.run(timing.consensus + c.random.between(-50, 50));
    c.network.heal();
    const healed = c.now;
    assert.ok(healed - cut < patience);
    assert.ok(
      await c.runUntil(() => c.stable, patience, 5),
      `seed ${seed}: no ring ${patience} ms after healing`,
    );
    holds(c);
  }
}

async function lateJoins(): Promise<void> {
  const c = await started({ nodes: 3 });
  const late: (() => void)[] = [];
  c.network.filter = (from, to, bytes) => {
    if (typeOf(bytes) === PacketType.join) late.push(() => c.network.carry(from, to, bytes, 0));
    return true;
  };
  c.crash(3);
  c.start(3);
  await settle(c);
  await c.run(100);
  assert.ok(late.length > 0);
  const from = c.trace.events.length;
  for (const arrive of late.splice(0)) arrive();
  await c.run(timing.token);
  assert.equal(changes(c, from), 0);
  holds(c);
}

async function answerJoin(): Promise<void> {
  const c = watched({ nodes: 3 });
  c.start(1, 2);
  await settle(c);
  await c.run(2000);
  const stranger = 3;
  const join = new DataView(new ArrayBuffer(joinSize(1, 0)));
  const said = { nodeId: stranger, systemFrom: stranger, proc: [stranger], failed: [], ringSequence: 1 };
  const length = encodeJoin(said, join, 0);
  let answered = false;
  c.network.filter = (from, _, bytes) => {
    answered ||= from === 1 && typeOf(bytes) === PacketType.join;
    return true;
  };
  c.network.carry(stranger, 1, new Uint8Array(join.buffer, 0, length), 0);
  assert.ok(await c.runUntil(() => answered, 100), 'no join in 100 ms');
}

async function leave(): Promise<void> {
  for (const leaver of [1, 2, 3]) {
    const c = await started({ nodes: 3 });
    await c.run(2000);
    c.leave(leaver);
    const rest = () => c.nodes.length === 2 && c.stable;
    assert.ok(await c.runUntil(rest, timing.token / 3), `${leaver} left, and the others have no ring yet`);
    holds(c);
  }
}

/** After a leave, the node gathers while the token is not overdue yet. */
async function tokenInGather(): Promise<void> {
  for (const end of ['crash', 'leave'] as const) await tokenInGatherAfter(end);
}

async function tokenInGatherAfter(end: 'crash' | 'leave'): Promise<void> {
  const c = await started({ nodes: 3 });
  let last: Uint8Array | undefined;
  c.network.filter = (_, to, bytes) => {
    if (to === 2 && tokenIn(bytes) !== undefined) last = bytes;
    return true;
  };
  await c.run(1000);
  c.crash(1);
  c[end](3);
  const from = c.trace.events.length;
  assert.ok(await c.runUntil(() => gathers(c, 2, from).length > 0, 2000));
  const next = last!.slice();
  const view = new DataView(next.buffer);
  view.setUint32(17, view.getUint32(17, true) + 3, true);
  let passed = 0;
  c.network.filter = (sender, _, bytes) => {
    if (sender === 2 && tokenIn(bytes) !== undefined) passed++;
    return true;
  };
  c.network.carry(1, 2, next, 0);
  await c.run(10);
  assert.equal(passed, 0);
  assert.equal(c.node(2).state, 'gather');
  await settle(c);
  holds(c);
}

async function pause(): Promise<void> {
  for (const times of [1.2, 3, 20]) {
    const c = await started({ nodes: 3 });
    const all = await programs(c);
    const chatter = () => {
      for (const program of all) if (!program.node.process.paused) program.say(50);
      c.schedule.after(20, chatter);
    };
    chatter();
    const end = c.now + times * timing.token;
    c.node(2).process.pause(times * timing.token);
    // Rounds of the others, whose joins wait for the node meanwhile.
    while (c.now + 5 * timing.token < end) {
      await c.run(timing.token);
      c.crash(3);
      c.start(3);
    }
    await c.run(end - c.now);
    const from = c.trace.events.length;
    assert.ok(
      await c.runUntil(() => c.stable, patience),
      `no full ring ${patience} ms after ${times} x token`,
    );
    await c.run(timing.token);
    const most = Math.max(...[1, 2, 3].map((id) => changes(c, from, id)));
    assert.ok(most <= 1, `${most} changes after a pause of ${times} x token`);
    assert.ok(c.stable);
    holds(c);
  }
}

async function firstGather(): Promise<void> {
  const c = await started({ nodes: 3, uptime: 1_000_000 });
  await c.run(2000);
  for (const { log } of c.nodes)
    assert.deepEqual(
      log.filter((line) => line.includes('paused')),
      [],
    );
  holds(c);
}

async function quickRestart(): Promise<void> {
  const c = await started({ nodes: 3, config: { totem: { token: 30_000 } } });
  const [watcher] = await programs(c);
  const from = c.trace.events.length;
  c.crash(2);
  await c.run(1000);
  c.start(2);
  await settle(c);
  await c.run(1000);
  const events = c.trace.events.slice(from);
  const along = events.filter((e) => e.kind === 'transitional' && e.node !== 2 && e.members.includes(2));
  assert.deepEqual(along, []);
  assert.deepEqual(
    watcher!.members.map(({ nodeId }) => nodeId),
    [1, 3],
  );
  const again = c.node(2).life;
  assert.equal(again, 2);
  holds(c);
}
