import { defineEngine, table } from '@coterie/sdk/define';

/** A replica reserves at most this share of the hits that a limit has left. */
const BLOCK_SHARE = 1 / 50;
/** Blocks grow with a client's use, so that the count of an occasional one stays close to the truth. */
const FIRST_BLOCK = 20;
/** What a row of the cache costs besides its text. */
const ROW_BYTES = 100;
/** So many of the longest keys fit into one transaction. */
const PAGE_ROWS = 50;
/** Parsing more would approach the time limit of a command. */
const PAGE_CHARS = 500_000;

interface Row<Value> {
  value: Value;
  expires: number;
  timer: number;
}

type Name = 'sessions' | 'hits' | 'cache';
type Cached = [key: string, text: string];
interface Rows<T> {
  get(id: string): T | undefined;
  set(id: string, row: T): unknown;
  delete(id: string): unknown;
}
type Context = Record<Name, Rows<Row<unknown>>> & {
  readonly usage: Rows<number>;
  readonly now: number;
  after(ms: number, command: 'expire', name: Name, id: string): number;
  cancel(timer: number): unknown;
};

/** A timer can be late, so each read checks the time too. */
function live<T>(rows: Pick<Rows<Row<T>>, 'get'>, id: string, now: number): Row<T> | undefined {
  const row = rows.get(id);
  return row !== undefined && row.expires > now ? row : undefined;
}

/** A row keeps its timer when it is extended, which makes the write smaller. */
function put(context: Context, name: Name, id: string, value: unknown, ttl: number): void {
  const old = context[name].get(id);
  const expires = context.now + ttl;
  if (old !== undefined && expires < old.expires) context.cancel(old.timer);
  const timer =
    old !== undefined && expires >= old.expires ? old.timer : context.after(ttl, 'expire', name, id);
  context[name].set(id, { value, expires, timer });
}

function remove(context: Context, name: Name, id: string): boolean {
  const row = context[name].get(id);
  if (row === undefined) return false;
  if (name === 'cache') context.usage.set(name, context.usage.get(name)! - bytesOf(id, row.value as Cached));
  context.cancel(row.timer);
  context[name].delete(id);
  return row.expires > context.now;
}

/** The id is also in the row's timer, and quotes in the text are stored escaped. */
function bytesOf(id: string, entry: Cached): number {
  return ROW_BYTES + Buffer.byteLength(JSON.stringify([id, id, entry]));
}

export const web = defineEngine({
  name: 'web',
  tables: {
    sessions: table<Row<string>>(),
    hits: table<Row<number>>(),
    cache: table<Row<Cached>>(),
    usage: table<number>(),
  },
  internal: {
    expire(context, name: Name, id: string): void {
      const row = live<unknown>(context[name], id, context.now);
      if (row === undefined) remove(context, name, id);
      else row.timer = context.after(row.expires - context.now, 'expire', name, id);
    },
  },
  commands: {
    saveSession(context, id: string, json: string, ttl: number, mustExist: boolean): void {
      if (!mustExist || live(context.sessions, id, context.now)) put(context, 'sessions', id, json, ttl);
    },
    extendSession({ sessions, now }, id: string, ttl: number): void {
      const row = live(sessions, id, now);
      if (row !== undefined) row.expires = Math.max(row.expires, now + ttl);
    },
    /** Counts one hit, or a block of them far below `limit`. Returns their numbers within the window. */
    reserveHits(context, id: string, windowMs: number, limit: number) {
      const { value: used = 0, expires = context.now + windowMs } = live(context.hits, id, context.now) ?? {};
      const last = used + Math.max(1, Math.min(used + FIRST_BLOCK, Math.floor((limit - used) * BLOCK_SHARE)));
      const ttl = expires - context.now;
      put(context, 'hits', id, last, ttl);
      return { next: used + 1, last, ttl };
    },
    returnHit({ hits }, id: string): void {
      const row = hits.get(id);
      if (row !== undefined && row.value > 0) row.value--;
    },
    /** Returns false if the cache is full. The old value is outdated then, so it goes in any case. */
    setCached(context, id: string, entry: Cached, ttl: number, maxBytes: number): boolean {
      remove(context, 'cache', id);
      const bytes = (context.usage.get('cache') ?? 0) + bytesOf(id, entry);
      if (bytes > maxBytes) return false;
      context.usage.set('cache', bytes);
      put(context, 'cache', id, entry, ttl);
      return true;
    },
    remove: (context, name: Name, id: string): boolean => remove(context, name, id),
    /** Returns the cursor for the next call, or null at the end. */
    removePage(context, name: Name, prefix: string, after: string | null): string | null {
      const ids = [...context[name].keys({ prefix, gt: after, limit: PAGE_ROWS })];
      let chars = 0;
      for (const id of ids) {
        chars += String(context[name].get(id)!.value).length;
        remove(context, name, id);
        if (chars > PAGE_CHARS) return id;
      }
      return ids[PAGE_ROWS - 1] ?? null;
    },
  },
  queries: {
    session({ sessions, now }, id: string) {
      const row = live(sessions, id, now);
      return row && { json: row.value, ttl: row.expires - now };
    },
    counted({ hits, now }, id: string) {
      const row = live(hits, id, now);
      return row && { used: row.value, ttl: row.expires - now };
    },
    cached: ({ cache, now }, id: string) => live(cache, id, now)?.value,
    cachedIds: ({ cache }, prefix: string, after: string | null) => [
      ...cache.keys({ prefix, gt: after, limit: PAGE_ROWS }),
    ],
  },
});

export const plugin = web;
