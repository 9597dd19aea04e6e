/*
 * Real daemons on hosts of their own form a ring, lose one, and take it back. It needs root, and 100 MB for each node.
 *
 * usage: node test/dist-test/faults/large-ring.js [NODES]
 */
import assert from 'node:assert/strict';
import { Site } from './site.js';

const TIMEOUT_MS = 300_000;
const VICTIM = 2;
const nodes = Number(process.argv[2] ?? 32);
if (!Number.isInteger(nodes) || nodes < 3 || nodes > 254) {
  console.error('usage: large-ring.js [NODES], with 3 to 254 nodes');
  process.exit(2);
}
const site = await Site.create('coteried', { nodes, byAddress: true });
const others = site.ids.filter((id) => id !== VICTIM);

/** Programs connect only to ready daemons: their attempts would take the processors from the daemons that still start. */
async function start(ids: readonly number[]): Promise<void> {
  const starting = ids.map((id) => ({ node: site.node(id), logged: site.node(id).log().length }));
  for (const { node } of starting) {
    node.start();
    node.client.kill();
  }
  for (const { node, logged } of starting) {
    const missing = (): string | undefined =>
      node.log().includes('ready for clients', logged) ? undefined : 'it is not ready';
    await site.until(`the start of node ${node.id}`, missing, TIMEOUT_MS);
  }
  for (const { node } of starting) node.startClient();
}

async function step(what: string, members: readonly number[], change: () => Promise<void>): Promise<void> {
  const began = performance.now();
  await change();
  await site.formed(members, TIMEOUT_MS);
  await site.delivers(members, 200, 3, TIMEOUT_MS);
  const seconds = (performance.now() - began) / 1000;
  console.log(`${what}: ${members.length} nodes deliver after ${seconds.toFixed(1)} s`);
}

let passed = false;
try {
  await step('start', site.ids, () => start(site.ids));
  const { lines } = site.node(1).client;
  const since = lines.length;
  await step('kill -9', others, () => site.node(VICTIM).kill());
  await step('restart', site.ids, () => start([VICTIM]));
  site.mustBeAlive();
  for (const line of lines.slice(since)) {
    const lost = line.kind === 'quorum' ? others.filter((id) => !line.members.includes(id)) : [];
    assert.deepEqual(lost, [], 'the ring has lost other nodes, too');
  }
  passed = true;
} finally {
  if (!passed) console.error(`The logs are in ${site.folder}.`);
  await site.dispose(!passed);
}
