/** An order of about 300 bytes. `Time` is a Date, or the same time as text. */
export interface Order<Time = Date | string> {
  tenant: string;
  customer: string;
  status: string;
  placed: Time;
  due: Time;
  cents: number;
  address: { street: string; city: string; postcode: string };
  items: { sku: string; quantity: number; cents: number }[];
}

export type Entry = [id: string, order: Order];

/** What the benchmark asks of a product. Each method is one transaction. */
export interface Orders extends AsyncDisposable {
  insert(entries: Entry[]): Promise<unknown>;
  pay(ids: string[]): Promise<unknown>;
  remove(ids: string[]): Promise<unknown>;
  ofCustomer(customer: string): Promise<Entry[]>;
  page(after: string): Promise<Entry[]>;
  sum(tenant: string): Promise<number>;
  count(tenant: string): Promise<number>;
}

export const ORDERS_OF_CUSTOMER = 50;
export const PAGE_ROWS = 200;
export const TENANTS = 20;
const CITIES = ['Bergen', 'Trondheim', 'Stavanger', 'Drammen', 'Kristiansand'];
const START = Date.UTC(2026, 0, 1);

export const tenantOf = (number: number): string => `tenant-${String(number).padStart(2, '0')}`;

/** The ids begin with the tenant, so that a tenant's orders are a range of keys. */
export function entryOf(number: number, count: number, hasDates: boolean): Entry {
  const mixed = Math.imul(number + 1, 0x9e3779b1) >>> 0;
  const time = (ms: number): Date | string => (hasDates ? new Date(ms) : new Date(ms).toISOString());
  const tenant = tenantOf(number % TENANTS);
  const items = [mixed % 977, mixed % 983].map((sku, at) => ({
    sku: `sku-${sku}`,
    quantity: 1 + ((mixed >>> at) % 4),
    cents: 100 + sku * 7,
  }));
  return [
    `${tenant}/${String(number).padStart(7, '0')}`,
    {
      tenant,
      customer: `customer-${number % Math.ceil(count / ORDERS_OF_CUSTOMER)}`,
      status: 'open',
      placed: time(START + number * 61_000),
      due: time(START + number * 61_000 + 14 * 86_400_000),
      cents: items.reduce((sum, { quantity, cents }) => sum + quantity * cents, 0),
      address: {
        street: `Storgata ${mixed % 200}`,
        city: CITIES[mixed % 5]!,
        postcode: `${1000 + (mixed % 9000)}`,
      },
      items,
    },
  ];
}
