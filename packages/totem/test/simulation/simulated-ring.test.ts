import assert from 'node:assert/strict';
import { explore } from '@coterie/test-support';
import {
  MCAST_PLAIN,
  MCAST_SIZE,
  McastHeader,
  OrfToken,
  PacketType,
  decodeCommitToken,
  decodeMcastHeader,
  decodeOrfToken,
  encodeOrfToken,
  orfTokenSize,
} from '@coterie/totem/internal';
import { violations } from '../evs-check.js';
import { joinOf } from '../played-ring.js';
import { defaults, World } from '../simulation.js';

/** Runs until all nodes are on one ring, and then until all members have every message. */
function settle(world: World, limit = 60_000): void {
  world.faults.loss = 0;
  world.faults.duplication = 0;
  world.filter = () => false;
  world.heal();
  const stable = world.schedule.runUntil(() => world.stable(), limit);
  assert.ok(stable, `no common ring:\n${world.lines.slice(-60).join('\n')}`);
  world.schedule.runFor(2000);
  world.chatting = false;
  world.schedule.runFor(5000);
  assert.ok(world.stable(), `not stable any more:\n${world.lines.slice(-60).join('\n')}`);
  assert.deepEqual(violations(world), []);
  for (const node of world.nodes.values()) {
    const own = new Set(
      node.log.flatMap((o) => (o.kind === 'deliver' && o.from === node.id ? [o.text] : [])),
    );
    const lost = node.sent.filter((text) => !own.has(text));
    assert.deepEqual(lost, [], `node ${node.id} did not get its own messages`);
  }
}

function chatter(world: World, every: number, size: number): void {
  const tick = (): void => {
    for (const node of world.nodes.values()) {
      if (node.pausedUntil <= world.schedule.now && world.random.next() < 0.5)
        node.send(world.random.below(size) + 20);
    }
    if (world.chatting) world.schedule.after(every, tick);
  };
  world.schedule.after(every, tick);
}

describe('the ring, simulated', function () {
  // The time in a run is virtual. Only a busy machine makes it slow.
  this.timeout(600_000);
  for (const count of [1, 2, 3, 5, 16]) {
    it(`forms with ${count} nodes and orders messages`, () => {
      const world = new World(
        count,
        Array.from({ length: count }, (_, i) => i + 1),
      );
      world.startAll();
      assert.ok(
        world.schedule.runUntil(() => world.stable(), 20_000),
        world.lines.slice(-40).join('\n'),
      );
      for (let i = 0; i < 200; i++) {
        for (const node of world.nodes.values()) assert.ok(node.send(10 + ((i * 97) % 5000)));
        world.schedule.runFor(5);
      }
      world.schedule.runFor(3000);
      settle(world);
      const counts = [...world.nodes.values()].map((n) => n.log.filter((o) => o.kind === 'deliver').length);
      assert.deepEqual(
        counts,
        Array.from({ length: count }, () => 200 * count),
      );
    });
  }

  it('forms soon after the last of eight connections is there, when the nodes start one after another', () => {
    const ids = [1, 2, 3, 4, 5, 6, 7, 8];
    for (let seed = 1; seed <= 60; seed++) {
      const world = new World(seed, ids);
      const starts = ids.map(() => world.random.below(500));
      // As with knet, two nodes hear each other a little later than they start.
      const ready = new Map(
        ids.flatMap((from) =>
          ids.map((to) => {
            const both = Math.max(starts[from - 1]!, starts[to - 1]!);
            return [`${from} ${to}`, both + world.random.below(50)] as const;
          }),
        ),
      );
      world.filter = (from, to) => world.schedule.now < ready.get(`${from} ${to}`)!;
      ids.forEach((id, i) => world.schedule.at(starts[i]!, () => void world.start(id)));
      world.schedule.runFor(Math.max(...ready.values()));
      const formed = world.schedule.runUntil(() => world.stable(), 1000);
      assert.ok(formed, `seed ${seed}:\n${world.lines.slice(-60).join('\n')}`);
    }
  });

  it('sends with the largest window that the configuration allows', () => {
    const world = new World(1, [1, 2], { ...quick, windowSize: 16_000, maxMessages: 16_000 });
    world.startAll();
    settle(world);
  });

  it('forms although forged joins have taken the ring sequences of its nodes far apart', () => {
    const world = new World(1, [1, 2, 3], quick);
    world.disks.set(2, 2 ** 50);
    world.startAll();
    settle(world);
    assert.ok(world.disks.get(1)! > 2 ** 50);
  });

  it('forms at once with slow disks, and continues while they store a higher ring sequence of another node', () => {
    const world = new World(1, [1, 2, 3], quick);
    world.diskDelay = 1200;
    for (const id of world.ids) world.disks.set(id, 100);
    const reserved = [1, 2, 3].map((id) => world.start(id));
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 5000),
      world.lines.join('\n'),
    );
    assert.ok(reserved.every(({ fatal }) => fatal === undefined));

    world.crash(3);
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 5000),
      world.lines.join('\n'),
    );
    world.disks.set(3, 10_000);
    world.start(3);
    const since = world.schedule.now;
    let interrupted: number | undefined;
    const back = () => {
      const { state } = world.nodes.get(1)!.totem;
      if (state !== 'operational') interrupted ??= world.schedule.now;
      return world.stable();
    };
    assert.ok(world.schedule.runUntil(back, 10_000), world.lines.slice(-60).join('\n'));
    assert.ok(
      interrupted! - since >= 1200,
      `the ring stood still from ${interrupted} on, ${since} at the start`,
    );
    assert.ok(world.schedule.now - interrupted! < 300, `for ${world.schedule.now - interrupted!} ms`);
  });

  it('uses no ring id that is not on the disk', () => {
    const world = new World(1, [1, 2], quick);
    world.diskDelay = 700;
    const used: string[] = [];
    world.filter = (from, _, bytes) => {
      if (bytes[3] !== PacketType.commitToken) return false;
      const token = decodeCommitToken(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length).token!;
      if (token.ringSequence > (world.disks.get(from) ?? 0)) used.push(`${from}: ${token.ringSequence}`);
      return false;
    };
    world.startAll();
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 20_000),
      world.lines.join('\n'),
    );
    assert.deepEqual(used, []);
  });

  for (const [title, deaf, mute, formed] of [
    ['forms though member 2 does not hear member 3', 2, 3, false],
    ['stays as it is when member 1 does not hear member 2 any more', 1, 2, true],
  ] as const) {
    it(`${title}, which gets the messages from the third`, () => {
      const world = new World(1, [1, 2, 3], quick);
      const cut = () => (world.filter = (from, to) => from === mute && to === deaf);
      if (!formed) cut();
      world.startAll();
      assert.ok(
        world.schedule.runUntil(() => world.stable(), 20_000),
        world.lines.join('\n'),
      );
      cut();
      const { ring, log } = world.nodes.get(deaf)!;
      const before = log.length;
      for (let i = 0; i < 20; i++) {
        assert.ok(world.nodes.get(mute)!.send(100));
        world.schedule.runFor(500);
      }
      assert.equal(log.slice(before).filter((seen) => seen.kind === 'deliver').length, 20);
      assert.deepEqual(world.nodes.get(deaf)!.ring, ring);
    });
  }

  it('passes the token on in the order of the commit token', () => {
    const world = new World(1, [1, 2, 3, 4], quick);
    const hops = new Set<string>();
    world.filter = (from, to, bytes) => {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
      // Node 1 has all members in its commit token: their ids begin at byte 41.
      if (bytes[3] === PacketType.commitToken && from === 1 && view.getUint32(37, true) === 4) {
        view.setUint32(41 + 4 * 2, 4, true);
        view.setUint32(41 + 4 * 3, 3, true);
      }
      if (bytes[3] === PacketType.orfToken && world.stable()) hops.add(`${from}>${to}`);
      return false;
    };
    world.startAll();
    assert.ok(
      world.schedule.runUntil(() => hops.size >= 4, 20_000),
      world.lines.join('\n'),
    );
    assert.deepEqual([...hops].sort(), ['1>2', '2>4', '3>1', '4>3']);
    assert.deepEqual(world.nodes.get(2)!.members, [1, 2, 3, 4]);
  });

  it('takes in a node that refuses commit tokens out of order, as those of the first release do', () => {
    const world = new World(1, [1, 2, 3, 4], quick);
    const ways = new Set<string>();
    const way = (bytes: Uint8Array) => {
      const { token } = decodeCommitToken(new DataView(bytes.buffer, bytes.byteOffset), 0, bytes.length);
      return token?.members ?? [];
    };
    let refused = 0;
    let broken = false;
    world.filter = (from, to, bytes) => {
      if (broken && from === 2 && to === 3) return true;
      if (bytes[3] !== PacketType.commitToken) return false;
      ways.add(way(bytes).join(' '));
      const old = to === 4 && world.nodes.get(4)?.incarnation === 2;
      if (!old || way(bytes).every((id, i, all) => i === 0 || id > all[i - 1]!)) return false;
      refused++;
      return true;
    };
    const settled = (limit: number) =>
      assert.ok(
        world.schedule.runUntil(() => world.stable(), limit),
        world.lines.join('\n'),
      );
    world.startAll();
    settled(5000);
    broken = true;
    world.schedule.runFor(1100);
    settled(3000);
    assert.ok(ways.has('1 2 4 3'), [...ways].join());
    broken = false;
    world.crash(4);
    world.schedule.runFor(3000);
    world.start(4);
    settled(3000);
    assert.ok(refused > 0);
  });

  it('warns of a token that was late but not lost, unless token_warning is 0', () => {
    for (const [tokenWarning, lines] of [
      [750, 1],
      [0, 0],
    ] as const) {
      const world = new World(1, [1, 2], { ...quick, token: 1000, tokenWarning });
      world.startAll();
      assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
      const [one, two] = [world.nodes.get(1)!, world.nodes.get(2)!];
      two.pausedUntil = world.schedule.now + 850;
      world.schedule.runFor(3000);
      const late = one.warnings.filter((line) =>
        /^the token has not been received for 7\d\d ms; the token timeout is 1000 ms$/.test(line),
      );
      assert.equal(late.length, lines, one.warnings.join());
      assert.ok(world.stable());
    }
  });

  it('ignores a node that uses the id of another, and logs it', () => {
    const world = new World(1, [1, 2, 3], quick);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const node = world.nodes.get(1)!;
    const bytes = joinOf(2, { ringSequence: 4, proc: [2, 3], failed: [1] });
    for (let i = 0; i < 100; i++) {
      node.receive(bytes, 3);
      world.schedule.runFor(100);
      assert.equal(node.totem.state, 'operational');
    }
    assert.deepEqual(node.errors, [
      'node 3 claims to be node 2, which has another address in the nodelist: its joins are ignored',
    ]);
  });

  it('ignores a LEAVE that a node sends under the id of another', () => {
    const world = new World(1, [1, 2, 3], quick);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const node = world.nodes.get(1)!;
    const ringSequence = node.ring!.sequence;
    const bytes = joinOf(2, { nodeId: 0, ringSequence, proc: [1, 3], failed: [2] });
    node.receive(bytes, 3);
    let drains = 0;
    node.onDrain = () => {
      if (drains++ === 0) node.receive(bytes, 3);
    };
    world.schedule.runFor(1000);
    assert.ok(drains > 1);
    assert.equal(node.errors.length, 1);
    assert.deepEqual(node.members, [1, 2, 3]);
    assert.ok(world.stable());
    node.onDrain = () => {
      node.onDrain = () => undefined;
      node.receive(bytes, 2);
    };
    assert.ok(world.schedule.runUntil(() => node.totem.state === 'gather', 1000));
  });

  it('passes on requests for messages that a node does not have', () => {
    const world = new World(1, [1, 2, 3], quick);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    const token = new OrfToken();
    let asked: number | undefined;
    let passedOn: number | undefined;
    world.filter = (from, to, bytes) => {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      if (bytes[3] !== PacketType.orfToken || decodeOrfToken(view, 0, bytes.length, token) !== undefined)
        return false;
      if (from === 3 && asked !== undefined) passedOn ??= token.rtrCount > 0 ? token.rtrSeq[0] : -1;
      if (to !== 3 || asked !== undefined) return false;
      // No node has sent the message with this number yet.
      asked = token.seq + 1;
      token.rtrRepresentative[0] = token.representative;
      token.rtrRingSequence[0] = token.ringSequence;
      token.rtrSeq[0] = asked;
      token.rtrCount = 1;
      const forged = new Uint8Array(orfTokenSize(1));
      encodeOrfToken(token, new DataView(forged.buffer), 0);
      world.schedule.after(0.1, () => world.nodes.get(3)!.receive(forged));
      return true;
    };
    assert.ok(world.schedule.runUntil(() => passedOn !== undefined, 5000));
    assert.equal(passedOn, asked);
  });

  it('puts the end of a message that a change of the ring has cut into a packet of its own', () => {
    const world = new World(1, [1, 2, 3], { ...quick, maxMessages: 1 });
    world.start(1);
    world.start(2);
    world.schedule.runFor(3000);
    const header = new McastHeader();
    const ends: number[] = [];
    let before = 0;
    let first = 0;
    world.filter = (from, to, bytes) => {
      const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
      if (from !== 1 || to !== 2 || bytes[3] !== PacketType.mcast) return false;
      assert.equal(decodeMcastHeader(view, 0, bytes.length, header), undefined);
      if (header.encapsulated !== MCAST_PLAIN) return false;
      const [goesOn, begun] = [view.getUint8(MCAST_SIZE + 4) !== 0, view.getUint8(MCAST_SIZE + 5) !== 0];
      const parts = view.getUint16(MCAST_SIZE + 6, true);
      first ||= header.ringSequence;
      if (header.ringSequence === first) before++;
      else if (begun && !(goesOn && parts === 1)) ends.push(parts);
      return false;
    };
    const node = world.nodes.get(1)!;
    assert.ok(node.send(20_000));
    for (let i = 0; i < 20; i++) assert.ok(node.send(60));
    assert.ok(world.schedule.runUntil(() => before > 2, 3000));
    world.start(3);
    assert.ok(world.schedule.runUntil(() => world.stable() && ends.length > 0, 20_000));
    assert.deepEqual(ends, [1]);
  });

  it('sends messages that are left from synchronisation after its end', () => {
    const world = new World(1, [1, 2], { ...quick, maxMessages: 1 });
    world.startAll();
    const node = world.nodes.get(1)!;
    const text = (i: number) => new TextEncoder().encode(`late ${i}\0`);
    assert.ok(
      world.schedule.runUntil(() => node.totem.state === 'operational' && node.members.length === 2, 20_000),
    );
    assert.ok(!node.synchronised);
    for (let i = 0; i < 30; i++)
      assert.ok(node.totem.multicast('a', new Uint8Array([...text(i), ...Buffer.alloc(1000)])));
    world.schedule.runFor(5000);
    for (const { log } of world.nodes.values())
      assert.equal(
        log.filter((event) => event.kind === 'deliver' && event.text.startsWith('late')).length,
        30,
      );
  });

  it('installs a ring at the fourth token without requests, and not before (totemsrp message_handler_orf_token)', () => {
    const world = new World(1, [1, 2], quick);
    let tokens = 0;
    world.filter = (_, to, bytes) => {
      const idle = bytes[3] === PacketType.orfToken && world.nodes.get(1)?.totem.state === 'recovery';
      if (to === 1 && idle) tokens++;
      return false;
    };
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    assert.equal(tokens, 4);
  });

  it('sends joins although send_join delays them for longer than the join timeout', () => {
    const world = new World(1, [1, 2, 3], { ...quick, join: 50, sendJoin: 80 });
    world.random.below = (limit) => limit - 1;
    world.startAll();
    settle(world);
  });

  explore('keeps extended virtual synchrony through faults', 5, (seed) => {
    const world = new World(seed, [1, 2, 3, 4, 5].slice(0, 2 + (seed % 4)), quick);
    world.packets = true;
    throughFaults(world, 900);
  });

  explore('keeps messages of many packets whole through faults', 4, (seed) => {
    const world = new World(seed, [1, 2, 3, 4, 5].slice(0, 2 + (seed % 4)), quick);
    throughFaults(world, seed % 2 === 0 ? 9000 : 900);
  });

  it('removes a node at once when it sends a LEAVE', () => {
    const world = new World(1, [1, 2, 3]);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    for (const leaver of [2, 1]) {
      world.nodes.get(leaver)!.totem.leave();
      world.crash(leaver);
      assert.ok(
        world.schedule.runUntil(() => world.stable(), 200),
        world.lines.slice(-20).join('\n'),
      );
    }
    assert.deepEqual(world.nodes.get(3)!.members, [3]);
  });

  it('replaces a crashed node within token and consensus timeouts', () => {
    const world = new World(2, [1, 2, 3]);
    const { token, consensus } = defaults(3);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    world.crash(1);
    assert.ok(world.schedule.runUntil(() => world.stable(), token + consensus + 1000));
    world.start(1);
    assert.ok(world.schedule.runUntil(() => world.stable(), 1000));
  });

  it('merges healed partitions within seconds, idle or busy', () => {
    for (const busy of [false, true]) {
      const world = new World(3, [1, 2, 3, 4]);
      world.startAll();
      assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
      if (busy) chatter(world, 3, 900);
      world.partition([1, 3], [2, 4]);
      assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
      world.heal();
      assert.ok(
        world.schedule.runUntil(() => world.stable(), 5000),
        world.lines.slice(-20).join('\n'),
      );
    }
  });

  it('removes a node that no message reaches, and takes it back when they do', () => {
    const world = new World(4, [1, 2, 3], { ...quick, failRecvConst: 100 });
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    chatter(world, 3, 900);
    world.filter = (_, to, bytes) => to === 2 && bytes[3] === PacketType.mcast;
    const alone = () => world.nodes.get(2)!.members.length === 1;
    assert.ok(world.schedule.runUntil(alone, 20_000), world.lines.slice(-20).join('\n'));
    settle(world, 5000);
  });

  it('recovers more messages than its window holds when each member sends them again', () => {
    const world = new World(6, [1, 2, 3, 4, 5, 6, 7], {
      ...quick,
      windowSize: 1000,
      maxMessages: 500,
      failRecvConst: 1e6,
    });
    world.packets = true;
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    // Node 4 lacks these messages, so the others have to keep them.
    world.filter = (_, to, bytes) => to === 4 && bytes[3] === PacketType.mcast;
    for (let i = 0; i < 50; i++) {
      for (const id of [1, 2, 3]) for (let k = 0; k < 60; k++) world.nodes.get(id)!.send(20);
      world.schedule.runFor(20);
    }
    world.filter = () => false;
    world.crash(5);
    assert.ok(
      world.schedule.runUntil(() => world.stable(), 20_000),
      world.lines.slice(-20).join('\n'),
    );
    assert.deepEqual(violations(world), []);
  });

  for (const [title, sides, windows, loss] of [
    ['a ring whose network loses packets', [[1, 2, 3, 4]], {}, 0.02],
    [
      'each of two rings that merge',
      [
        [1, 2, 3],
        [4, 5, 6],
      ],
      { windowSize: 1000, maxMessages: 500 },
      0,
    ],
    [
      'each of five rings that merge',
      [0, 3, 6, 9, 12].map((last) => [last + 1, last + 2, last + 3]),
      { windowSize: 1000, maxMessages: 500 },
      0,
    ],
  ] as const) {
    it(`recovers as many messages as may wait for a member of ${title}`, () => {
      const world = new World(1, sides.flat(), { ...quick, ...windows, failRecvConst: 1e6 });
      world.packets = true;
      world.partition(...sides);
      world.startAll();
      assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
      // The third node of each side lacks these messages. The ring stops when it may keep no more of them.
      world.filter = (_, to, bytes) => sides.some((side) => side[2] === to) && bytes[3] === PacketType.mcast;
      for (let i = 0; i < 300; i++) {
        for (const [id] of sides) for (let k = 0; k < 60; k++) world.nodes.get(id)!.send(20);
        world.schedule.runFor(20);
      }
      if (sides.length === 1) world.crash(4);
      else world.heal();
      assert.ok(world.schedule.runUntil(() => world.nodes.get(1)!.totem.state === 'recovery', 20_000));
      world.filter = () => false;
      world.faults.loss = loss;
      assert.ok(
        world.schedule.runUntil(() => world.stable(), 60_000),
        world.lines.slice(-20).join('\n'),
      );
      assert.deepEqual(violations(world), []);
    });
  }

  it('holds the token while no messages are sent, and sends a new one at once', () => {
    const world = new World(4, [1, 2, 3]);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    world.schedule.runFor(2000);
    let packets = 0;
    world.filter = () => (packets++, false);
    world.schedule.runFor(10_000);
    assert.ok(packets < 200, `${packets} packets in ten idle seconds`);
    for (const id of [1, 2, 3]) {
      const seen = world.nodes.get(2)!.log.length;
      assert.ok(world.nodes.get(id)!.send(100));
      assert.ok(
        world.schedule.runUntil(() => world.nodes.get(2)!.log.length > seen, 5),
        `node ${id} waited`,
      );
      world.schedule.runFor(2000);
    }
  });

  it('survives packets that are corrupted in transit', () => {
    for (let seed = 1; seed <= 6; seed++) {
      const world = new World(seed, [1, 2, 3], quick);
      world.startAll();
      chatter(world, 5, 3000);
      world.filter = (_, to, bytes) => {
        if (world.random.next() < 0.05) {
          const changed = bytes.slice(0, 1 + world.random.below(bytes.length));
          for (let i = 0; i < 3; i++) changed[world.random.below(changed.length)] = world.random.below(256);
          world.nodes.get(to)?.receive(changed);
        }
        return false;
      };
      world.schedule.runFor(5000);
      for (const node of world.nodes.values()) assert.equal(node.fatal, undefined);
    }
  });

  it('keeps the first of two messages that claim one place in the order, and logs it', () => {
    const world = new World(6, [1, 2], quick);
    world.startAll();
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    world.filter = (_, to, bytes) => {
      if (bytes[3] !== 1) return false;
      const forged = bytes.slice();
      forged[forged.length - 1]! ^= 1;
      world.schedule.after(0.2, () => world.nodes.get(to)?.receive(forged));
      return false;
    };
    const node = world.nodes.get(2)!;
    const { sequence } = node.ring!;
    world.nodes.get(1)!.send(100);
    world.schedule.runFor(20);
    world.filter = () => false;
    assert.equal(node.log.filter(({ kind }) => kind === 'deliver').length, 1);
    assert.deepEqual(
      node.errors.map((message) => /two different messages of node 1/.test(message)),
      [true],
    );
    // A member may wait for a message that is not in the order, so the nodes form a new ring.
    assert.ok(world.schedule.runUntil(() => world.stable() && node.ring!.sequence > sequence, 5000));
  });
});

const quick = { token: 1000, tokenRetransmit: 238, hold: 180, consensus: 1200 };

/** Random crashes, partitions, losses, pauses and restarts, and then no more of them. */
function throughFaults(world: World, size: number): void {
  const { random, schedule, ids } = world;
  world.startAll();
  chatter(world, 3, size);
  for (let step = 0; step < 8; step++) {
    schedule.runFor(200 + random.below(3000));
    const victim = ids[random.below(ids.length)]!;
    switch (random.below(6)) {
      case 0:
        if (world.nodes.has(victim)) world.crash(victim);
        break;
      case 1: {
        const side = ids.filter(() => random.next() < 0.5);
        world.partition(
          side,
          ids.filter((id) => !side.includes(id)),
        );
        break;
      }
      case 2:
        world.faults.loss = random.next() * 0.2;
        world.faults.duplication = random.next() * 0.2;
        world.faults.jitter = random.next() * 5;
        break;
      case 3:
        world.heal();
        world.faults.loss = 0;
        break;
      case 4: {
        const node = world.nodes.get(victim);
        if (node !== undefined) node.pausedUntil = schedule.now + random.below(5000);
        break;
      }
      default:
        for (const id of ids) if (!world.nodes.has(id)) world.start(id);
    }
  }
  for (const id of ids) if (!world.nodes.has(id)) world.start(id);
  settle(world);
}
