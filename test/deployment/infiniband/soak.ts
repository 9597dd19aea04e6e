/**
 * Keeps a ring over soft-RoCE under load for a long time, and kills and restarts one of its daemons from time to time. The others
 * must not lose a message, and must not use more and more resources. This runs in the virtual machine.
 *
 * usage: soak.js --minutes N
 */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { now } from '@coterie/test-support';
import { Cluster } from '@coterie/test-support/cluster/cluster';
import { Fabric } from './fabric.js';
import { type Resource, type Resources, resources } from './resources.js';
import { agree, everyone, others, plan, start } from './ring.js';

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '20' } } });
const minutes = Number(values.minutes);
/** Bytes of a message, and microseconds between two messages of a node. */
const LOAD = [1400, 20_000] as const;
/** The node that the test kills and restarts, and the minutes between two restarts. The other nodes stay. */
const RESTARTED = 3;
const RESTART_EACH = 5;
const stayers = others(RESTARTED);

/** How much more of each resource a node may use at the end than in the second quarter: as a share, and as an amount. */
const slack: Readonly<Record<Resource, readonly [share: number, amount: number]>> = {
  heap: [0.05, 500_000],
  resident: [0.1, 0],
  pinned: [0, 0],
  files: [0, 0],
  queuePairs: [0, 0],
  memoryRegions: [0, 0],
  completionQueues: [0, 0],
  connections: [0, 0],
};

const heaps = mkdtempSync(join(tmpdir(), 'coterie-heaps-'));
const heapOnSignal = fileURLToPath(import.meta.resolve('@coterie/test-support/cluster/heap-on-signal'));
const fabric = new Fabric(['env', `NODE_OPTIONS=--import=${heapOnSignal}`, `COTERIE_HEAPS=${heaps}`]);
const cluster = Cluster.create(plan('iba'), fabric);
/** The resources of each node that stays, once a minute while the nodes do not send. */
const samples = new Map<number, Resources[]>(stayers.map((node) => [node, []]));

try {
  await start(cluster, ...everyone);
  await agree(cluster, ...everyone);
  const began = now();
  for (let minute = 1; minute <= minutes; minute++) {
    cluster.load(...LOAD);
    if (minute % RESTART_EACH === 0) await restart();
    await delay(began + 60_000 * minute - now());
    await cluster.quiet();
    await sample(minute);
  }
  const length = Math.round((now() - began) / 1000);
  cluster.mustBeRight();
  mustNotHaveGrown();
  const delivered = cluster.node(stayers[0]!).client.lines.filter(({ kind }) => kind === 'got').length;
  console.log(
    `${length} s, ${delivered} messages delivered to each node that stayed: none lost, nothing has grown`,
  );
} finally {
  await cluster.dispose(false);
}

async function restart(): Promise<void> {
  await cluster.node(RESTARTED).kill();
  await agree(cluster, ...stayers);
  await start(cluster, RESTARTED);
  await agree(cluster, ...everyone);
  cluster.node(RESTARTED).client.send(...LOAD);
}

async function sample(minute: number): Promise<void> {
  for (const node of stayers) {
    const used = await resources(cluster.node(node).pid, heaps);
    samples.get(node)!.push(used);
    console.log(`minute ${minute} node ${node} ${JSON.stringify(used)}`);
  }
}

/** @throws Error that names a resource of which a node uses more in the last quarter than in the second */
function mustNotHaveGrown(): void {
  const quarter = Math.max(1, Math.floor(minutes / 4));
  for (const [node, taken] of samples) {
    for (const [name, [share, amount]] of Object.entries(slack) as [Resource, readonly [number, number]][]) {
      const before = Math.max(...taken.slice(quarter, 2 * quarter).map((each) => each[name]));
      const after = Math.min(...taken.slice(-quarter).map((each) => each[name]));
      if (!(after <= before * (1 + share) + amount))
        throw new Error(
          `node ${node} has ${name} ${after}, which was ${before} at most in the second quarter`,
        );
    }
  }
}
