import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import readline from 'node:readline/promises';
import { mock } from 'node:test';
import { CoterieError } from '@coterie/sdk';
import type { EngineAdmin } from '@coterie/sdk/define';
import { repairMatching } from '../dist/data/bulk-repair.js';

describe('A bulk repair that fails', () => {
  const lost = new CoterieError('COTERIE_E_CLIENT_LOST', 'lost');
  const refused = new CoterieError('COTERIE_E_CALL_INVALID', 'refused');

  /** Deletes 300 rows through a node that fails in a transaction, counted from 1, or for 0 during the search. */
  function repair(error: Error, failing: number): Promise<void> {
    let transactions = 0;
    const items = Array.from({ length: 300 }, (_, key) => ({ key, row: { v: 1 } }));
    const admin: Pick<EngineAdmin, 'find' | 'amend'> = {
      find: async () => (failing === 0 ? Promise.reject(error) : { items }),
      amend: async (_, keys) => (++transactions === failing ? Promise.reject(error) : keys.length),
    };
    const flags = { where: ['v=1'], yes: true };
    return repairMatching(admin as EngineAdmin, {
      table: 't',
      change: 'delete',
      flags,
      log: () => undefined,
    });
  }

  it('says what may have changed if its connection ends', async () => {
    await assert.rejects(repair(lost, 0), /lost\. Nothing was changed: .* again$/);
    await assert.rejects(repair(lost, 1), /lost\. Some rows may have been deleted: .* again$/);
    await assert.rejects(repair(lost, 2), /lost\. At least 200 rows deleted so far: .* again$/);
  });

  it('gives the exact number if the node refuses a transaction', async () => {
    for (const failing of [0, 1]) await assert.rejects(repair(refused, failing), { message: 'refused' });
    await assert.rejects(repair(refused, 2), /refused\. 200 rows deleted so far/);
  });
});

describe('A bulk repair', () => {
  const KEYS = Array.from({ length: 450 }, (_, key) => key);
  const streams = [process.stdin, process.stdout];
  let wereTerminals: boolean[];
  let admin: Pick<EngineAdmin, 'rowType' | 'find' | 'amend' | 'tryAmend'>;
  /** The keys of each transaction that has changed rows. */
  let written: unknown[][];
  let lines: string[];

  const setTerminals = (...are: boolean[]): void => streams.forEach((each, at) => (each.isTTY = are[at]!));

  beforeEach(() => {
    wereTerminals = streams.map(({ isTTY }) => isTTY);
    setTerminals(false, false);
    written = [];
    lines = [];
    admin = {
      rowType: async () => ({}),
      // The row 299 is on both pages, as it is if it moves in an index.
      find: async (_, __, { after } = {}) => {
        const items = (after === undefined ? KEYS.slice(0, 300) : KEYS.slice(299)).map((key) => ({
          key,
          row: {},
        }));
        return after === undefined ? { items, next: 'more' } : { items };
      },
      amend: async (_, keys, where) => {
        assert.deepEqual(where, [['v', '=', 1]]);
        written.push([...keys]);
        return keys.length;
      },
      tryAmend: async (_, keys) =>
        ({ replaced: keys.length - 1, uniqueValues: [[['name', keys.join()]]] }) as never,
    };
  });
  afterEach(() => {
    setTerminals(...wereTerminals);
    mock.restoreAll();
    syncBuiltinESMExports();
  });

  const repair = (flags: object, change: 'delete' | object = 'delete'): Promise<void> =>
    repairMatching(admin as EngineAdmin, {
      ...{ table: 't', change, flags: { where: ['v=1'], ...flags } },
      log: (line) => lines.push(line),
    });

  it('changes each row of all pages once, and lets the node test the filter again', async () => {
    await repair({ yes: true });
    assert.deepEqual([written.flat(), written.map(({ length }) => length)], [KEYS, [200, 200, 50]]);
  });

  it('reports how many rows it has changed, and how many it has skipped', async () => {
    await repair({ yes: true });
    assert.equal(lines.at(-1), 'Deleted 450 rows.');
    admin.amend = async (_, keys) => keys.length - 1;
    await repair({ yes: true }, { v: 2 });
    assert.match(lines.at(-1)!, /^Changed 447 rows\. Skipped 3 /);
  });

  it('ends with the command that undoes it, unless it has changed nothing', async () => {
    const hinted = async (flags: object): Promise<string | undefined> => {
      await repairMatching(admin as EngineAdmin, {
        ...{ table: 't', change: 'delete', flags: { where: ['v=1'], ...flags }, undoHint: 'hint' },
        log: (line) => lines.push(line),
      });
      return lines.at(-1);
    };
    assert.equal(await hinted({ yes: true }), 'hint');
    assert.notEqual(await hinted({ 'dry-run': true }), 'hint');
    admin.amend = async () => 0;
    assert.notEqual(await hinted({ yes: true }), 'hint');
  });

  it('shows the first five rows, and says how many more match', async () => {
    await repair({ yes: true });
    assert.deepEqual(
      lines.slice(1, -1).map((line) => line.trim()),
      [...['0  {}', '1  {}', '2  {}', '3  {}', '4  {}'], 'and 445 more'],
    );
    admin.find = async () => ({ items: KEYS.slice(0, 5).map((key) => ({ key, row: {} })) });
    lines = [];
    await repair({ yes: true });
    assert.doesNotMatch(lines.join(), /more/);
  });

  it('changes nothing in a dry run, even with --yes, and counts the rows that would change', async () => {
    await repair({ 'dry-run': true, yes: true });
    assert.match(lines.at(-1)!, /delete 450 rows/);
    await repair({ 'dry-run': true, yes: true }, { v: 2 });
    assert.match(lines.at(-1)!, /change 447 rows/);
    assert.deepEqual(written, []);
  });

  it('needs --yes unless both its input and its output are a terminal', async () => {
    for (const terminals of [
      [false, false],
      [true, false],
      [false, true],
    ]) {
      setTerminals(...terminals);
      await assert.rejects(repair({}), /Add --yes/);
    }
    assert.deepEqual(written, []);
  });

  it('asks on a terminal, and goes on only if the operator agrees', async () => {
    let answer = 'n';
    mock.method(readline, 'createInterface', () => ({ question: async () => answer, close() {} }));
    syncBuiltinESMExports();
    setTerminals(true, true);
    await repair({});
    assert.deepEqual(written, []);
    answer = 'y';
    await repair({});
    assert.deepEqual(written.flat(), KEYS);
  });

  it('asks for no consent if no row matches', async () => {
    admin.find = async () => ({ items: [] });
    await repair({});
    assert.match(lines.join(), /^No row/);
  });

  it('takes a field without values for a misspelling, unless the schema declares it', async () => {
    const place = { fields: new Map([['rack', {}]]) };
    admin.rowType = async () => ({ fields: new Map(Object.entries({ owner: {}, 'a.b': {}, place })) });
    admin.find = async (_, where) => ({ items: String(where).includes('!=') ? [] : [{ key: 1, row: {} }] });
    admin.amend = async (_, keys) => written.push([...keys]) && 1;
    for (const field of ['onwer', 'place.row', 'rack', 'owner.name'])
      await assert.rejects(repair({ where: [`${field}=null`], yes: true }), /no row of t has a value in/);
    assert.deepEqual(written, []);
    for (const field of ['owner', 'a.b', 'place.rack']) await repair({ where: [`${field}=null`], yes: true });
    assert.deepEqual(written, [[1], [1], [1]]);
  });

  it('merges in transactions of a size at which the trial has kept the time limit', async () => {
    const { tryAmend } = admin;
    const late = new CoterieError('COTERIE_E_CALL_TIME_LIMIT', 'late');
    admin.tryAmend = async (...call) => (call[1].length > 120 ? Promise.reject(late) : tryAmend(...call));
    await repair({ yes: true }, { v: 2 });
    assert.deepEqual(
      written.map(({ length }) => length),
      [100, 100, 100, 100, 50],
    );
  });

  it('changes no row if the rows of different transactions would share a unique value', async () => {
    await repair({ yes: true }, { v: 2 });
    assert.deepEqual(written.splice(0).flat(), KEYS);
    admin.tryAmend = async () => ({ replaced: 1, uniqueValues: [[['name', 'same']]] }) as never;
    await assert.rejects(repair({ yes: true }, { v: 2 }), /the same name/);
    assert.deepEqual(written, []);
  });

  it('halves a transaction that is too large, down to one row, and repeats it for no other error', async () => {
    const { amend } = admin;
    const sizesWith = async (most: number, error: Error): Promise<number[]> => {
      const sizes: number[] = [];
      admin.amend = async (...call) => {
        assert.ok(sizes.push(call[1].length) < 20);
        return call[1].length > most ? Promise.reject(error) : amend(...call);
      };
      await repair({ yes: true }).catch((thrown: unknown) => assert.equal(thrown, error));
      return sizes;
    };
    assert.deepEqual(await sizesWith(100, new RangeError()), [200, 100, 100, 100, 100, 50]);
    assert.deepEqual(written.flat(), KEYS);
    assert.deepEqual(await sizesWith(0, new RangeError()), [200, 100, 50, 25, 12, 6, 3, 1]);
    assert.deepEqual(await sizesWith(0, new TypeError()), [200]);
  });
});
