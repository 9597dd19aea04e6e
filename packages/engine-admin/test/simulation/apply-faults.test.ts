import assert from 'node:assert/strict';
import { explore } from '@coterie/test-support';
import { World, file } from '../world.js';

const SEEDS = 120;
const FAULTS = ['command', 'daemon', 'two daemons', 'all daemons', 'partition', 'rival'] as const;

/** Returns the token timeout that the nodes have after the fault. */
async function applyWithFault(seed: number): Promise<unknown> {
  const world = await new World(3, seed).start();
  const { c } = world;
  const fault = FAULTS[seed % FAULTS.length];
  const victim = 1 + (Math.floor(seed / FAULTS.length) % 3);
  const others = c.ids.filter((id) => id !== victim);
  const call = world.ask(1, file(1200));
  await c.run((seed * 37) % 160);
  if (fault === 'command') call.kill();
  if (fault === 'daemon') c.crash(victim);
  if (fault === 'two daemons') for (const id of others) c.crash(id);
  if (fault === 'all daemons') for (const id of c.ids) c.crash(id);
  if (fault === 'partition') c.partition([victim], others);
  const rival = fault === 'rival' ? world.ask(2, file(1400)) : undefined;
  await c.run(seed % 4 === 0 ? 50 : 6000);
  c.heal();
  for (const id of c.ids) if (c.alive(id) === undefined) c.start(id);
  await world.settle();
  await c.run(5000);

  const context = `seed ${seed}, ${fault}: ${JSON.stringify([call.answer, rival?.answer])}`;
  const [token] = world.tokens;
  assert.deepEqual(world.tokens, [token, token, token], context);
  assert.equal(new Set(world.files.values()).size, 1, context);
  const applied = [call, rival].map((each) => typeof each?.answer === 'object' && each.answer.applied);
  if (applied[1]) assert.equal(token, 1400, context);
  else if (call.answer !== undefined) assert.equal(token, applied[0] ? 1200 : 1000, context);
  assert.deepEqual((await world.apply(victim, file(1600))).failures, [], context);
  assert.deepEqual(world.tokens, [1600, 1600, 1600], context);
  return token;
}

describe('config apply with a fault at any step', function () {
  this.timeout(300_000);

  explore('leaves all nodes running with one file, and keeps what it has answered', 2, applyWithFault);

  it(`has faults before and after the commit within ${SEEDS} seeds`, async () => {
    const missing = new Set<unknown>([1000, 1200]);
    for (let seed = 1; seed <= SEEDS && missing.size > 0; seed++) missing.delete(await applyWithFault(seed));
    assert.deepEqual([...missing], []);
  });
});
