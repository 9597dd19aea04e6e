import assert from 'node:assert/strict';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';

export const SECOND = 1000;
export const MINUTE = 60 * SECOND;
export const HOUR = 60 * MINUTE;
export const DAY = 24 * HOUR;

/** Notes which timers have fired. */
export const reminders = defineEngine({
  name: 'reminders',
  durable: true,
  tables: { notes: table<true>(), counts: table<number>() },
  internal: { fire: ({ notes }, name: string) => void notes.set(name, true) },
  commands: {
    remind: ({ after }, milliseconds: number, name: string) => after(milliseconds, 'fire', name),
    time: ({ now }) => now,
    count: ({ counts }) => counts.set('', (counts.get('') ?? 0) + 1).get('')!,
  },
  queries: { fired: ({ notes }) => Array.from(notes, ([name]) => name) },
});

/** Starts the nodes in `up`, or all. `errors` has the error of each clock, from node 1 on. */
export async function startedWithClocks(
  plugins: NonNullable<ClusterOptions['plugins']>,
  errors: readonly number[],
  up: readonly number[] = [],
): Promise<SimulatedCluster> {
  const c = cluster({ nodes: errors.length, plugins });
  setClocks(c, errors);
  c.start(...up);
  await c.settled();
  return c;
}

export function setClocks(c: SimulatedCluster, errors: readonly number[]): void {
  errors.forEach((error, at) => c.setClock(at + 1, error));
}

/** Crashes all nodes, and starts those in `up`, or all, with these clocks. */
export async function restartAll(
  c: SimulatedCluster,
  errors: readonly number[],
  { up = [] as readonly number[], downtime = SECOND } = {},
): Promise<void> {
  for (const { id } of c.nodes) c.crash(id);
  await c.run(downtime);
  setClocks(c, errors);
  c.start(...up);
  await c.settled();
}

export function assertNear(actual: number, expected: number, tolerance = SECOND): void {
  assert.ok(Math.abs(actual - expected) <= tolerance, `it is off by ${actual - expected} ms`);
}
