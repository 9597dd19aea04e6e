import { defineEngine, table } from '@coterie/sdk/define';

/**
 * A rate limiter, which you can replace with your own engine. Each command runs as a transaction, and its changes are
 * replicated to all nodes.
 */
export const __variable__ = defineEngine({
  name: '__name__',__serviceLine__
  tables: { counts: table<number>() },
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  internal: { forget: ({ counts }, key: string) => counts.delete(key) },
  commands: {
    /** Counts one use of `key`. Returns true for the first `limit` uses in a window of `ms` milliseconds. */
    take({ counts, after }, key: string, limit: number, ms: number) {
      const used = counts.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      counts.set(key, used + 1);
      return used < limit;
    },
  },
});

/** A daemon loads the plugin from this export. */
export const plugin = __variable__;
