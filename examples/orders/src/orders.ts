import { Postgres } from '@acme/postgres';
import { defineEngine, table } from '@coterie/sdk/define';

/** Accepts orders even while the database is down, and stores each order in the database exactly once. */
export const orders = defineEngine({
  name: 'orders',
  durable: true,
  inject: { postgres: Postgres },
  tables: { unstored: table<{ item: string; quantity: number }>() },
  schemas: {
    place: [
      { type: 'string', pattern: '^[\\w-]{1,64}$' },
      { type: 'string', pattern: '^[\\w -]{1,64}$' },
      { type: 'integer', minimum: 1, maximum: 1000 },
    ],
  },
  internal: { stored: ({ unstored }, id: string) => void unstored.delete(id) },
  actions: {
    // An action may run more than once. The primary key ensures that a repeated attempt changes nothing.
    async store({ postgres, call }, id: string, item: string, quantity: number) {
      await postgres.transaction(async (client) => {
        const { rowCount } = await client.query(
          'insert into orders values ($1, $2, $3) on conflict do nothing',
          [id, item, quantity],
        );
        if (rowCount === 0) return;
        await client.query(
          'insert into sales values ($1, $2) on conflict (item) do update set quantity = sales.quantity + $2',
          [item, quantity],
        );
      });
      await call('stored', id);
    },
  },
  commands: {
    place({ unstored, after }, id: string, item: string, quantity: number) {
      if (unstored.has(id)) return;
      unstored.set(id, { item, quantity });
      after(0, 'store', id, item, quantity);
    },
  },
  queries: { backlog: ({ unstored }) => unstored.size },
});
