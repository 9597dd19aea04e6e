import assert from 'node:assert/strict';
import { runSchedule } from '@coterie/test-support/ring-campaign/index';
import { PromptnessCheck, lines, script, talk } from './script.js';

const MESSAGE_TYPE = 1;

/** Node 2 misses so many copies of a message of node 1. Node 3 misses all, and is then cut off. */
function missed(copies: number): () => Promise<string[]> {
  return script({ nodes: 3, config: { totem: { miss_count_const: 1 } } }, async ({ world, workload }) => {
    let sent = 0;
    world.network.filter = (_, to, bytes) =>
      bytes[3] !== MESSAGE_TYPE || to === 1 || (to === 2 && ++sent > copies);
    workload.member(1, 'blue')!.say(50);
    await world.run(100);
    world.partition([1, 2], [3]);
    await world.settled();
  });
}

export const scripts = {
  missedMessage: missed(0),
  missedRetransmission: missed(1),

  /** Node 4 crashes with the only copy of its messages. Node 3 crashes while node 2 recovers those of the others. */
  crashInRecovery: script({ nodes: 4 }, async (target) => {
    const { world } = target;
    world.network.losses.push(
      { rate: 1, from: 4, kinds: ['message'] },
      { rate: 1, to: 2, kinds: ['message'] },
    );
    await talk(target, 3, 3000);
    world.crash(4);
    assert.ok(await world.runUntil(() => world.node(2).state === 'recovery'));
    world.crash(3);
    world.network.calm();
    await world.runUntil(() => world.stable, 5000);
  }),

  restart: script({ nodes: 3 }, async (target) => {
    const promptness = new PromptnessCheck(target);
    await promptness.leave(3);
    await talk(target, 10, 50);
    await promptness.start(3);
  }),
};

export async function random(seed: number): Promise<string[]> {
  return lines((await runSchedule(seed)).violations);
}
