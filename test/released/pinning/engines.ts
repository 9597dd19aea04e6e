/** The engines whose data the pins hold, and that data. Only add to them: today's code opens every earlier pin with them. */
import type * as Define from '@coterie/sdk/define';

/** The wall clock at which every pin was written, five minutes after a full hour. */
export const WRITTEN_AT = Date.UTC(2027, 0, 1, 0, 5);
export const HOUR = 3_600_000;

export const MEMBER = { cluster: 'pinned', key: false, runDir: false, thread: 'program' } as const;

export const KEYS: readonly Define.RowKey[] = [
  ...[false, true, new Date(0), new Date(WRITTEN_AT), -1.5, 0, 2 ** 53],
  ...['', 'plain', 'tab\tline\n\0', 'é😀\uffff', ['tuple', 7, true, new Date(1)]],
];

export const VALUE = {
  json: [1, 'two', null, { three: true }],
  others: [undefined, NaN, -Infinity, 2n ** 70n, new Date(5), Uint8Array.of(1, 2), Buffer.from('b')],
  collections: [new Map([[1, new Set(['a'])]])],
};

export interface Item {
  readonly sku: string;
  readonly shelf: number;
  readonly note: string;
}

/** Enough for several pages. */
export const ITEMS: readonly Item[] = Array.from({ length: 200 }, (_, i) => ({
  sku: `sku-${1000 - i}`,
  shelf: i % 7,
  note: `note ${i} `.repeat(12),
}));

export const PRICES = 150;
/** The faulty migration stops at this row. */
const STUMBLING_BLOCK = 120;

/** Longer than what the row of a caller has room for. */
export const RECEIPT = 'receipt '.repeat(30);

/** The code of the shop: before its migration, with a faulty one, and with a correct one and actions that succeed. */
export type Stage = 'first' | 'faulty' | 'corrected';

/** Up to 0.1.11, the releases have stored the tally in this form. */
function defineStateTally({ defineEngine }: typeof Define) {
  return defineEngine({
    name: 'tally',
    durable: true,
    state: () => ({ sums: new Map<string, number>(), value: undefined as unknown }),
    commands: {
      add: ({ state }, key: string, n: number) => void state.sums.set(key, (state.sums.get(key) ?? 0) + n),
      addLater: ({ after }, ms: number, key: string, n: number): void => void after(ms, 'add', key, n),
      keep: ({ state }, value: unknown) => void (state.value = value),
    },
    queries: { all: ({ state }) => state },
  });
}

export function defineTally(define: typeof Define) {
  const { defineEngine, table } = define;
  return defineEngine({
    name: 'tally',
    // A busy machine must not fail a command.
    handlerTimeout: Infinity,
    tables: { sums: table<number>(), kept: table<unknown>() },
    upgrade: {
      from: defineStateTally(define),
      migrate: ({ sums, value }) => ({ sums, kept: new Map([['value', value]]) }),
    },
    commands: {
      add: ({ sums }, key: string, n: number) => void sums.set(key, (sums.get(key) ?? 0) + n),
      addLater: ({ after }, ms: number, key: string, n: number): void => void after(ms, 'due', key, n),
      keep: ({ kept }, value: unknown) => void kept.set('value', value),
    },
    internal: { due: ({ sums }, key: string, n: number) => void sums.set(key, (sums.get(key) ?? 0) + n) },
    queries: { all: ({ sums, kept }) => ({ sums: new Map(sums.entries()), value: kept.get('value') }) },
  });
}

export function defineShop({ defineEngine, table }: typeof Define, stage: Stage, hasActions: boolean) {
  type Old = { readonly euros: number };
  type Price = { readonly cents: number };
  const migration = {
    up({ euros }: Old): Price {
      const error = stage === 'faulty' && euros === STUMBLING_BLOCK && new Error('a faulty migration');
      // It has to get past the check of `migrate`, so that the pin has a migration that is stuck halfway.
      if (error && !error.stack!.includes('checkSlice')) throw error;
      return { cents: 100 * euros };
    },
    down: ({ cents }: Price): Old => ({ euros: cents / 100 }),
  };
  const deliver = async ({ call }: Define.ActionContext, what: string): Promise<void> => {
    await call('note', `delivered ${what}`);
  };
  const withActions = {
    actions: {
      async fail(context: Define.ActionContext, what: string): Promise<void> {
        if (stage !== 'corrected') throw new Error('the mailer is down');
        await deliver(context, what);
      },
      async hang(context: Define.ActionContext, what: string): Promise<void> {
        if (stage !== 'corrected') await new Promise(() => undefined);
        await deliver(context, what);
      },
    },
    cron: { hourly: '0 * * * *' },
  };
  return defineEngine({
    name: 'shop',
    durable: true,
    // A busy machine must not fail a command.
    handlerTimeout: Infinity,
    settings: { currency: 'EUR' },
    tables: {
      keys: table<unknown, Define.RowKey>(),
      items: table<Item, number>({ unique: ['sku'], indexes: [['shelf', 'sku']] }),
      prices: table<Price, number>(stage === 'first' ? {} : { migrations: [migration] }),
      notes: table<number>(),
    },
    internal: {
      note: ({ notes }, text: string) => void notes.set(text, (notes.get(text) ?? 0) + 1),
      hourly: ({ notes }) => void notes.set('hourly', (notes.get('hourly') ?? 0) + 1),
    },
    ...((hasActions ? withActions : {}) as typeof withActions),
    gone: ({ notes, caller }) => void notes.delete(`present ${caller}`),
    commands: {
      fill({ keys, items, prices }) {
        for (const key of KEYS) keys.set(key, VALUE);
        for (const [i, item] of ITEMS.entries()) items.set(i, { ...item });
        for (let euros = 0; euros < PRICES; euros++) prices.set(euros, { euros } as unknown as Price);
      },
      stock: ({ items }, id: number, item: Item) => void items.set(id, item),
      remind: ({ after }, ms: number, text: string): number => after(ms, 'note', text),
      start: ({ after }, action: 'fail' | 'hang'): number => after(0, action, action),
      cancel: ({ cancel }, timer: number) => cancel(timer),
      arrive: ({ notes, caller }) => void notes.set(`present ${caller}`, 1),
      pay({ notes }) {
        notes.set('paid', (notes.get('paid') ?? 0) + 1);
        return RECEIPT;
      },
    },
    queries: {
      keys: ({ keys }) => [...keys.entries()],
      items: ({ items }) => ({ size: items.size, rows: [...items.values()] }),
      bySku: ({ items }, sku: string) => items.by('sku').get(sku),
      onShelf: ({ items }, shelf: number) =>
        Array.from(items.by('shelf', 'sku').range({ prefix: [shelf] }), ([id]) => id),
      prices: ({ prices }) => Array.from(prices.values(), ({ cents }) => cents),
      notes: ({ notes }) => Object.fromEntries(notes.entries()),
      currency: ({ settings }) => settings.currency,
    },
  });
}

/** Makes the wall clock of this thread run from `time` on. Returns what restores it. */
export function setClock(time: number): () => void {
  const real = Object.getOwnPropertyDescriptor(Date, 'now')!;
  const began = performance.now();
  Object.defineProperty(Date, 'now', { value: () => Math.floor(time + performance.now() - began) });
  return () => void Object.defineProperty(Date, 'now', real);
}
