/*
 * Times what an operator does with a table of orders, each with an address, two line items and two dates. The table has
 * two indexes. The CPU time is that of all nodes and of the command `coterie` together.
 *
 * usage: npm run bench -- operations [--rows 100000 --host member|daemon --nodes 3 --http --before CHECKOUT]
 */
import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, rmSync } from 'node:fs';
import { loadavg } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { toTypedJson } from '@coterie/sdk/portable';
import { ROOT } from '@coterie/test-support';
import { Deployment, HOSTS, NAME, TOKEN } from '@coterie/test-support/members/deployment';
import { processorTime } from './processor-time.js';
import { print } from './report.js';
import { run } from './run.js';

const PATIENCE_MS = 1_800_000;
const NEW_INDEX = `, 'paidAt'`;
const MIGRATION = `migrations: [{
  up: (row) => ({ ...row, currency: 'EUR' }),
  down: ({ currency, ...row }) => row,
  keeps: ['customer', 'status', 'placedAt', 'paidAt'],
}]`;

const { values } = parseArgs({
  options: {
    rows: { type: 'string', default: '100000' },
    host: { type: 'string', default: 'member' },
    nodes: { type: 'string', default: '3' },
    // Calls `count` and `migrate` over HTTP. The other operations are not offered there.
    http: { type: 'boolean', default: false },
    before: { type: 'string' },
  },
});
const rows = Number(values.rows);
const host = HOSTS.find((each) => each === values.host) ?? assert.fail(`--host takes ${HOSTS.join(' or ')}`);

const sourceOf = (index = '', migration = ''): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  maxBytes: 2 ** 31,
  queryTimeout: { count: 60_000 },
  tables: { orders: table({ indexes: ['customer', 'placedAt'${index}], ${migration} }) },
  commands: {},
  queries: {
    size: ({ orders }) => orders.size,
    count: ({ orders }, field) => orders.by(field).count(),
  },
});`;

function orderOf(id: number): object {
  const placedAt = new Date(Date.UTC(2026, 0, 1) + 30_000 * id);
  return {
    customer: `customer-${(id * 7919) % 10_007}`,
    status: 'paid',
    address: { street: `${id % 200} Harbour Street`, city: 'Rotterdam', zip: `${3000 + (id % 90)}` },
    items: [1, 2].map((n) => ({ sku: `sku-${(id * n) % 5000}`, quantity: n, cents: 250 * (1 + (id % 40)) })),
    placedAt,
    paidAt: new Date(placedAt.getTime() + 60_000 * (id % 1000)),
  };
}

/** The CPU time of this process's children that have ended, and of the nodes that still run. */
function cpuMs(deployment: Deployment): number {
  const ticks = readFileSync('/proc/self/stat', 'utf8').split(') ')[1]!.split(' ').slice(13, 15);
  const running = deployment.running.map((node) => deployment.process(node));
  return 10 * (Number(ticks[0]) + Number(ticks[1])) + processorTime(running);
}

async function measure(deployment: Deployment, checkout: string): Promise<void> {
  const { folder, nodes } = deployment;
  const last = nodes.length;
  const clients = nodes.map((node) => deployment.client(node, PATIENCE_MS));
  const coterie = (...args: string[]): string =>
    run(process.execPath, join(checkout, 'packages/cli/bin/coterie.js'), ...args);
  const onNode = (...args: string[]): string => coterie(...args, '--run-dir', deployment.runDir(1));
  const call = async (name: string, ...args: unknown[]): Promise<unknown> => {
    if (!values.http) return clients[last - 1]!.call(name, ...args);
    const request = {
      method: 'POST',
      body: JSON.stringify(args),
      headers: { authorization: `Bearer ${TOKEN}` },
    };
    // A call that waits for an index or a check may time out.
    for (;;) {
      const response = await fetch(`${deployment.url(last)}/${NAME}/${name}`, request);
      const text = await response.text();
      if (response.ok) return JSON.parse(text);
      assert.ok([503, 504].includes(response.status), text);
    }
  };
  const timed = async (what: string, operation: () => unknown): Promise<void> => {
    const [began, used] = [performance.now(), cpuMs(deployment)];
    await operation();
    const seconds = [performance.now() - began, cpuMs(deployment) - used].map((ms) => (ms / 1000).toFixed(2));
    print(`| ${what} | ${seconds.join(' | ')} | ${loadavg()[0]!.toFixed(1)} |`);
  };
  const start = async (some: readonly number[], source: string): Promise<void> => {
    for (const node of some) deployment.start(node, { source });
    for (const node of some) assert.equal(await clients[node - 1]!.call('size'), rows);
  };

  const [file, backup] = [join(folder, 'orders.jsonl'), join(folder, 'orders.backup')];
  for (let from = 0; from < rows; from += 1000) {
    const ids = Array.from({ length: Math.min(1000, rows - from) }, (_, at) => from + at);
    appendFileSync(
      file,
      ids.map((key) => `${toTypedJson({ key, row: orderOf(key) }, { readable: true })}\n`).join(''),
    );
  }
  print('| Operation | Seconds | CPU seconds | Load |\n| --- | --- | --- | --- |');
  await timed('import', () => onNode('import', NAME, 'orders', file));
  await call('count', 'placedAt');
  await timed('count', async () => assert.equal(await call('count', 'customer'), rows));
  await timed('export', () => onNode('export', NAME, 'orders', join(folder, 'export.jsonl')));
  await timed('backup', () => onNode('backup', backup));
  await deployment.kill(...nodes);
  for (const node of nodes) rmSync(deployment.stateDir(node), { recursive: true });
  await timed('restore and start', () => {
    for (const node of nodes) coterie('restore', backup, deployment.stateDir(node));
    return start(nodes, sourceOf());
  });
  if (nodes.length === 3) {
    await deployment.stop(3);
    rmSync(deployment.stateDir(3), { recursive: true });
    await timed('start of a new node', () => start([3], sourceOf()));
  }
  // As in a rollout, one node has the new code first.
  await deployment.stop(last);
  await start([last], sourceOf(NEW_INDEX));
  await timed('index build', async () => assert.equal(await call('count', 'paidAt'), rows));
  await Promise.all(nodes.map((node) => deployment.stop(node)));
  await start(nodes, sourceOf(NEW_INDEX, MIGRATION));
  await timed('migrate', async () => {
    while ((await call('migrate')) !== 'done') await sleep(100);
  });
}

for (const checkout of [...(values.before === undefined ? [] : [resolve(values.before)]), ROOT]) {
  print(`\n${checkout}: ${rows} rows on ${values.nodes} ${host}s${values.http ? ', over HTTP' : ''}`);
  const options = { size: Number(values.nodes), patience: PATIENCE_MS, checkout };
  await Deployment.of(host, sourceOf(), options, (deployment) => measure(deployment, checkout));
}
