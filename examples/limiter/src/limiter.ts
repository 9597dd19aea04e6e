import { defineEngine } from '@coterie/sdk/define';

export const limiter = defineEngine({
  name: 'limiter',
  state: () => new Map<string, number>(),
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  commands: {
    take({ state, after }, key: string, limit: number, ms: number) {
      const used = state.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      state.set(key, used + 1);
      return used < limit;
    },
    forget: ({ state }, key: string) => state.delete(key),
  },
});

export const plugin = limiter;
