import assert from 'node:assert/strict';
import { CsError } from '@coterie/sdk';
import { ServiceError } from '@coterie/sdk/client';
import { UnreadableEntry } from '../dist/client/entry.js';
import { idOf, listed, mustBeCurrent, read, readFresh } from '../dist/client/reading.js';
import { Table } from '../dist/client/table.js';
import { CheckpointsRequest, MAX_PIECE, MUST_BE_CURRENT } from '../dist/wire.js';

const readCurrent: typeof read = (table, key, call) => read(table, key, call, true);

describe('A read of a checkpoint table', () => {
  interface Read {
    readonly offset: number;
    readonly size: number;
    readonly guard: Uint8Array;
  }
  const KEY = Uint8Array.of(0xff);
  const LONG = 'ab'.repeat(MAX_PIECE) + 'c';
  const refusal = (error: CsError): Error => new ServiceError('COTERIE_E_CLIENT_REQUEST', error, 'refused');
  /** The entry's version and value at each request. The last element stays. */
  let states: ([version: number, value: string] | undefined)[];
  let requests: string[];

  async function call(id: number, _: unknown, request: Read): Promise<unknown> {
    const state = states.length > 1 ? states.shift() : states[0];
    if (id === CheckpointsRequest.catchUp) return void requests.push('barrier');
    const { offset, size, guard } = request;
    requests.push(`${guard[0] === MUST_BE_CURRENT ? 'guarded ' : ''}${size === 0 ? 'peek' : 'read'}`);
    if (state === undefined) throw refusal(CsError.NOT_EXIST);
    const [version, value] = state;
    return { version, size: value.length, data: Buffer.from(value.slice(offset, offset + size)) };
  }
  const table = { id: 1, connection: { call } } as never;

  async function valueOf(reader: typeof readFresh, ...given: typeof states): Promise<string | undefined> {
    [states, requests] = [given, []];
    const found = await reader(table, KEY, {});
    return found && Buffer.from(found.data).toString();
  }

  it('asks the node to be current only if it must be', async () => {
    assert.deepEqual([await valueOf(read, [1, 'a']), requests], ['a', ['read']]);
    assert.deepEqual([await valueOf(readCurrent, undefined), requests], [undefined, ['guarded read']]);
    await mustBeCurrent(table);
    assert.equal(requests[1], 'guarded peek');
  });

  it('puts a long value together from the pieces of one version', async () => {
    assert.equal(await valueOf(read, [1, LONG]), LONG);
    assert.equal(requests.length, 3);
    assert.equal(await valueOf(read, [1, LONG], [2, LONG.toUpperCase()]), LONG.toUpperCase());
    assert.equal(await valueOf(readCurrent, [1, LONG], undefined), undefined);
    assert.deepEqual(requests, ['guarded read', 'read', 'guarded read']);
  });

  it('needs one barrier to be fresh if the entry was there before that barrier', async () => {
    assert.deepEqual([await valueOf(readFresh, [1, 'a']), requests], ['a', ['peek', 'barrier', 'read']]);
  });

  it('needs a second barrier if the entry is new, has changed or is missing', async () => {
    for (const [before, after] of [[undefined, 2], [1, 2], [1], []]) {
      const value = await valueOf(
        readFresh,
        before ? [before, 'a'] : undefined,
        after ? [after, 'b'] : undefined,
      );
      assert.deepEqual([value, requests], [after && 'b', ['peek', 'barrier', 'read', 'barrier']]);
    }
  });

  it('lists entries until the node has no more, and keeps the bytes of their keys apart', async () => {
    const pages = [[[0xfe], [0xff]], [[0x61]]];
    const next = async (_id: number, _: unknown, request: object): Promise<unknown> => {
      assert.deepEqual(request, { list: 7 });
      return pages.shift()?.map((key) => ({ key })) ?? Promise.reject(refusal(CsError.NO_SECTIONS));
    };
    const ids: string[] = [];
    for await (const found of listed({ call: next } as never, 7, {})) ids.push(idOf(found));
    assert.deepEqual(ids, ['\xfe', '\xff', 'a']);
  });

  it('asks the node to be current before it tells the size of the table, or lists it', async () => {
    const asked: unknown[] = [];
    async function call(id: number, _: unknown, { guard, ...request }: Read): Promise<unknown> {
      if (id === CheckpointsRequest.next) throw refusal(CsError.NO_SECTIONS);
      if (id !== CheckpointsRequest.end) asked.push(guard?.[0] === MUST_BE_CURRENT ? 'guard' : request);
      return { entries: 2, size: 3, list: 4 };
    }
    const handle = {
      terms: {},
      read: (run: (table: object) => unknown) => run({ id: 1, connection: { call } }),
    };
    const table = new Table({} as never, handle as never, {} as never);
    assert.deepEqual(await table.status(), { entries: 2, size: 3 });
    await table[Symbol.asyncIterator]().next();
    assert.deepEqual(asked, ['guard', { table: 1 }, 'guard', { table: 1, flags: 0, prefix: Buffer.of() }]);
  });

  const tableOf = (run: () => unknown, decode: () => unknown = () => 'entry'): Table<unknown> =>
    new Table({} as never, { terms: { name: 't' }, read: run } as never, { decode } as never);

  it('is repeated after a timeout only if it must be fresh, and after no other refusal', async () => {
    const failingOnce = (error: CsError): Table<unknown> => {
      let reads = 0;
      return tableOf(async () => (reads++ === 0 ? Promise.reject(refusal(error)) : {}));
    };
    assert.equal(await failingOnce(CsError.TIMEOUT).get('a', { fresh: true }), 'entry');
    await assert.rejects(failingOnce(CsError.TIMEOUT).get('a'), /refused/);
    await assert.rejects(failingOnce(CsError.ACCESS).get('a', { fresh: true }), /refused/);
  });

  it('ignores the index that `map` passes, but refuses any other number as its options', async () => {
    const table = tableOf(() => ({}));
    assert.deepEqual(await Promise.all(['a'].map(table.get.bind(table) as () => unknown)), ['entry']);
    await assert.rejects(table.get('a', 0 as never), { code: 'COTERIE_E_ARGUMENT' });
  });

  it('fails if the value cannot be decoded', async () => {
    const unreadable = new UnreadableEntry('t', 'a', 1, Uint8Array.of(), 'it is no JSON');
    await assert.rejects(
      tableOf(
        () => ({}),
        () => unreadable,
      ).get('a'),
      unreadable,
    );
  });

  for (const [options, expected, isMarked] of [
    [{}, ['guarded read'], false],
    [{ fresh: false, stale: false }, ['guarded read'], false],
    [{ stale: true }, ['read'], true],
    [{ fresh: true }, ['peek', 'barrier', 'read'], false],
    [{ fresh: true, stale: true }, ['peek', 'barrier', 'read'], false],
  ] as const)
    it(`has the consistency that ${JSON.stringify(options)} asks for`, async () => {
      for (const stale of [true, false]) {
        [states, requests] = [[[1, 'a']], []];
        const handle = {
          terms: { name: 't' },
          channel: { state: { stale } },
          read: (run: (table: never) => unknown) => run(table),
        };
        const decoder = { decode: (_key: string, _found: unknown, marked: boolean) => marked };
        const marked = await new Table({} as never, handle as never, decoder as never).get('a', options);
        assert.deepEqual([requests, marked], [expected, isMarked && stale]);
      }
    });
});
