import { defineEngine } from '@coterie/sdk/define';

/** A rate limiter, to begin with. Every node runs each command in the same order, so all have the same state. */
export const __variable__ = defineEngine({
  name: '__name__',__serviceLine__
  state: () => new Map<string, number>(),
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  commands: {
    /** Whether `key` was taken fewer than `limit` times in its window of `ms` milliseconds. */
    take({ state, after }, key: string, limit: number, ms: number) {
      const used = state.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      state.set(key, used + 1);
      return used < limit;
    },
    forget: ({ state }, key: string) => state.delete(key),
  },
});

/** What a daemon loads. */
export const plugin = __variable__;
