/*
 * Durable writes to the healthy nodes while one node is sick. Members, daemons and etcd run at the same time, each node
 * in a network namespace. Needs root, iptables and etcd.
 *
 * usage: npm run bench -- sick [--faults dead,loss-10,loss-50,pause-3-5,cut-5-8,deaf --nodes 3 --leader --seconds 120
 *   --only members,daemons,etcd --folder /var/tmp]
 */
import { cpus } from 'node:os';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { cutOff, deaf, lossy, paused, type Fault } from './conditions/faults.js';
import { daemonsOver, PRODUCTS } from './conditions/products.js';
import { Site } from './conditions/site.js';
import { versionOf } from './locks/etcd.js';
import { saveTable } from './report.js';

const WRITE_INTERVAL_MS = 50;
const PROMPT_MS = 500;
const WARM_UP_MS = 5000;

const { values: options } = parseArgs({
  options: {
    faults: { type: 'string', default: 'dead,loss-10,loss-50,pause-3-5,cut-5-8,deaf' },
    nodes: { type: 'string', default: '3' },
    leader: { type: 'boolean', default: false },
    seconds: { type: 'string', default: '120' },
    only: { type: 'string', default: Object.keys(PRODUCTS).join() },
    folder: { type: 'string', default: '/var/tmp' },
  },
});
const names = options.only.split(',');

/** The percentage of the writes that were answered promptly, and the longest time without an answer in milliseconds. */
interface Outcome {
  readonly prompt: number;
  readonly stall: number;
}

function parseFault(text: string): readonly [title: string, fault: Fault] {
  const [kind, a, b] = text.split('-');
  if (kind === 'dead') return ['is unplugged for good', cutOff(Infinity, Infinity)];
  if (kind === 'deaf') return ['sends but does not receive (daemons: udpu)', deaf];
  if (kind === 'loss' && a) return [`loses ${a} % of its packets, each way`, lossy(Number(a))];
  if (kind === 'pause' && b) return [`is paused for ${a} s in every ${b}`, paused(Number(a), Number(b))];
  if (kind === 'cut' && b) return [`is cut off for ${a} s in every ${b}`, cutOff(Number(a), Number(b))];
  throw new Error(`unknown fault: ${text}`);
}

/** Writes to the nodes in turn, without waiting for the answers, so that a stall counts for its whole length. */
async function measure(site: Site, nodes: readonly number[], end: number): Promise<Outcome> {
  let [writes, prompt, stall, answeredAt] = [0, 0, 0, performance.now()];
  const answered = (milliseconds: number): void => {
    if (milliseconds <= PROMPT_MS) prompt++;
    stall = Math.max(stall, performance.now() - answeredAt);
    answeredAt = performance.now();
  };
  for (; performance.now() < end; await sleep(WRITE_INTERVAL_MS))
    site.write(nodes[writes++ % nodes.length]).then(answered, () => undefined);
  await sleep(PROMPT_MS);
  return { prompt: Math.floor((100 * prompt) / writes), stall: Math.max(stall, end - answeredAt) };
}

async function run(site: Site, fault: Fault): Promise<Outcome> {
  const { nodes } = site.network;
  await measure(site, nodes, performance.now() + WARM_UP_MS);
  const sick = options.leader ? site.leader : site.children.indexOf(site.bystander) + 1;
  const end = performance.now() + 1000 * Number(options.seconds);
  const healthy = nodes.filter((node) => node !== sick);
  const [outcome] = await Promise.all([measure(site, healthy, end), fault(site, sick, end)]);
  return outcome;
}

console.log(`${cpus().length} x ${cpus()[0]!.model}, Node ${process.version}, ${versionOf('etcd')}`);
console.log(`The share of the writes that were answered within ${PROMPT_MS} ms, and the longest stall`);
console.log(`| ${options.leader ? 'The leader' : 'One'} of ${options.nodes} nodes | ${names.join(' | ')} |`);
for (const [title, fault] of options.faults.split(',').map(parseFault)) {
  const products: typeof PRODUCTS = fault === deaf ? { ...PRODUCTS, daemons: daemonsOver('udpu') } : PRODUCTS;
  const sites = names.map((name) => new Site(products[name]!, Number(options.nodes), 0, options.folder));
  try {
    for (const site of sites) await site.start();
    const outcomes = await Promise.all(sites.map((site) => run(site, fault)));
    const cells = outcomes.map(({ prompt, stall }) => `${prompt} %, ${(stall / 1000).toFixed(1)} s`);
    console.log(`| ${title} | ${cells.join(' | ')} |`);
    saveTable(title, names, new Map([['stall', (name: string) => outcomes[names.indexOf(name)]!.stall]]));
  } finally {
    await Promise.all(sites.map((site) => site.close()));
  }
}
