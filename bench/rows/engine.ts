import { defineEngine, table } from '@coterie/sdk/define';
import { PAGE_ROWS, type Entry, type Order } from './orders.js';

export const shop = defineEngine({
  name: 'shop',
  durable: true,
  tables: { orders: table<Order>().index('customer').index('tenant', 'placed') },
  commands: {
    insert: ({ orders }, entries: Entry[]) => entries.forEach(([id, order]) => orders.set(id, order)),
    pay: ({ orders }, ids: string[]) => ids.forEach((id) => (orders.get(id)!.status = 'paid')),
    remove: ({ orders }, ids: string[]) => ids.forEach((id) => orders.delete(id)),
  },
  queries: {
    ofCustomer: ({ orders }, customer: string): Entry[] => [...orders.by('customer').all(customer)],
    page: ({ orders }, gt: string): Entry[] => [...orders.entries({ gt, limit: PAGE_ROWS })],
    sum({ orders }, tenant: string) {
      let sum = 0;
      for (const { cents } of orders.values({ prefix: `${tenant}/` })) sum += cents;
      return sum;
    },
    count: ({ orders }, tenant: string) => orders.by('tenant', 'placed').count({ prefix: [tenant] }),
  },
});
