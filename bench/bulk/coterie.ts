import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { toTypedJson } from '@coterie/sdk/portable';
import { Deployment, NAME } from '@coterie/test-support/members/deployment';
import type { Entry } from '../rows/orders.js';
import { run } from '../run.js';
import { timed, type Times } from './tasks.js';

const PATIENCE_MS = 1_800_000;
const POLL_MS = 100;
const MIGRATION = `{
  up: (row) => ({ ...row, currency: 'EUR' }),
  down: ({ currency, ...row }) => row,
  keeps: ['tenant', 'customer', 'placed', 'due'],
}`;

const sourceOf = (migration = '', index = ''): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  maxBytes: 2 ** 31,
  tables: { orders: table({ indexes: ['customer', ['tenant', 'placed'], ${index}], migrations: [${migration}] }) },
  commands: { clear: ({ orders }) => orders.clear() },
  queries: {
    size: ({ orders }) => orders.size,
    firstDue: ({ orders }) => [...orders.by('due').range({ limit: 1 })][0][0],
  },
});`;

/** Runs the tasks on one durable member of a built checkout. */
export async function timesOfCoterie(entries: readonly Entry[], checkout: string): Promise<Times> {
  let times!: Times;
  await Deployment.of(
    'member',
    sourceOf(),
    { size: 1, patience: PATIENCE_MS, checkout },
    async (deployment) => {
      times = await measure(deployment, entries, checkout);
    },
  );
  return times;
}

async function measure(deployment: Deployment, entries: readonly Entry[], checkout: string): Promise<Times> {
  const client = deployment.client(1, PATIENCE_MS);
  const [input, output] = [join(deployment.folder, 'in.jsonl'), join(deployment.folder, 'out.jsonl')];
  const program = join(checkout, 'packages/cli/bin/coterie.js');
  const coterie = (command: string, file: string): string =>
    run(process.execPath, program, command, NAME, 'orders', file, '--run-dir', deployment.runDir(1));
  const restart = async (source: string, query: string, answer: unknown): Promise<number> => {
    await deployment.stop(1);
    return timed(async () => {
      deployment.start(1, { source });
      assert.equal(await client.call(query), answer);
    });
  };

  writeFileSync(
    input,
    entries.map(([key, row]) => `${toTypedJson({ key, row }, { readable: true })}\n`).join(''),
  );
  const imported = await timed(() => coterie('import', input));
  const exported = await timed(() => coterie('export', output));
  assert.equal(readFileSync(output, 'utf8').split('\n').length - 1, entries.length);
  await restart(sourceOf(MIGRATION), 'size', entries.length);
  const migration = await timed(async () => {
    while ((await client.call('migrate')) !== 'done') await sleep(POLL_MS);
  });
  // A node builds a new index as it starts, so the time of a start without a new index is subtracted. The first start
  // after the migration also recovers LevelDB's log, and is not comparable.
  await restart(sourceOf(MIGRATION), 'size', entries.length);
  const start = await restart(sourceOf(MIGRATION), 'size', entries.length);
  const startWithIndex = await restart(sourceOf(MIGRATION, `'due'`), 'firstDue', entries[0]![0]);
  const clear = await timed(async () => {
    await client.call('clear');
    assert.equal(await client.call('size'), 0);
  });
  return { import: imported, export: exported, migration, 'new index': startWithIndex - start, clear };
}
