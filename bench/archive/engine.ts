import { defineEngine, table } from '@coterie/sdk/define';

interface Row {
  id: string;
  customer: string;
  status: string;
  total: number;
  address: { street: string; city: string };
  note: string;
  changed: number;
}

/** Orders of about 200 bytes, with one index. */
export const shop = defineEngine({
  name: 'shop',
  tables: { orders: table<Row, number>().index('customer') },
  commands: {
    place({ orders, now }, key: number, id: string, total: number) {
      const address = { street: `${total} Harbour Road`, city: 'Oslo' };
      const note = 'leave the parcel at the door';
      orders.set(key, {
        id,
        customer: `customer${key % 997}`,
        status: 'open',
        total,
        address,
        note,
        changed: now,
      });
    },
    pay({ orders, now }, key: number, total: number) {
      orders.set(key, { ...orders.get(key)!, status: 'paid', total, changed: now });
    },
  },
});
