/** The scenarios of membership.ts in which a new ring recovers the messages of the old one. */
import assert from 'node:assert/strict';
import type { CpgProgram, SimulatedCluster, TraceEvent } from '@coterie/testkit';
import { PacketType } from '@coterie/totem/internal';
import { changes, heardAll, holds, programs, settle, started, tokenIn, typeOf } from './ring.js';

const packet = 1300;

export async function restartInRecovery(): Promise<void> {
  for (let seed = 1; seed <= 10; seed++) {
    const c = await started({ nodes: 5, seed });
    c.crash(3);
    c.crash(4);
    assert.ok(await c.runUntil(() => c.node(5).state === 'recovery', 5000));
    for (const id of [1, 2]) {
      c.crash(id);
      // So that the ring that they form may have the id of the one that node 5 recovers for.
      c.disk(id).damageRingId('older');
    }
    c.start(1, 2, 3, 4);
    assert.ok(await c.runUntil(() => c.stable, 20_000), `seed ${seed}: no common ring`);
    assert.equal(c.nodes.length, 5);
  }
}

/** Node 3 has got none of the messages that the nodes before it have said; node 4 is gone. */
async function behind(seed: number, messages: number): Promise<{ c: SimulatedCluster; all: CpgProgram[] }> {
  // The others have no majority without node 3, so it does not withdraw while it falls behind.
  const c = await started({ nodes: 4, seed, nodelist: { 3: { quorum_votes: 3 } } });
  const all = await programs(c);
  c.network.filter = (_, to, bytes) => to !== 3 || typeOf(bytes) !== PacketType.mcast;
  let originated = 0;
  watch(c, ({ kind }) => (originated += kind === 'originate' ? 1 : 0));
  while (originated < messages) {
    for (const program of all.slice(0, 2)) program.say(packet);
    await c.run(1);
  }
  c.crash(4);
  return { c, all: all.slice(0, 3) };
}

function watch(c: SimulatedCluster, observe: (event: TraceEvent) => void): void {
  c.trace.attach({ observe, finish: () => undefined });
}

export async function recoverAgain(): Promise<void> {
  for (let failures = 1; failures <= 4; failures++) {
    const { c, all } = await behind(failures, 60);
    let failed = 0;
    let before = '';
    watch(c, (event) => {
      if (event.kind !== 'state' || event.node !== 1) return;
      if (event.state === 'gather' && before === 'recovery') failed++;
      before = event.state;
    });
    const passes = new Map<string, boolean>();
    c.network.filter = (_, to, bytes) => {
      // Some tokens get through: messages are recovered, and then the ring fails.
      const cut = failed < failures && c.alive(to)?.state === 'recovery';
      const token = tokenIn(bytes);
      if (!cut || token === undefined) return true;
      // A token shares its fate with its retransmissions.
      const name = `${token.ringSequence}.${token.tokenSeq}`;
      if (!passes.has(name)) passes.set(name, c.random.chance(0.8));
      return passes.get(name)!;
    };
    await settle(c);
    assert.ok(failed >= failures, `recovery failed ${failed} times, not ${failures}`);
    await heardAll(c, all, all);
    holds(c);
  }
}

export async function duplicateCommitTokens(): Promise<void> {
  const durations: number[] = [];
  for (const copies of [1, 2, 3, 4, 5]) {
    const c = await started({ nodes: 3 });
    let first = 0;
    let forwarding = false;
    c.network.filter = (from, to, bytes) => {
      if (tokenIn(bytes)?.tokenSeq === 0) first++;
      if (!forwarding && typeOf(bytes) === PacketType.commitToken) {
        forwarding = true;
        for (let i = 1; i < copies; i++) c.network.carry(from, to, bytes, 0);
        forwarding = false;
      }
      return true;
    };
    const from = c.trace.events.length;
    const since = c.now;
    c.crash(3);
    await settle(c);
    durations.push(c.now - since);
    assert.equal(first, changes(c, from, 1), `with ${copies} copies of each commit token`);
    holds(c);
  }
  const [normal, ...others] = durations;
  assert.ok(Math.max(...others) < normal! + 10, `${durations.map((ms) => ms.toFixed(0)).join(', ')} ms`);
}

export async function recoverMany(): Promise<void> {
  for (const messages of [200, 207, 1000, 5000]) {
    const { c, all } = await behind(1, messages);
    c.network.calm();
    const from = c.trace.events.length;
    assert.ok(await c.runUntil(() => c.stable, 20_000, 5), `no ring with ${messages} messages to recover`);
    await heardAll(c, all, all);
    assert.equal(changes(c, from, 3), 1);
    holds(c);
  }
}

export async function gap(): Promise<void> {
  const c = await started({ nodes: 3 });
  const all = await programs(c);
  let missing: number | undefined;
  c.network.filter = (from, _, bytes) => {
    if (from !== 3 || typeOf(bytes) !== PacketType.mcast) return true;
    // The first packet reaches nobody.
    const seq = new DataView(bytes.buffer, bytes.byteOffset).getUint32(17, true);
    missing ??= seq;
    return seq !== missing;
  };
  const behind = new Set<number>();
  watch(c, (event) => {
    if (event.kind === 'originate' && missing !== undefined && event.seq > missing) behind.add(event.node);
  });
  for (let i = 0; i < 40; i++) for (const program of all) program.say(packet);
  const everybody = () => behind.has(1) && behind.has(2) && behind.has(3);
  assert.ok(await c.runUntil(everybody, 1000), 'nothing is sent behind the gap');
  c.crash(3);
  const survivors = all.slice(0, 2);
  await settle(c);
  for (const program of survivors) program.say(packet);
  await heardAll(c, survivors, survivors);
  for (const { heardLast } of survivors) assert.equal(heardLast.get(103), undefined);
  holds(c);
}

export async function fullPackets(): Promise<void> {
  const { c, all } = await behind(1, 30);
  let longest = 0;
  c.network.filter = (_from, _to, bytes) => {
    longest = Math.max(longest, bytes.length);
    return true;
  };
  for (const program of all) program.say(20_000);
  await settle(c);
  await heardAll(c, all, all);
  holds(c);
  assert.ok(longest > 1455, 'recovery sent no full packet again');
  assert.ok(longest <= 1500, `a datagram of ${longest} bytes`);
}
