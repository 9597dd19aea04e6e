import assert from 'node:assert/strict';
import type { Site } from './site.js';

/** Runs a part of a scenario, in which the membership must not change. */
export async function inOneRing(site: Site, part: () => Promise<void>): Promise<void> {
  const rings = (): unknown[] => site.nodes.map(({ client }) => client.quorum?.ring);
  const before = rings();
  await part();
  assert.deepEqual(rings(), before, 'a new ring has formed');
}
