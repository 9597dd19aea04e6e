import assert from 'node:assert/strict';
import { CsError } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import { CheckpointsEngine } from '../dist/engine.js';
import { TableReader } from '../dist/table-reader.js';
import { ListFlag, MAX_PIECE, MUST_BE_CURRENT } from '../dist/wire.js';

describe("The reader of a node's checkpoint tables", () => {
  type Answer = { data: Buffer; unlinked?: number; watch?: boolean };
  const SECTION = { version: 3, expires: 4, updated: 5, value: Buffer.alloc(MAX_PIECE + 2) };
  const TABLE = {
    size: 9,
    sections: new Map([['a', SECTION]]),
    record: { limits: {}, keepFor: 6, name: 't' },
  };
  const READ = { table: 1, offset: 0, size: 1, key: Buffer.from('a'), guard: new Uint8Array(0) };
  const TABLES = new Map<number, object>([
    [1, TABLE],
    [2, { ...TABLE, record: {} }],
    [3, TABLE],
  ]);

  /** Returns the one response to a request of a program that has opened the tables 1 and 2. */
  function ask(
    method: keyof TableReader,
    request: object,
    { isCurrent = true, lists = {} } = {},
  ): [CsError, Answer] {
    const responses: [CsError, Answer][] = [];
    const client = {
      state: { open: new Set([1, 2]), lists },
      respond: (_id: number, error: CsError, _: unknown, answer: Answer) => responses.push([error, answer]),
    };
    Reflect.apply(TableReader.prototype[method] as never, { tables: TABLES, isCurrent }, [request, client]);
    assert.equal(responses.length, 1);
    return responses[0]!;
  }

  it('refuses a read only if it must be current and the node is not, even if the entry is missing', () => {
    const guard = Uint8Array.of(MUST_BE_CURRENT);
    const errorsOf = (more: object): CsError[] =>
      [true, false].map((isCurrent) => ask('read', { ...READ, ...more }, { isCurrent })[0]);
    assert.deepEqual(errorsOf({}), [CsError.OK, CsError.OK]);
    assert.deepEqual(errorsOf({ guard }), [CsError.OK, CsError.TRY_AGAIN]);
    assert.deepEqual(errorsOf({ guard, key: Buffer.from('b') }), [CsError.NOT_EXIST, CsError.TRY_AGAIN]);
  });

  it('is current only with quorum, a lease and the whole state, and outside of a synchronisation', () => {
    const isCurrent = (more: object, complete = true): unknown => {
      const cluster = { quorate: true, synchronising: false, lease: 1, ...more };
      return Object.create(CheckpointsEngine.prototype, {
        cluster: { value: cluster },
        complete: { value: complete },
      }).isCurrent;
    };
    assert.deepEqual(
      [isCurrent({}), isCurrent({ lease: undefined }), isCurrent({}, false)],
      [true, true, false],
    );
    for (const more of [{ quorate: false }, { synchronising: true }, { lease: 0 }])
      assert.equal(isCurrent(more), false);
  });

  it('returns the requested part of a value, but at most one piece', () => {
    const { data, ...rest } = ask('read', { ...READ, offset: 1, size: 3 })[1];
    assert.deepEqual(
      [data.length, rest],
      [3, { version: 3, expires: 4, updated: 5, size: MAX_PIECE + 2, key: READ.key }],
    );
    assert.equal(ask('read', { ...READ, size: MAX_PIECE + 1 })[1].data.length, MAX_PIECE);
  });

  it('serves each of its requests to read-only users', () => {
    const open = requestHandlers(CheckpointsEngine).flatMap(({ method, readOnly }) =>
      readOnly ? method : [],
    );
    for (const method of ['status', 'read', 'list', 'next', 'end']) assert.ok(open.includes(method), method);
  });

  it('refuses a table that the program has not opened', () => {
    for (const method of ['status', 'read', 'list'] as const)
      assert.equal(ask(method, { ...READ, table: 3 })[0], CsError.BAD_HANDLE);
  });

  it('describes a table, and says whether it has lost its name', () => {
    assert.deepEqual(ask('status', { table: 1 })[1], {
      limits: {},
      keepFor: 6,
      size: 9,
      entries: 1,
      unlinked: 0,
    });
    assert.equal(ask('status', { table: 2 })[1].unlinked, 1);
  });

  it('begins a list, with a watch only if that is requested', () => {
    const lists = { begin: (_table: object, _prefix: unknown, watch: boolean) => ({ watch }) };
    assert.deepEqual(
      [0, ListFlag.watch].map((flags) => ask('list', { table: 1, flags }, { lists })[1].watch),
      [false, true],
    );
    assert.equal(ask('list', { table: 1 }, { lists: { begin: () => undefined } })[0], CsError.NO_RESOURCES);
  });

  it('tells the end of a list from an unknown list', () => {
    assert.deepEqual(
      [[SECTION], [], undefined].map((entries) => ask('next', {}, { lists: { next: () => entries } })[0]),
      [CsError.OK, CsError.NO_SECTIONS, CsError.BAD_HANDLE],
    );
    assert.deepEqual(
      [true, false].map((isKnown) => ask('end', {}, { lists: { end: () => isKnown } })[0]),
      [CsError.OK, CsError.BAD_HANDLE],
    );
  });
});
