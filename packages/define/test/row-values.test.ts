import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { encodeKey } from '../dist/storage/keys.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { writeState } from '../dist/wire/values.js';
import { database } from './one-table.js';

// oxlint-disable-next-line typescript/no-explicit-any
type Any = any;
const SHARED = /the row "\w+" of rows and the row "\w+" of rows share an object .* pass a copy/;

describe('a row is a value', () => {
  let store: PagedStore;
  let run: ReturnType<typeof database<Any>>;
  const all = (): unknown => run((rows) => Object.fromEntries(rows));
  beforeEach(() => (run = database<Any>((store = new PagedStore()), table({ indexes: ['status'] }))));

  it('stays apart from the other rows of its template', () => {
    const template = { tags: [] };
    run((rows) => {
      for (const key of 'ab') rows.set(key, { ...template });
      rows.get('a').tags.push('first');
      assert.equal(rows.get('a'), rows.get('a'));
    });
    assert.deepEqual([all(), template], [{ a: { tags: ['first'] }, b: { tags: [] } }, { tags: [] }]);
  });

  it('saves a later change to the object that was given to "set", and shows it to "get" and to indexes', () => {
    run((rows) => {
      const row = { status: 'new', notes: 0 };
      rows.set('a', row);
      rows.get('a');
      row.status = 'open';
      assert.equal(rows.by('status').count({ prefix: 'open' }), 1);
      row.notes = 1;
      assert.equal(rows.get('a').notes, 1);
      row.notes = 2;
    });
    assert.deepEqual(all(), { a: { status: 'open', notes: 2 } });
  });

  it('saves a change to the given object, and then one through "get"', () => {
    run((rows) => {
      const row = { x: 0, y: 0 };
      rows.set('a', row);
      row.x = 1;
      rows.get('a').y = 2;
    });
    assert.deepEqual(all(), { a: { x: 1, y: 2 } });
  });

  it('stays one object while a helper gets, changes and sets it', () => {
    run((rows) => rows.set('a', { balance: 100, orders: 0 }));
    const charge = (rows: Any, amount: number): void => {
      const account = rows.get('a');
      account.balance -= amount;
      rows.set('a', account);
    };
    run((rows) => {
      const account = rows.get('a');
      for (const amount of [40, 40, 40]) if (account.balance >= amount) charge(rows, amount);
      account.orders++;
    });
    assert.deepEqual(all(), { a: { balance: 20, orders: 1 } });
    run((rows) => {
      const account = rows.get('a');
      for (const amount of [1, 2]) charge(rows, amount);
      rows.set('a', account);
    });
    assert.deepEqual(all(), { a: { balance: 17, orders: 1 } });
  });

  it('shows an index the object that has replaced the row, and not the earlier one', () => {
    run((rows) => {
      const open = (): number => rows.by('status').count({ prefix: 'open' });
      const [first, second] = [{ status: 'new' }, { status: 'new' }];
      rows.set('a', first);
      assert.equal(open(), 0);
      rows.set('a', second);
      first.status = 'open';
      assert.equal(open(), 0);
      second.status = 'open';
      assert.equal(open(), 1);
      rows.delete('a');
      second.status = 'opened';
      assert.equal(open(), 0);
    });
    assert.deepEqual(all(), {});
  });

  it('may change under a new key after its old key has got another object', () => {
    run((rows) => rows.set('a', { moves: 0 }));
    run((rows) => {
      const row = rows.get('a');
      rows.set('a', { moves: -1 }).set('b', row);
      row.moves++;
    });
    assert.deepEqual(all(), { a: { moves: -1 }, b: { moves: 1 } });
  });

  const CHANGES: Readonly<Record<string, (rows: Any) => void>> = {
    'a row that was read, and stored under a second key'(rows) {
      const order = rows.get('old');
      rows.set('history', order);
      order.status = 'paid';
    },
    'a row that is then replaced with a copy'(rows) {
      const order = rows.get('old');
      rows.set('history', order);
      order.status = 'paid';
      rows.set('old', { ...order });
    },
    'one object that a loop fills and stores'(rows) {
      const row = { number: 0 };
      for (const key of 'ab') rows.set(key, Object.assign(row, { number: row.number + 1 }));
    },
    'an array within a shallow copy'(rows) {
      const order = rows.get('old');
      rows.set('history', { ...order });
      order.tags.push('paid');
    },
    'a Date that two rows contain'(rows) {
      const due = new Date(0);
      rows.set('a', { due });
      due.setTime(1);
      rows.set('b', { due });
    },
    'an object within a Map'(rows) {
      const item = { count: 1 };
      rows.set('a', new Map([['item', item]])).set('b', [item]);
      item.count++;
    },
  };
  for (const [what, work] of Object.entries(CHANGES))
    it(`fails after a change to ${what}`, () => {
      run((rows) => rows.set('old', { status: 'open', tags: [] }));
      assert.throws(() => run(work), SHARED);
    });

  it('saves a change next to an object that rows share, and one to a row that has moved to another key', () => {
    run((rows) => rows.set('old', { address: { city: 'Oslo' } }).set('from', { moves: 0 }));
    run((rows) => {
      const [tags, moved] = [['new'], rows.get('from')];
      const row: Any = { tags };
      rows.set('a', row).set('b', { tags }).set('to', moved).delete('from');
      row.address = rows.get('old').address;
      moved.moves++;
    });
    const [tags, address] = [['new'], { city: 'Oslo' }];
    assert.deepEqual(all(), { a: { tags, address }, b: { tags }, old: { address }, to: { moves: 1 } });
  });

  it('saves a change to an object that a row shares only with its own earlier version', () => {
    run((rows) => rows.set('a', { tags: [] }));
    run((rows) => {
      const next = { ...rows.get('a') };
      rows.set('a', next);
      next.tags.push('new');
    });
    assert.deepEqual(all(), { a: { tags: ['new'] } });
  });

  const EXTRAS = { 'a Date': new Date(0), undefined, 'a Set': new Set([1]), 'only JSON': 1 };
  for (const [what, extra] of Object.entries(EXTRAS)) {
    const address = { city: 'Oslo' };
    const row = { billing: address, shipping: address, extra };
    const expectApart = (): void => {
      run((rows) => (rows.get('a').billing.city = 'Bergen'));
      assert.deepEqual(all(), { a: { ...row, billing: { city: 'Bergen' } } });
    };

    it(`keeps no shared object in a row with ${what}`, () => {
      run((rows) => rows.set('a', row));
      expectApart();
    });

    it(`separates the shared objects that 0.1.9 stored in a row with ${what}, and rewrites no row that is only read`, () => {
      const [key, stored] = [`rrows/${encodeKey('a')}`, writeState(row)];
      store.apply([`${key}\t${stored}`]);
      all();
      assert.equal(store.get(key), stored);
      expectApart();
    });
  }

  it('does not share an object that a migration puts into every row', () => {
    const tags: string[] = [];
    const migrations = [{ up: (row: Any) => ({ tags, ...row }), down: (row: Any) => row }];
    run((rows) => rows.set('a', {}).set('b', {}));
    run = database<Any>(store, table({ migrations }));
    run((rows) => rows.get('a').tags.push('first'));
    assert.deepEqual([all(), tags], [{ a: { tags: ['first'] }, b: { tags: [] } }, []]);
  });
});
