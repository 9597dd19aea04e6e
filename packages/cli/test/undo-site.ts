/* The engine and the simulated cluster on which the tests of `coterie undo` run. */
import assert from 'node:assert/strict';
import {
  defineEngine,
  identity,
  table,
  type EngineClient,
  type EngineTable,
  type TableType,
} from '@coterie/sdk/define';
import { z } from 'zod';
import { SimulatedArchive } from './simulated-archive.js';

export type Row = Record<string, unknown>;
type Name = 'rows' | 'people' | 'stats';
export type Writes = readonly (readonly [key: string, row: Row | null])[];

function write(rows: EngineTable<Row, string>, writes: Writes): void {
  for (const [key, row] of writes) {
    if (row === null) rows.delete(key);
    else rows.set(key, row);
  }
}

export const codeWith = (people: TableType<unknown, unknown>, cron: { tick?: string; mail?: string } = {}) =>
  defineEngine({
    name: 'db',
    cron,
    tables: {
      rows: table<Row, string>(),
      people: people as TableType<Row, string>,
      stats: table<Row, string>({ storedAs: 'counters' }),
    },
    expose: { auth: identity(), calls: ['bad'] },
    schemas: { bad: [z.enum(['rows', 'people', 'stats']), z.any()] },
    actions: { mail: async () => undefined, fax: async () => undefined },
    actionOptions: { fax: { onGiveUp: 'bounce' } },
    maxAttempts: { fax: 1 },
    internal: {
      bounce({ stats }, _error: string) {
        if (!stats.delete('unbounced')) throw new Error('it is too early');
      },
      expire: ({ rows }, key: string) => void rows.delete(key),
      tick: ({ stats }) => void stats.set('ticks', { n: Number(stats.get('ticks')?.['n'] ?? 0) + 1 }),
      bill({ stats, after }, period: number): void {
        stats.set(`period ${period}`, { n: Number(stats.get(`period ${period}`)?.['n'] ?? 0) + 1 });
        after(10_000, 'bill', period + 1);
      },
    },
    commands: {
      good: (context, name: Name, writes: Writes) => write(context[name], writes),
      bad: (context, name: Name, writes: Writes) => write(context[name], writes),
      worse: (context, name: Name, writes: Writes) => write(context[name], writes),
      counted({ rows, stats }, writes: Writes) {
        write(rows, writes);
        stats.set('calls', { n: Number(stats.get('calls')?.['n'] ?? 0) + 1 });
      },
      fill(context, name: Name, from: number, count: number) {
        for (let n = from; n < from + count; n++)
          context[name].set(`k${n}`, { email: n, text: 'x'.repeat(500) });
      },
      wipe(context, name: Name) {
        context[name].clear();
        context[name].set('k7', { email: -7 });
      },
      lease: ({ rows, after }, key: string, ms: number, work: 'expire' | 'mail') =>
        void rows.set(key, { timer: work === 'mail' ? after(ms, 'mail') : after(ms, 'expire', key) }),
      order: ({ after }, ms: number) => void after(ms, 'fax'),
      subscribe: ({ after }) => void after(10_000, 'bill', 1),
      retire({ people, after }, key: string) {
        people.delete(key);
        after(60_000, 'expire', 'a');
      },
      release({ rows, cancel }, key: string) {
        const wasScheduled = cancel(rows.get(key)!['timer'] as number);
        rows.delete(key);
        return wasScheduled;
      },
    },
    queries: {
      all: (context, name: Name) => Object.fromEntries(context[name]),
      size: (context, name: Name) => context[name].size,
      get: (context, name: Name, key: string) => context[name].get(key),
    },
  });

export const FIRST = codeWith(table<Row>().unique('email'));

export let site: SimulatedArchive;
export let db: EngineClient<typeof FIRST>;

export async function start(options?: { nodes: number; seed: number }): Promise<void> {
  site = await SimulatedArchive.start(FIRST, options);
  connect();
}

export function connect(): void {
  db = site.c.use(FIRST, 1, { timeout: 60_000 });
}

export const numbers = (values: Record<string, number | null>): Writes =>
  Object.entries(values).map(([key, n]) => [key, n === null ? null : { n }]);
export const holds = async (values: Record<string, number>): Promise<void> =>
  assert.deepEqual(await db.all('rows'), Object.fromEntries(numbers(values)));
