import { pathToFileURL } from 'node:url';
import type * as Define from '@coterie/sdk/define';
import type * as Member from '@coterie/member';

/** The root package of the checkout that this process measures. */
export const coterie = (await import(
  pathToFileURL(`${process.env['BENCH_CHECKOUT']!}/dist/index.js`).href
)) as typeof Define & typeof Member;

function counters(name: string, durable: boolean) {
  return coterie.defineEngine({
    name,
    durable,
    tables: { counts: coterie.table<number>() },
    commands: { add: ({ counts }, key: string) => void counts.set(key, (counts.get(key) ?? 0) + 1) },
  });
}

export const volatile = counters('volatile', false);
export const durable = counters('durable', true);
