import assert from 'node:assert/strict';
import type { Totem } from '@coterie/totem';
import { encodeGroupPrefix, MCAST_SIZE, PG_HEADER_SIZE, PacketType } from '@coterie/totem/internal';
import { type SimulatedNode, World } from './simulation.js';

const totemOf = (node: SimulatedNode) => node.totem as Totem;

/** A message of the simulation's users, which begins with its text. */
function text(name: string, length = name.length + 1): Uint8Array {
  const bytes = new Uint8Array(length);
  new TextEncoder().encodeInto(name, bytes);
  return bytes;
}

/** The texts that the node has delivered. */
function delivered(node: SimulatedNode): string[] {
  return node.log.flatMap((event) => (event.kind === 'deliver' ? [event.text] : []));
}

function started(ids: readonly number[], settings = {}): { world: World; nodes: SimulatedNode[] } {
  const world = new World(1, ids, settings);
  world.startAll();
  assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
  return { world, nodes: [...world.nodes.values()] };
}

describe('the ring with its process groups', () => {
  it('leaves room in each datagram for the header that recovery adds', () => {
    for (const netmtu of [1000, 1500, 4000, 65_536]) {
      const { world, nodes } = started([1, 2], { netmtu });
      let longest = 0;
      world.filter = (_from, _to, bytes) => {
        longest = Math.max(longest, bytes.length);
        return false;
      };
      assert.ok(nodes[0]!.send(100_000));
      world.schedule.runFor(3000);
      assert.equal(delivered(nodes[1]!).length, 1);
      assert.equal(longest, netmtu - MCAST_SIZE);
    }
  });

  it('has room for about 4 MiB of messages, and counts the packets in the queue', () => {
    const { nodes } = started([1, 2]);
    const totem = totemOf(nodes[0]!);
    const packets = () => ['reserved', 'queue_avail'].map((name) => totem.counters().get(`pg.msg_${name}`)!);
    const [none, all] = packets();
    assert.deepEqual([none, all], [0, Math.floor(2 ** 22 / (1500 - 2 * MCAST_SIZE))]);
    while (totem.multicast('a', text('a', 100_000)));
    const [taken, free] = packets();
    assert.equal(taken! + free!, all);
    assert.ok(free! < 100 && !totem.room(100_000) && totem.room(1000), `${free}`);
  });

  it('counts tokens, messages and changes of state', () => {
    const { world, nodes } = started([1, 2]);
    assert.ok(nodes[0]!.send(10));
    world.schedule.runFor(1000);
    const [one, two] = nodes.map((node) => totemOf(node).counters());
    const count = (name: string) => one!.get(`srp.${name}`)! + two!.get(`srp.${name}`)!;
    const rings = count('operational_entered');
    assert.ok(rings > 0);
    for (const state of ['gather', 'commit', 'recovery'])
      assert.ok(count(`${state}_entered`) >= rings, state);
    for (const packet of ['orf_token', 'memb_merge_detect', 'memb_join', 'mcast', 'memb_commit_token'])
      for (const way of ['tx', 'rx']) assert.ok(count(`${packet}_${way}`) > 0, `${packet} ${way}`);
  });

  it('counts the time since the last token', () => {
    const world = new World(1, [1, 2]);
    const totem = totemOf(world.start(1));
    const since = () => totem.counters().get('srp.time_since_token_last_received');
    world.schedule.now += 50;
    assert.equal(since(), 0, 'there was none yet');
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    totem.gather('interfaceChanged');
    const before = since()!;
    world.schedule.now += 70;
    assert.equal(since(), before + 70);
  });

  it('counts messages and packets that it cannot read, and continues', () => {
    const { world, nodes } = started([1, 2]);
    const counted = () =>
      [...totemOf(nodes[1]!).counters()].filter(([name]) => name.includes('rx_dropped.pg'));
    assert.deepEqual(counted(), []);
    const corrupt = (at: number) => {
      world.filter = (_from, _to, bytes) => {
        if (bytes[3] === PacketType.mcast) bytes[MCAST_SIZE + at] = 0xff;
        return false;
      };
      assert.ok(nodes[0]!.send(100));
      world.schedule.runFor(2000);
      world.filter = () => false;
    };
    // First the number of groups in the message's prefix, then the length of the packet's first part.
    corrupt(PG_HEADER_SIZE + 2 + 1);
    corrupt(PG_HEADER_SIZE + 1);
    assert.deepEqual(counted(), [
      ['srp.rx_dropped.pg_group', 1],
      ['srp.rx_dropped.pg_lengths', 1],
    ]);
    assert.ok(nodes[0]!.send(100));
    world.schedule.runFor(2000);
    assert.deepEqual(delivered(nodes[1]!), ['1/1/3']);
  });

  it('delivers a message that a change of the ring has cut in two, and the messages of synchronisation in between', () => {
    const { world, nodes } = started([1, 2, 3], { windowSize: 10, maxMessages: 10 });
    const sender = totemOf(nodes[0]!);
    assert.ok(sender.multicast('a', text('long', 100_000)));
    assert.ok(world.schedule.runUntil(() => sender.counters().get('pg.msg_reserved')! < 50, 1000));
    assert.ok(sender.counters().get('pg.msg_reserved')! > 10);
    world.crash(3);
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    for (const node of nodes.slice(0, 2)) assert.ok(node.send(10));
    world.schedule.runFor(2000);
    for (const node of nodes.slice(0, 2))
      assert.deepEqual(delivered(node).sort(), ['1/1/1', '2/1/1', 'long'], `node ${node.id}`);
  });

  it('sends the messages of synchronisation first, and ordinary messages only after its end', () => {
    const world = new World(1, [1]);
    const node = world.start(1);
    const totem = totemOf(node);
    const queued = () => totem.dump()['queued'] as { normal: number; trans: number };
    // This message fills a packet, so the packet is queued at once.
    const full = 1500 - 2 * MCAST_SIZE - PG_HEADER_SIZE - 2 - encodeGroupPrefix('a').length;
    assert.ok(totem.multicast('a', text('early', full)));
    assert.deepEqual([queued().normal, queued().trans], [0, 1], 'nothing is ordinary before the first ring');
    assert.ok(world.schedule.runUntil(() => node.ring !== undefined, 20_000));
    totem.contributed();
    assert.ok(totem.multicast('a', text('ordinary', full)));
    assert.deepEqual([queued().normal, queued().trans], [1, 2], 'the barrier is there, too');
    assert.ok(world.schedule.runUntil(() => world.stable(), 20_000));
    world.schedule.runFor(2000);
    assert.deepEqual(delivered(node), ['early', 'ordinary']);
  });
});
