/*
 * Measures agreed multicast through Coterie's own client, as cpg-bench.c does through libcpg: same arguments, same
 * output. Sender and receiver are one process; what counts is what has come back in the agreed order.
 *
 * usage: cpg-bench.js throughput SIZE SECONDS | cpg-bench.js latency|paced SIZE COUNT | cpg-bench.js start
 *
 * With MEMBER_PORT it is the only member of a cluster itself, and needs no daemon. `start` prints the milliseconds from the start of
 * the process until it is in its group, those of processor time, and its memory in MB.
 */
import { CpgClient } from '@coterie/engine-cpg/client';
import { setTimeout as sleep } from 'node:timers/promises';

const [mode, size, amount] = process.argv.slice(2);
const data = new Uint8Array(Number(size ?? 0));
const port = process.env['MEMBER_PORT'];
let delivered = 0;
let arrived = (): void => undefined;

async function connect(): Promise<CpgClient> {
  if (port !== undefined) {
    const { join } = await import('@coterie/member');
    const place = { ring0_addr: '127.0.0.1', ring0_port: Number(port) };
    return CpgClient.connect(await join({ cluster: 'bench', members: { 1: place }, node: 1, key: false }));
  }
  for (;;) {
    try {
      return await CpgClient.connect();
    } catch {
      await sleep(100);
    }
  }
}

const cpg = await connect();
const group = await cpg.join('bench', {
  onDeliver: (_, from) => {
    if (from.pid !== process.pid) return;
    delivered++;
    arrived();
  },
});

if (mode === 'start') {
  const memory = Math.round(process.memoryUsage.rss() / 1e6);
  const { user, system } = process.cpuUsage();
  const ready = Math.round(performance.now());
  process.stdout.write(`${JSON.stringify({ ready, processor: (user + system) / 1000, memory })}\n`);
} else if (mode === 'throughput') await throughput(Number(amount));
else await latency(Number(amount));
process.exit(0);

async function throughput(seconds: number): Promise<void> {
  const start = performance.now();
  const end = start + seconds * 1000;
  let sent = 0;
  while (performance.now() < end) {
    // The client of libcpg does the same between two dispatches.
    for (let i = 0; i < 32; i++) {
      const backedUp = group.send(data);
      sent++;
      if (backedUp !== undefined) await backedUp;
    }
    // The sizes of sockets and queues limit the waiting messages. An open window is fair to both ends.
    while (sent - delivered > 20_000) await sleep(0);
    await new Promise(setImmediate);
  }
  const taken = (performance.now() - start) / 1000;
  process.stdout.write(`${JSON.stringify({ messages: delivered, seconds: taken })}\n`);
}

async function latency(count: number): Promise<void> {
  const microseconds: number[] = [];
  for (let i = 0; i < count; i++) {
    const start = performance.now();
    const back = new Promise<void>((resolve) => (arrived = resolve));
    await group.send(data);
    await back;
    microseconds.push(Math.round((performance.now() - start) * 10_000) / 10);
    if (mode === 'paced') await sleep(5);
  }
  process.stdout.write(`${JSON.stringify({ microseconds })}\n`);
}
