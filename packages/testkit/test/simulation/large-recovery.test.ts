import assert from 'node:assert/strict';
import { CpgProgram, cluster } from '@coterie/testkit';

describe('recovery in a ring of 20 nodes that lose half of their messages', function () {
  this.timeout(600_000);

  /** @returns the milliseconds of the recovery, and its packets for each packet that the old ring has sent under loss */
  async function recover(window_size: number): Promise<{ time: number; copies: number }> {
    const world = cluster({ nodes: 20, config: { totem: { window_size } } });
    world.start();
    await world.settled();
    const programs = world.nodes.map((node) => new CpgProgram(world, node, 'g', node.id));
    assert.ok(await world.runUntil(() => programs.every(({ members }) => members.length === 20)));
    const since = world.trace.events.length;
    world.network.losses.push({ rate: 0.5, kinds: ['message'] });
    for (const program of programs) for (let i = 0; i < 8; i++) assert.ok(program.say(1000));
    await world.run(20);
    world.crash(20);
    const first = world.node(1);
    assert.ok(await world.runUntil(() => first.state === 'recovery'));
    const began = world.now;
    const old = world.trace.events.slice(since).filter(({ kind }) => kind === 'originate').length;
    assert.ok(await world.runUntil(() => first.state === 'operational'));
    const time = world.now - began;
    const installed = world.trace.events.length;
    await world.run(100);
    // The new ring numbers its own messages after those of the recovery.
    const next = world.trace.events.slice(installed).find((event) => event.kind === 'originate');
    return { time, copies: (next!.seq - 1) / old };
  }

  it('is not throttled by a window that is smaller than the ring', async () => {
    const [small, usual] = [(await recover(5)).time, (await recover(50)).time];
    assert.ok(small < 1.5 * usual, `${small} ms instead of ${usual}`);
  });

  it('does not send an old message again from each member that has missed the first copy', async () => {
    const { copies } = await recover(50);
    assert.ok(copies > 0.5 && copies < 1.5, `${copies} copies of each message`);
  });
});
