/* The program of `bench/large.ts`, which runs with the packages of each checkout. It prints its figures as JSON. */
import { resolve } from 'node:path';
import { join } from '@coterie/member';
import { EngineAdmin } from '@coterie/sdk/define';
import { large, small } from './engines.js';

const FILL_ROWS = 500;
const [port, calls, sizes] = process.argv.slice(2) as [string, string, string];

/** Returns the microseconds for each unit, in the fastest of three rounds. */
async function cpuTime(units: number, work: () => Promise<unknown>): Promise<number> {
  let least = Infinity;
  for (let round = 0; round < 3; round++) {
    const before = process.cpuUsage();
    await work();
    const { user, system } = process.cpuUsage(before);
    least = Math.min(least, (user + system) / units);
  }
  return least;
}

function perCall(call: () => Promise<unknown>): Promise<number> {
  return cpuTime(Number(calls), async () => {
    for (let count = 0; count < Number(calls); count++) await call();
  });
}

const member = await join({
  cluster: 'bench',
  node: 1,
  members: { 1: { ring0_addr: '127.0.0.1', ring0_port: Number(port) } },
  folder: false,
  runDir: resolve('run'),
  key: false,
  engines: [small, large],
  log: () => undefined,
});
const figures: Record<string, number> = {};
const options = { auth: { id: 'user-0' } };
for (const [size, engine] of [
  [30, small],
  [300, large],
] as const) {
  const client = member.use(engine);
  await client.fill(1);
  const kept = client.withOptions(options);
  figures[`${size} calls: a query through a kept view`] = await perCall(() => kept.mine());
  figures[`${size} calls: a query through a new view`] = await perCall(() =>
    client.withOptions(options).mine(),
  );
}
const client = member.use(small);
const admin = await EngineAdmin.connect(small, member);
let filled = 0;
for (const rows of sizes.split(',').map(Number)) {
  while (filled < rows) await client.fill((filled = Math.min(rows, filled + FILL_ROWS)));
  figures[`${rows} rows: a query's scan, for each row`] = await cpuTime(rows, () => client.scan('closed'));
  figures[`${rows} rows: --where, for each row`] = await cpuTime(rows, () =>
    admin.find('tickets', { status: 'closed' }),
  );
}
await admin[Symbol.asyncDispose]();
await member.close();
console.log(JSON.stringify(figures));
