/* The programs of the benchmark. They are text, because each checkout runs them with its own packages. */

export const ENGINES = 11;
export const MISTAKES = ['loop', 'longLoop', 'hoard', 'exit', 'throwLater', 'loopLater'];

export const engineSource = (number: number): string => `
import { defineEngine, table } from 'coterie';
const loop = () => { for (;;); };
export const engine = defineEngine({
  name: 'engine-${number}',
  durable: false,
  tables: { rows: table() },
  commands: { fill({ rows }) { for (let key = 0; key < 10; key++) rows.set(key, { key }); } },
  queries: {
    get: ({ rows }, key) => rows.get(key),
    report: ({ rows }) => [...rows.values()],
    scan({ rows }) { for (let count = 0; count < 100; count++) [...rows.values()]; },
    loop,
    longLoop: loop,
    hoard() { for (const all = []; ; ) all.push(new Array(10_000).fill(0.5)); },
    exit: () => process.exit(1),
    throwLater: () => void setImmediate(() => { throw new Error('late'); }),
    loopLater: () => void setImmediate(loop),
  },
  queryTimeout: { report: 10_000, longLoop: 60_000, hoard: 60_000 },
});`;

const measuring = (code: string): string => `
const figures = {};
const sleep = (ms) => new Promise((resolve) => setTimeout(resolve, ms));
const rss = () => process.memoryUsage.rss() / 2 ** 20;
async function timeOf(work) {
  const began = performance.now();
  await work();
  return performance.now() - began;
}
${code}
console.log(JSON.stringify(figures));
process.exit();`;

const withMember = (count: number, code: string): string =>
  measuring(`
const { join } = await import('coterie');
const engines = [];
while (engines.length < ${count}) engines.push((await import('./engine-' + engines.length + '.mjs')).engine);
const [member] = await join.local(1, { thread: 'worker', engines, log() {} });
await member.ready;
const clients = engines.map((engine) => member.use(engine));
for (const client of clients) await client.fill();
const [first, ...others] = clients;
const watch = async (client) => { for await (const _ of client.get.watch(1)) break; };
/** Returns the sorted milliseconds of the calls. */
async function repeat(ms, calls, pauseMs) {
  const [times, end] = [[], performance.now() + ms];
  await Promise.all(calls.map(async (call) => {
    while (performance.now() < end) times.push(await timeOf(call)), pauseMs && (await sleep(pauseMs));
  }));
  return times.sort((a, b) => a - b);
}
${code}`);

export const importOf = (url: string): string =>
  measuring(`figures['import of fastify, ms'] = await timeOf(() => import(${JSON.stringify(url)}));`);

export const EMPTY_THREAD = measuring(`
const { Worker } = process.getBuiltinModule('node:worker_threads');
const code = 'process.getBuiltinModule("node:worker_threads").parentPort.on("message", () => {}).postMessage(1)';
const before = rss();
figures['an empty thread, ms'] = await timeOf(
  () => new Promise((resolve) => new Worker(new URL('data:text/javascript,' + code)).on('message', resolve)),
);
figures['an empty thread, MiB'] = rss() - before;`);

export const FIRST_QUERIES = withMember(
  1,
  `figures['memory before any query, MiB'] = rss();
figures['first query, ms'] = await timeOf(() => first.get(1));
figures['second query, ms'] = await timeOf(() => first.get(2));
figures['first long query, ms'] = await timeOf(() => first.report());
figures['first watch, ms'] = await timeOf(() => watch(first));
figures['memory afterwards, MiB'] = rss();
await repeat(1000, [() => first.get(1)], 5);
figures['memory of a busy program, MiB'] = rss();`,
);

export const FURTHER_ENGINES = withMember(
  ENGINES,
  `await first.get(1);
const before = rss();
const ms = await timeOf(async () => { for (const client of others) await client.get(1); });
figures['each further engine, MiB'] = (rss() - before) / others.length;
figures['its first query, ms'] = ms / others.length;`,
);

export const LOAD = withMember(
  4,
  `await first.get(1);
const rare = await repeat(1500, [() => first.get(1)], 100);
figures['the first 15 queries, 100 ms apart: median, ms'] = rare[rare.length >> 1];
await repeat(5000, clients.map((client) => () => client.get(1)));
for (const [count, callers, query] of [[1, 1, 'get'], [1, 16, 'get'], [4, 1, 'get'], [4, 16, 'get'], [4, 1, 'scan']]) {
  const calls = clients.slice(0, count).flatMap((client) => Array(callers).fill(() => client[query](1)));
  await repeat(500, calls);
  const times = await repeat(1000, calls);
  const name = query + ', ' + count + ' engines x ' + callers + ' callers: ';
  figures[name + 'a second'] = times.length;
  figures[name + 'p99, ms'] = times[Math.floor(0.99 * times.length)];
}
figures['threads of the process'] = process.getBuiltinModule('node:fs').readdirSync('/proc/self/task').length;`,
);

/** One engine repeats a mistake without pause. The program fails if a query of the other does. */
export const runaway = (mistake: string): string =>
  withMember(
    2,
    `const callsOf = (client) => [() => client.get(1), () => client.report(), () => watch(client)];
for (const call of clients.flatMap(callsOf)) await call();
void (async () => { for (;;) await first.${mistake}().catch(() => undefined); })();
for (const when of ['at first', 'later'])
  figures['${mistake}, ' + when] = (await repeat(1500, callsOf(others[0]), 10)).at(-1);`,
  );
