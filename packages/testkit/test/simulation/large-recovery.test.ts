import assert from 'node:assert/strict';
import { CpgProgram, cluster } from '@coterie/testkit';

describe('recovery in a ring of 20 nodes that lose half of their messages', function () {
  this.timeout(600_000);

  async function recoveryTime(window_size: number): Promise<number> {
    const world = cluster({ nodes: 20, config: { totem: { window_size } } });
    world.start();
    await world.settled();
    const programs = world.nodes.map((node) => new CpgProgram(world, node, 'g', node.id));
    assert.ok(await world.runUntil(() => programs.every(({ members }) => members.length === 20)));
    world.network.losses.push({ rate: 0.5, kinds: ['message'] });
    for (const program of programs) for (let i = 0; i < 8; i++) assert.ok(program.say(1000));
    await world.run(20);
    world.crash(20);
    const first = world.node(1);
    assert.ok(await world.runUntil(() => first.state === 'recovery'));
    const began = world.now;
    assert.ok(await world.runUntil(() => first.state === 'operational'));
    return world.now - began;
  }

  it('is not throttled by a window that is smaller than the ring', async () => {
    const [small, usual] = [await recoveryTime(5), await recoveryTime(50)];
    assert.ok(small < 1.5 * usual, `${small} ms instead of ${usual}`);
  });
});
