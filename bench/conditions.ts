/*
 * Durable writes under the conditions of real deployments: network delay, packet loss, little load, and little CPU
 * time. Members, daemons and etcd run at the same time, each node in a network namespace, and take turns. Needs root,
 * gcc, iptables and etcd.
 *
 * usage: npm run bench -- conditions [--parts delay,loss,rest,starved --only members,daemons,etcd --seconds 3
 *   --losses 0,1,2,5,10 --folder /var/tmp]
 */
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { killAll, launch } from '@coterie/test-support';
import { atRandomTimes } from './arrivals.js';
import { loseEverywhere } from './conditions/faults.js';
import { PRODUCTS } from './conditions/products.js';
import { Site } from './conditions/site.js';
import { versionOf } from './locks/etcd.js';

const WRITERS = 64;
const BUSY_LOOPS = 40;
const WRITES_PER_SECOND_UNDER_LOSS = 25;
/** V8 compiles and collects garbage for a while after a load. */
const SETTLE_MS = 15_000;

const { values: options } = parseArgs({
  options: {
    parts: { type: 'string', default: 'delay,loss,rest,starved' },
    losses: { type: 'string', default: '0,1,2,5,10' },
    only: { type: 'string', default: Object.keys(PRODUCTS).join() },
    seconds: { type: 'string', default: '3' },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const names = options.only.split(',');
const turnMs = 1000 * Number(options.seconds);

/** @param maxPauseMs a random pause follows each write, so that the writer does not fall into step with the token */
async function medianMs(site: Site, maxPauseMs = 0): Promise<number> {
  const times: number[] = [];
  for (const end = performance.now() + turnMs; performance.now() < end;) {
    times.push(await site.write());
    if (maxPauseMs > 0) await sleep(Math.random() * maxPauseMs);
  }
  return times.sort((a, b) => a - b)[times.length >> 1]!;
}

async function writesPerSecond(site: Site, writers = WRITERS): Promise<number> {
  const began = performance.now();
  let writes = 0;
  const loop = async (): Promise<void> => {
    for (; performance.now() < began + turnMs; writes++) await site.write();
  };
  await Promise.all(Array.from({ length: writers }, loop));
  return (1000 * writes) / (performance.now() - began);
}

async function cpuPercent(site: Site, perSecond: number): Promise<number> {
  const { network } = site;
  const [before, began] = [await network.cpuMs(), performance.now()];
  const timer = perSecond > 0 ? setInterval(() => void site.write(), 1000 / perSecond) : undefined;
  await sleep(5 * turnMs);
  clearInterval(timer);
  return (100 * ((await network.cpuMs()) - before)) / (performance.now() - began) / network.nodes.length;
}

async function throttledMedianMs(site: Site): Promise<number> {
  const timer = setInterval(() => {
    site.bystander.kill('SIGSTOP');
    setTimeout(() => site.bystander.kill('SIGCONT'), 90);
  }, 100);
  return medianMs(site, 100).finally(() => clearInterval(timer));
}

/** Returns the sorted durations of writes that begin with the packet loss. A write that fails counts as endless. */
async function timesUnderLoss(site: Site, percent: number): Promise<number[]> {
  await loseEverywhere(site, percent);
  const times: number[] = [];
  await atRandomTimes(WRITES_PER_SECOND_UNDER_LOSS, 10 * turnMs, async () =>
    times.push(await site.write().catch(() => Infinity)),
  );
  return times.sort((a, b) => a - b);
}

function print(title: string, figures: readonly number[]): void {
  console.log(`| ${title} | ${figures.map((each) => Number(each.toPrecision(3))).join(' | ')} |`);
}

async function inTurns(sites: readonly Site[], measure: (site: Site) => Promise<number>): Promise<number[]> {
  const figures: number[] = [];
  for (const site of sites) figures.push(await measure(site));
  return figures;
}

async function withSites(
  size: number,
  roundTripMs: number,
  work: (sites: Site[]) => Promise<void>,
): Promise<void> {
  const sites = names.map((name) => new Site(PRODUCTS[name]!, size, roundTripMs, options.folder));
  try {
    for (const site of sites) await site.start();
    await inTurns(sites, (site) => writesPerSecond(site, 4));
    await work(sites);
  } finally {
    await Promise.all(sites.map((site) => site.close()));
  }
}

const parts = options.parts.split(',');
console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}, ${versionOf('etcd')}`);
console.log(`| | ${names.join(' | ')} |`);
if (parts.includes('delay'))
  for (const [size, roundTripMs] of [
    [3, 1],
    [5, 1],
    [3, 20],
  ] as const)
    await withSites(size, roundTripMs, async (sites) => {
      const title = `${roundTripMs} ms round trip, ${size} nodes`;
      print(`${title}: median in ms, back to back`, await inTurns(sites, medianMs));
      print(`${title}: median in ms, with pauses`, await inTurns(sites, (site) => medianMs(site, 60)));
      print(`${title}: writes a second, ${WRITERS} writers`, await inTurns(sites, writesPerSecond));
    });
if (parts.includes('loss'))
  for (const percent of options.losses.split(',').map(Number))
    await withSites(5, 20, async (sites) => {
      // This load leaves the cores mostly idle, so the products need not take turns.
      const times = await Promise.all(sites.map((site) => timesUnderLoss(site, percent)));
      for (const [name, share] of Object.entries({ median: 0.5, p99: 0.99, slowest: 1 }))
        print(
          `${percent} % loss, 20 ms round trip, 5 nodes: ${name} in ms`,
          times.map((each) => each[Math.ceil(share * each.length) - 1]!),
        );
    });
if (parts.includes('rest') || parts.includes('starved'))
  await withSites(3, 0, async (sites) => {
    if (parts.includes('rest')) {
      await sleep(SETTLE_MS);
      for (const rate of [0, 20])
        print(
          `% of a core per node at ${rate} writes a second`,
          await Promise.all(sites.map((site) => cpuPercent(site, rate))),
        );
    }
    if (!parts.includes('starved')) return;
    print('one node runs 10 ms in every 100: median in ms', await inTurns(sites, throttledMedianMs));
    const loops = Array.from({ length: BUSY_LOOPS }, () => launch(['sh', '-c', 'while :; do :; done']));
    print(
      `beside ${BUSY_LOOPS} busy loops: median in ms`,
      await inTurns(sites, medianMs).finally(() => killAll(loops)),
    );
  });
