import { defineEngine, table } from '@coterie/sdk/define';

export const TOKEN = 'token-of-the-benchmark';

export const values = defineEngine({
  name: 'values',
  durable: true,
  tables: { values: table<string>() },
  commands: { put: ({ values }, key: string, value: string) => values.set(key, value) },
  queries: { get: ({ values }, key: string) => values.get(key) },
});
