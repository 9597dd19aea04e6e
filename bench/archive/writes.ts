import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { print, printTable } from '../report.js';
import type { Order } from './member.js';
import { FLUSH_MS, Members } from './members.js';

const COLUMNS = ['off', 'on'] as const;
type Column = (typeof COLUMNS)[number];
const ROWS = 10_000;
/** The compiler needs this many turns before it stops adding to the CPU time. */
const WARMING_TURNS = 2;

interface Cost {
  readonly milliseconds: number;
  readonly writes: number;
}

/** Both clusters run at once, and take turns of a fixed length, so the whole takes as long on every machine. */
export async function measureWrites(
  folder: string,
  rounds: number,
  seconds: number,
  callers: number,
): Promise<void> {
  await using off = new Members();
  await using on = new Members();
  const clusters = { off, on };
  await off.start(join(folder, 'off'), 3, { store: { keep_hours: 0 } });
  await on.start(join(folder, 'on'), 3);
  for (const each of [off, on]) await each.write({ command: 'place', rows: ROWS, writes: ROWS, callers });
  const rows = new Map<string, (column: Column) => number>();
  for (const [row, count] of [[`batched, ${callers} callers`, callers] as const, ['single', 1] as const]) {
    const order: Order = { command: 'pay', rows: ROWS, callers: count, seconds };
    for (const each of [off, on]) await each.write({ ...order, seconds: WARMING_TURNS * seconds });
    await sleep(FLUSH_MS);
    const costs = { off: [] as Cost[], on: [] as Cost[] };
    for (let round = 0; round < rounds; round++)
      for (const name of round % 2 === 0 ? COLUMNS : COLUMNS.toReversed())
        costs[name].push(await costOf(clusters[name], order));
    const ratios = costs.on.map((cost, round) => perWrite([cost]) / perWrite([costs.off[round]!]));
    print(`${row}: the ratios of the rounds are ${ratios.map((ratio) => ratio.toFixed(2)).join(' ')}`);
    rows.set(row, (column) => perWrite(costs[column]));
  }
  printTable('microseconds of CPU time for a write on all members, by the archive', 'writes', COLUMNS, rows);
}

async function costOf(members: Members, order: Order): Promise<Cost> {
  const before = members.time;
  const writes = await members.write(order);
  await sleep(FLUSH_MS);
  return { milliseconds: members.time - before, writes };
}

/** A median would hide the turns in which the archive writes a backup. */
function perWrite(costs: readonly Cost[]): number {
  const sum = (field: keyof Cost): number => costs.reduce((total, cost) => total + cost[field], 0);
  return (1000 * sum('milliseconds')) / sum('writes');
}
