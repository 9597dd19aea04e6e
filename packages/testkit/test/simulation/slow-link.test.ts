import assert from 'node:assert/strict';
import { CpgProgram, cluster, type SimulatedCluster } from '@coterie/testkit';

/** 10 Mbit/s, in bytes a millisecond. */
const RATE = 1250;
const SIZE = 10_000;
/** Milliseconds in which the ring finds the link's rate, and makes up for what its first bursts have lost. */
const WARM_UP = 6000;

/** Puts a switch port in front of a node: it forwards at {@link RATE}, and drops what would wait longer than `queue` milliseconds. */
function throttle(world: SimulatedCluster, node: number, queue: number): void {
  const { network } = world;
  const carry = network.carry.bind(network);
  let busyUntil = 0;
  network.carry = (from, to, bytes, lag, route) => {
    if (to !== node || from === node) return carry(from, to, bytes, lag, route);
    const wait = Math.max(lag, busyUntil - world.now) + bytes.length / RATE;
    if (wait > queue) return;
    busyUntil = world.now + wait;
    carry(from, to, bytes, wait, route);
  };
}

/** Three nodes with corosync's timeouts and knet's large frames. */
async function ring(): Promise<SimulatedCluster> {
  const config = { totem: { token: 3000, netmtu: 60_000 } };
  const world = cluster({ nodes: 3, transport: 'knet', config });
  world.start();
  await world.settled();
  return world;
}

/** Node 1 sends as much as it can. Returns the bytes a millisecond that a program on `node` receives after the warm-up. */
async function flood(
  world: SimulatedCluster,
  node: number,
  warmUp: number,
  duration: number,
): Promise<number> {
  const sender = new CpgProgram(world, world.node(1), 'g', 1);
  const receiver = new CpgProgram(world, world.node(node), 'g', 2);
  assert.ok(await world.runUntil(() => receiver.members.length === 2 && sender.state === 'joined'));
  const received: number[] = [];
  for (const time of [warmUp, duration]) {
    for (const end = world.now + time; world.now < end; await world.run(5))
      while (sender.sent - (sender.heardLast.get(sender.pid) ?? 0) < 100) assert.ok(sender.say(SIZE));
    received.push(SIZE * (receiver.heardLast.get(sender.pid) ?? 0));
  }
  return (received[1]! - received[0]!) / duration;
}

describe('a ring at full load', function () {
  this.timeout(600_000);

  for (const [node, queue] of [
    [2, 100],
    [3, 60],
  ] as const) {
    it(`fills the 10 Mbit/s of node ${node} with messages, although its queue holds only ${queue} ms`, async () => {
      const world = await ring();
      throttle(world, node, queue);
      const rate = await flood(world, node, WARM_UP, 6000);
      assert.ok(rate > 0.75 * RATE, `${rate} bytes a millisecond`);
    });
  }

  it('keeps its window on a distant link that loses packets', async () => {
    const rates: number[] = [];
    for (const rate of [0, 0.002]) {
      const world = await ring();
      world.network.latency = 20;
      world.leave(2);
      await world.settled();
      world.network.losses.push({ rate, to: 3 });
      rates.push(await flood(world, 3, 0, 1000));
    }
    assert.ok(rates[1]! > 0.5 * rates[0]!, rates.join(' and '));
  });
});
