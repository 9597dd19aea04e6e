/* The warnings of full budgets. Each write to such a budget reports one, which the node then shows for five minutes. */
import type { Limit } from '@coterie/sdk';
import { rowBudgetOf } from './budgets.js';
import type { Context } from './tables.js';

const WARNING_SHARE = 0.8;
const FOR_SESSIONS =
  'Shorten maxAge, give the nodes more memory, or set the option evictIdle of SessionStore.';
const FOR_HITS = 'Look for a flood of keys, shorten windowMs, or give the nodes more memory.';

const NEARLY_FULL = {
  sessions: {
    name: 'sessions_nearly_full',
    what: 'The sessions use over 80 % of their budget.',
    hint: FOR_SESSIONS,
  },
  hits: {
    name: 'hits_nearly_full',
    what: 'The rate limits use over 80 % of their budget for ordinary counts.',
    hint: FOR_HITS,
  },
} satisfies Record<string, Limit>;

export const SESSIONS_FULL: Limit = {
  name: 'sessions_full',
  what: 'The sessions that are in use fill their budget, so new ones are not saved.',
  hint: FOR_SESSIONS,
};

export const SESSIONS_EVICTED: Limit = {
  name: 'sessions_evicted',
  what: 'The budget of the sessions is full, so the longest idle ones are evicted.',
  hint: 'Shorten maxAge, or give the nodes more memory.',
};

export const HITS_FULL: Limit = {
  name: 'hits_full',
  what: 'The budget of the rate limits is full, so further keys may be refused early.',
  hint: FOR_HITS,
};

export function warnIfNearlyFull(context: Context, name: keyof typeof NEARLY_FULL): void {
  if ((context.budgets.get(name)?.bytes ?? 0) >= rowBudgetOf(context, name) * WARNING_SHARE)
    context.refusals.report(NEARLY_FULL[name], 0);
}
