import { Counters, Random, Refusals } from '@coterie/sdk';
import type { CallsOf, EngineDefinition } from '@coterie/sdk/define';
import { evict } from './budgets.js';
import { cached, cachedIds, renewCached, setCached } from './cache.js';
import { counted, removeRow, removeRows, reserveHits, returnHit } from './hits.js';
import { expire } from './rows.js';
import { extendSession, saveSession, session, sessionIds } from './sessions.js';
import { tables } from './tables.js';

export const spec = {
  name: 'web',
  tables,
  // Only the nodes' memory limits the data.
  maxBytes: Infinity,
  inject: { counters: Counters, rng: Random, refusals: Refusals },
  internal: { expire, evict },
  commands: {
    saveSession,
    extendSession,
    reserveHits,
    returnHit,
    setCached,
    renewCached,
    remove: removeRow,
    removePage: removeRows,
  },
  queries: { session, sessionIds, counted, cached, cachedIds },
};

/** The definition with the types of its calls, which are not public. */
export type Web = EngineDefinition<unknown, CallsOf<typeof spec.commands & typeof spec.queries>>;
