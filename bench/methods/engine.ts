/* The benchmark also installs this module in a daemon, as a single file, so it imports only the SDK. */
import { defineEngine, table } from '@coterie/sdk/define';
import type { Key, Ticket } from './tickets.js';

const WHOLE_TABLE_MS = 600_000;

export const plugin = defineEngine({
  name: 'app',
  maxBytes: 2 ** 31,
  queryTimeout: { iterate: WHOLE_TABLE_MS, forEach: WHOLE_TABLE_MS, sum: WHOLE_TABLE_MS },
  tables: {
    tickets: table<Ticket, Key>().unique('reference').index('agent').index('state', 'updated'),
    marks: table<number, number>(),
  },
  commands: {
    mark: ({ marks }, value: number) => void marks.set(0, value),
    set({ tickets }, entries: [Key, Ticket<number>][]) {
      for (const [key, row] of entries) tickets.set(key, { ...row, updated: new Date(row.updated) });
    },
    change: ({ tickets }, keys: Key[]) => keys.forEach((key) => tickets.get(key)!.minutes++),
    delete: ({ tickets }, keys: Key[]) => keys.forEach((key) => tickets.delete(key)),
    clear: ({ tickets }) => tickets.clear(),
  },
  queries: {
    nothing: () => null,
    size: ({ tickets }) => tickets.size,
    get: ({ tickets }, keys: Key[]) => keys.map((key) => tickets.get(key)),
    has: ({ tickets }, keys: Key[]) => keys.map((key) => tickets.has(key)),
    keys: ({ tickets }, queue: string) => [...tickets.keys({ prefix: [queue] })],
    values: ({ tickets }, queue: string) => [...tickets.values({ prefix: [queue] })],
    entries: ({ tickets }, queue: string) => [...tickets.entries({ prefix: [queue] })],
    reversed: ({ tickets }, queue: string) => [...tickets.entries({ prefix: [queue], reverse: true })],
    page: ({ tickets }, gte: Key) => tickets.page({ gte }).items,
    count: ({ tickets }, gte: Key) => tickets.count({ gte }),
    iterate({ tickets }) {
      let urgent = 0;
      for (const [, row] of tickets) if (row.urgent) urgent++;
      return urgent;
    },
    forEach({ tickets }) {
      let urgent = 0;
      tickets.forEach((row) => void (row.urgent && urgent++));
      return urgent;
    },
    sum({ tickets }) {
      let sum = 0;
      for (const { minutes } of tickets.values({ fields: ['minutes'] })) sum += minutes;
      return sum;
    },
    indexGet: ({ tickets }, references: string[]) =>
      references.map((reference) => tickets.by('reference').get(reference)),
    indexAll: ({ tickets }, agents: string[]) => agents.map((agent) => [...tickets.by('agent').all(agent)]),
    indexRange: ({ tickets }, state: string, since: number, limit: number) => [
      ...tickets.by('state', 'updated').range({ prefix: [state], gte: [state, new Date(since)], limit }),
    ],
    indexPage: ({ tickets }, state: string, since: number) =>
      tickets.by('state', 'updated').page({ prefix: [state], gte: [state, new Date(since)] }).items,
    indexCount: ({ tickets }, state: string) => tickets.by('state', 'updated').count({ prefix: [state] }),
  },
});
