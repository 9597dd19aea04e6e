import { defineEngine, table } from '@coterie/sdk/define';

export const limiter = defineEngine({
  name: 'limiter',
  tables: { windows: table<{ used: number; until: number }>().expires('until') },
  schemas: { take: [{ type: 'string' }, { type: 'integer' }, { type: 'integer' }] },
  commands: {
    take({ windows, now }, key: string, limit: number, ms: number) {
      const { used, until } = windows.get(key) ?? { used: 0, until: now + ms };
      windows.set(key, { used: used + 1, until });
      return used < limit;
    },
  },
});

export const plugin = limiter;
