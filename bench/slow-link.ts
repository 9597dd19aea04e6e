/*
 * Measures what a node behind 10 Mbit/s receives while another one sends as fast as it can. The link is the bottleneck, so both
 * rings run at the same time.
 *
 * usage: node bench/dist/slow-link.js [--queues 50,100,400] [--node 3] [--seconds 8]
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { run } from './hosts.js';
import { Ring, type Kind } from './ring.js';
import { whileRunning } from './running.js';

const SIZE = 1000;
const WARM_UP_SECONDS = 4;

const { values } = parseArgs({
  options: {
    queues: { type: 'string', default: '50,100,400' },
    node: { type: 'string', default: '3' },
    seconds: { type: 'string', default: '8' },
  },
});
const slowNode = Number(values.node);
const folder = mkdtempSync(join(tmpdir(), 'coterie-slow-link-'));
const client = join(folder, 'cpg-bench');

/** Returns the Mbit/s of payload that a program on the slow node receives. */
function measure(kind: Kind, queue: number): Promise<number> {
  return whileRunning(new Ring(kind, 'knet-aes256', 3, { client, before: undefined }), async (ring) => {
    ring.hosts.throttle(slowNode, queue);
    const [{ messages, seconds }] = await Promise.all([
      ring.client(slowNode, 'receive', `${WARM_UP_SECONDS}`, values.seconds),
      ring.client(1, 'throughput', `${SIZE}`, `${WARM_UP_SECONDS + Number(values.seconds) + 1}`),
    ]);
    return (messages * SIZE * 8) / seconds / 1e6;
  });
}

try {
  run('cc', '-O2', '-o', client, fileURLToPath(new URL('../clients/cpg-bench.c', import.meta.url)), '-lcpg');
  for (const queue of values.queues.split(',').map(Number)) {
    const [theirs, ours] = await Promise.all([measure('corosync', queue), measure('native-c', queue)]);
    console.log(`queue of ${queue} ms: corosync ${theirs.toFixed(2)}, Coterie ${ours.toFixed(2)} Mbit/s`);
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}
