import { defineEngine, table } from '@coterie/sdk/define';

export const limiter = defineEngine({
  name: 'limiter',
  tables: { counts: table<number>() },
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  internal: { forget: ({ counts }, key: string) => counts.delete(key) },
  commands: {
    take({ counts, after }, key: string, limit: number, ms: number) {
      const used = counts.get(key) ?? 0;
      if (used === 0) after(ms, 'forget', key);
      counts.set(key, used + 1);
      return used < limit;
    },
  },
});

export const plugin = limiter;
