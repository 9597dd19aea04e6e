import { randomUUID } from 'node:crypto';
import { defineEngine, event, table } from '@coterie/sdk/define';

interface Order {
  readonly customer?: string;
  readonly item: string;
  readonly count: number;
  readonly placed: number;
  status: 'reserved' | 'paid' | 'expired' | 'refund due';
}

const Item = { type: 'string', minLength: 1, maxLength: 100 };
const Count = { type: 'integer', minimum: 1, maximum: 1_000_000 };

export const shop = defineEngine({
  name: 'shop',
  durable: true,
  settings: { payment_url: 'http://payments/charge', reservation_ms: 600_000 },
  tables: { stock: table<number>(), orders: table<Order>().index('placed').index('customer', 'placed') },
  events: { settled: event<Order & { number: string }>() },
  expose: { calls: ['order', 'stock', 'mine', 'status'], events: { settled: { customer: 'id' } } },
  internal: {
    expire({ stock, orders, emit }, number: string) {
      const order = orders.get(number)!;
      if (order.status !== 'reserved') return;
      order.status = 'expired';
      stock.set(order.item, stock.get(order.item)! + order.count);
      emit('settled', { ...order, number });
    },
    paid({ orders, emit }, number: string) {
      const order = orders.get(number)!;
      if (order.status !== 'reserved' && order.status !== 'expired') return;
      // If the reservation has expired, its goods may already have been sold to someone else.
      order.status = order.status === 'expired' ? 'refund due' : 'paid';
      emit('settled', { ...order, number });
    },
  },
  actions: {
    async charge({ id, signal, settings, call }, order: string, item: string, count: number) {
      const response = await fetch(settings.payment_url, {
        method: 'POST',
        headers: { 'content-type': 'application/json', 'idempotency-key': id },
        body: JSON.stringify({ order, item, count }),
        signal,
      });
      await response.body?.cancel();
      // Status 402 means that the payment was declined. The action then ends, and the reservation expires later.
      if (response.ok) await call('paid', order);
      else if (response.status !== 402)
        throw new Error(`the payment service has answered ${response.status}`);
    },
  },
  schemas: { restock: [Item, Count], order: [Item, Count], status: [{ type: 'string', maxLength: 100 }] },
  commands: {
    restock: ({ stock }, item: string, count: number) => stock.set(item, (stock.get(item) ?? 0) + count),
    order({ stock, orders, after, now, settings, auth }, item: string, count: number) {
      const left = stock.get(item) ?? 0;
      if (left < count) throw Object.assign(new Error(`only ${left} left`), { statusCode: 409, left });
      const number = randomUUID();
      stock.set(item, left - count);
      orders.set(number, { item, count, placed: now, status: 'reserved', customer: auth?.id ?? '' });
      after(0, 'charge', number, item, count);
      after(settings.reservation_ms, 'expire', number);
      return number;
    },
  },
  queries: {
    stock: ({ stock }) => [...stock.entries({ limit: 100 })],
    latest: ({ orders }) => [...orders.by('placed').range({ reverse: true, limit: 20 })],
    mine: ({ orders, auth }) => [
      ...orders.by('customer', 'placed').range({ prefix: [auth?.id ?? ''], reverse: true, limit: 20 }),
    ],
    status({ orders, auth }, number: string) {
      const order = orders.get(number);
      return auth === undefined || auth.id === order?.customer ? order?.status : undefined;
    },
  },
});
