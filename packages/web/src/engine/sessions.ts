import { budgetOf, makeRoom, RESERVE } from './budgets.js';
import { evictIdleSessions } from './idle-sessions.js';
import { put } from './rows.js';
import { live, type Context, type Reading } from './tables.js';
import { bytesOf, PAGE_BYTES } from './usage.js';
import { SESSIONS_FULL, warnIfNearlyFull } from './warnings.js';

/** So many of the longest ids fit into one answer. */
const PAGE_IDS = 500;

/**
 * Returns whether the session was saved.
 * @param mustExist keeps a request that began before a logout from bringing the session back
 * @param reportsUse whether the caller reports the first use of a session, until which that may be evicted
 */
export function saveSession(
  context: Context,
  id: string,
  json: string,
  ttl: number,
  mustExist: boolean,
  reportsUse = false,
  evictsIdle = false,
): boolean {
  const { sessions, now } = context;
  if (mustExist && !sessions.has(id)) return false;
  const old = live(sessions, id, now);
  const growth = bytesOf(id, json) - (old === undefined ? 0 : bytesOf(id, old.value));
  warnIfNearlyFull(context, 'sessions');
  if (growth > 0 && !hasRoom(context, id, growth, old !== undefined, evictsIdle ? ttl : undefined)) {
    context.refusals.report(SESSIONS_FULL);
    throw new Error(
      'the sessions that are in use fill their budget: shorten maxAge, give the nodes more memory, or set evictIdle',
    );
  }
  const unusedSince = old === undefined && !mustExist ? now : old?.unusedSince;
  put(context, 'sessions', id, {
    value: json,
    expires: now + ttl,
    ...(reportsUse && unusedSince !== undefined && { unusedSince }),
    ...(evictsIdle && { usedAt: now }),
  });
  return true;
}

/** @param idleTtl the session's lifetime, if idle sessions may be evicted for it */
function hasRoom(context: Context, id: string, growth: number, exists: boolean, idleTtl?: number): boolean {
  const budget = budgetOf(context, 'sessions');
  if (idleTtl !== undefined && growth <= budget) {
    evictIdleSessions(context, id, budget - growth, idleTtl);
    // The following saves continue the eviction.
    if (context.budgets.get('sessions')!.bytes + growth <= budget * RESERVE) return true;
  }
  return makeRoom(context, 'sessions', budget, growth, exists ? id : undefined);
}

/** Sets the remaining lifetime of a session, and marks it as used. */
export function extendSession(
  context: Context,
  id: string,
  ttl: number,
  mayShorten = false,
  evictsIdle = false,
): void {
  const { sessions, now } = context;
  const row = live(sessions, id, now);
  if (row === undefined) return;
  const expires = mayShorten ? now + ttl : Math.max(row.expires, now + ttl);
  warnIfNearlyFull(context, 'sessions');
  put(context, 'sessions', id, { value: row.value, expires, ...(evictsIdle && { usedAt: now }) });
}

export function session(
  { sessions, now }: Reading,
  id: string,
): { json: string; ttl: number; isUnused: boolean; idleMs: number } | undefined {
  const row = live(sessions, id, now);
  if (row === undefined) return undefined;
  const { value, expires, unusedSince, usedAt = 0 } = row;
  return { json: value, ttl: expires - now, isUnused: unusedSince !== undefined, idleMs: now - usedAt };
}

/** Returns an empty page only at the end. */
export function sessionIds({ sessions, now }: Reading, prefix: string, after: string | null): string[] {
  const ids: string[] = [];
  let chars = 0;
  for (const [id, { value, expires }] of sessions.entries({ prefix, gt: after })) {
    if (expires > now && (ids.push(id) === PAGE_IDS || (chars += value.length) > PAGE_BYTES)) break;
  }
  return ids;
}
