/*
 * Measures what a node behind 10 Mbit/s receives while another one sends as fast as it can. The link is the bottleneck,
 * so both rings run at the same time.
 *
 * usage: npm run bench -- slow-link [--queues 50,100,400] [--node 3] [--seconds 8]
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';
import { temporaryFolder } from '@coterie/test-support';
import { run } from './run.js';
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
const folder = temporaryFolder('coterie-slow-link-');
const client = join(folder, 'cpg-bench');

/** Limits both directions of the slow node's cable to 10 Mbit/s. */
function throttle({ hosts }: Ring, queueMs: number): void {
  const tbf = ['root', 'tbf', 'rate', '10mbit', 'burst', '16kb', 'latency', `${queueMs}ms`];
  run('tc', '-n', hosts.switches, 'qdisc', 'add', 'dev', hosts.port(slowNode, 0), ...tbf);
  run('tc', '-n', hosts.namespace(slowNode), 'qdisc', 'add', 'dev', 'eth0', ...tbf);
}

/** Returns the Mbit/s of payload that a program on the slow node receives. */
function measure(kind: Kind, queue: number): Promise<number> {
  return whileRunning(new Ring(kind, 'knet-aes256', 3, { client, before: undefined }), async (ring) => {
    throttle(ring, queue);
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
