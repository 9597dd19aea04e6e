/*
 * Real daemons on hosts of their own form a ring, lose one, and take it back. It needs root, and 100 MB for each node.
 *
 * usage: node test/dist-test/faults/large-ring.js [NODES]
 */
import { Site } from './site.js';

const TIMEOUT_MS = 300_000;
const nodes = Number(process.argv[2] ?? 32);
const site = await Site.create('coteried', { nodes, byAddress: true, totem: ['failure_timeout: 10000'] });
const others = site.ids.filter((id) => id !== 2);

async function step(what: string, members: readonly number[], change: () => unknown): Promise<void> {
  const began = performance.now();
  await change();
  await site.formed(members, TIMEOUT_MS);
  await site.delivers(members, 200, 3, TIMEOUT_MS);
  console.log(
    `${what}: ${members.length} nodes deliver after ${((performance.now() - began) / 1000).toFixed(1)} s`,
  );
}

try {
  await step('start', site.ids, () => site.nodes.forEach((node) => node.start()));
  await step('kill -9', others, () => site.node(2).kill());
  await step('restart', site.ids, () => site.node(2).start());
  site.mustBeAlive();
} finally {
  await site.dispose(false);
}
