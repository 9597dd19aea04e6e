import assert from 'node:assert/strict';
import { table, type EngineTable } from '@coterie/sdk/define';
import { schemasOf } from '../dist/definition/table-schema.js';
import { CURSOR_KEY, type CursorKey } from '../dist/handlers/cursors.js';
import { EndUser } from '../dist/handlers/end-user.js';
import { TableView } from '../dist/handlers/table-view.js';
import { Transaction } from '../dist/handlers/transaction.js';
import { PagedStore } from '../dist/storage/paged-store.js';
import { database } from './one-table.js';

type Row = Record<string, string>;
interface Call {
  readonly after?: unknown;
  readonly by?: string;
  readonly reverse?: boolean;
  readonly isUser?: boolean;
  readonly now?: number;
}

const INVALID = { message: /not from this listing/ };
const EXPIRED = { message: /the cursor has expired/ };
const SECRET = Buffer.from(Array.from({ length: 64 }, (_, at) => at)).toString('hex');
const ENCRYPTING: CursorKey = { secret: SECRET, plainUntil: 1000 };
const textOf = (cursor: string): string => Buffer.from(cursor, 'base64url').toString('latin1');

/** Returns a query for pages of one row. Each indexed field of a row equals the row's key. */
function pagesOf(key: CursorKey | undefined, indexes = ['born', 'nick'], keys = ['ada', 'bo', 'cy']) {
  const [store, type] = [new PagedStore(), table<Row>({ indexes })];
  const rowOf = (value: string): Row => Object.fromEntries(indexes.map((field) => [field, value]));
  database<Row>(store, type)((rows) => keys.forEach((each) => rows.set(each, rowOf(each))));
  if (key !== undefined) store.apply([`${CURSOR_KEY}\t${JSON.stringify(key)}`]);
  const schema = schemasOf({ rows: type }, assert.ok)[0]!;
  const entry = { name: 'rows', shape: 0, oldestShape: 0 };
  const tables = [{ ...entry, indexes: schema.indexes.map((index, id) => ({ ...index, id })) }];
  return ({ after, by, reverse, isUser, now = 0 }: Call = {}) => {
    const transaction = new Transaction(store, { tables, nextIndexId: 2, dropped: [] }, now, undefined);
    if (isUser) transaction.user = new EndUser({ id: 'eve' });
    const rows = new TableView(schema, () => transaction) as unknown as EngineTable<Row>;
    const { items, next } = (by ? rows.by(by) : rows).page({ after: after as string, limit: 1, reverse });
    return { key: items[0]?.[0], next: next! };
  };
}

describe('An encrypted cursor', () => {
  it('is issued only once encryption has been turned on, but is accepted whenever the key exists', () => {
    const [none, waiting, ready] = [pagesOf(undefined), pagesOf({ secret: SECRET }), pagesOf(ENCRYPTING)];
    for (const page of [none, waiting]) assert.match(textOf(page().next), /ada/);
    const after = ready().next;
    assert.doesNotMatch(textOf(after), /ada/);
    for (const page of [waiting, ready]) assert.equal(page({ after }).key, 'bo');
    assert.throws(() => none({ after }), INVALID);
  });

  it('has one format, so that members with different releases accept the cursors of each other', () => {
    const cursorsOf = (page: ReturnType<typeof pagesOf>): string[] => [
      page().next,
      page({ by: 'nick' }).next,
    ];
    assert.deepEqual(cursorsOf(pagesOf(ENCRYPTING)), [
      'roTZTE0t8NBif1b-eG6r1veR6nkeEaEsUI4DboTOK1qCLSRGN4w0YLv84LAs-rQh',
      'lMtij7TdldoRo19Bqru9hwf0B38odrah1uzbQ2SXqXYEl2gwyldyFmEgIAd0GEws',
    ]);
    assert.deepEqual(cursorsOf(pagesOf(undefined)), ['1eZotnNhZGEB', 'INgEg3NhZGEBc2FkYQE']);
  });

  it('holds a key of any length, and shows that length only in steps of 32 bytes', () => {
    const keys = Array.from({ length: 40 }, (_, length) => `é${'x'.repeat(length)}`);
    const page = pagesOf(ENCRYPTING, [], keys);
    const sizes = new Set<number>();
    let after: string | undefined;
    for (const key of keys) {
      const result = page({ after });
      assert.equal(result.key, key);
      if ((after = result.next) !== null) sizes.add(textOf(after).length);
    }
    assert.deepEqual([...sizes], [48, 80]);
  });

  it('does not repeat its own row in the reverse order', () => {
    const page = pagesOf(ENCRYPTING);
    assert.equal(page({ after: page({ reverse: true }).next, reverse: true }).key, 'bo');
  });

  it('is refused if it is changed, cut short, spelt differently or no text', () => {
    const page = pagesOf(ENCRYPTING);
    const { next } = page();
    const bytes = Buffer.from(next, 'base64url');
    const changed = Array.from(bytes, (byte, at) => Buffer.from(bytes).fill(byte ^ 1, at, at + 1));
    const cut = [1, 15, 16, 47].map((length) => bytes.subarray(0, length));
    const texts = [...changed, ...cut].map((each) => each.toString('base64url'));
    for (const after of [...texts, `${next} `, `${next}=`, 7, {}, [next]])
      assert.throws(() => page({ after }), INVALID);
  });

  it('is refused in the other direction, and under another key', () => {
    const after = pagesOf(ENCRYPTING)().next;
    assert.throws(() => pagesOf(ENCRYPTING)({ after, reverse: true }), INVALID);
    assert.throws(() => pagesOf({ ...ENCRYPTING, secret: 'ab'.repeat(64) })({ after }), INVALID);
  });

  it('is accepted by an index that has kept its place or its fields, and by no other', () => {
    const after = pagesOf(ENCRYPTING)({ by: 'nick' }).next;
    assert.equal(pagesOf(ENCRYPTING, ['nick', 'born'])({ after, by: 'nick' }).key, 'bo');
    assert.equal(pagesOf(ENCRYPTING, ['born', 'alias'])({ after, by: 'alias' }).key, 'bo');
    assert.throws(() => pagesOf(ENCRYPTING)({ after, by: 'born' }), INVALID);
    assert.throws(() => pagesOf(ENCRYPTING)({ after }), INVALID);
  });
});

describe('A plain cursor', () => {
  it('is accepted until its period ends, from an end user and from a program alike', () => {
    const [after, page] = [pagesOf(undefined)().next, pagesOf(ENCRYPTING)];
    for (const isUser of [true, false]) {
      assert.equal(page({ after, isUser, now: 999 }).key, 'bo');
      assert.throws(() => page({ after, isUser, now: 1000 }), EXPIRED);
      assert.equal(page({ after: page().next, isUser, now: 1000 }).key, 'bo');
    }
  });

  it('does not expire while the members issue plain ones, but is refused in the other direction', () => {
    for (const page of [pagesOf(undefined), pagesOf({ secret: SECRET })]) {
      const after = page().next;
      assert.equal(page({ after, isUser: true, now: 1e15 }).key, 'bo');
      assert.throws(() => page({ after, reverse: true }), INVALID);
    }
  });
});
