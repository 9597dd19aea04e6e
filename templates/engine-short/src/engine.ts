import { defineEngine, table } from '@coterie/sdk/define';

/** A rate limiter, to begin with. Each command is a transaction, and all nodes get what it has changed. */
export const __variable__ = defineEngine({
  name: '__name__',__serviceLine__
  tables: { counts: table<number>() },
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  internal: { forget: ({ counts }, key: string) => counts.delete(key) },
  commands: {
    /** Whether `key` was taken fewer than `limit` times in its window of `ms` milliseconds. */
    take({ counts, after }, key: string, limit: number, ms: number) {
      const used = counts.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      counts.set(key, used + 1);
      return used < limit;
    },
  },
});

/** What a daemon loads. */
export const plugin = __variable__;
