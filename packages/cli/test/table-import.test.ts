import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { LineError } from '../dist/data/json-values.js';
import type { NumberedRow } from '../dist/data/row-batches.js';
import { TableImport, type ImportOptions } from '../dist/data/table-import.js';

/** A table whose rows are unique values. Like a node, it checks them at the end of a transaction. */
class Table {
  rows = new Map<unknown, unknown>();
  /** The error for a transaction of this many rows. */
  errorFor = (_count: number): Error | undefined => undefined;

  constructor(count: number) {
    for (let key = 0; key < count; key++) this.rows.set(key, key);
  }

  async load(_: string, rows: readonly NumberedRow[], options: { replace: boolean }) {
    const { next, ...counts } = await this.tryLoad(_, rows, options);
    this.rows = next;
    return counts;
  }

  async tryLoad(_: string, rows: readonly NumberedRow[], { replace }: { replace: boolean }) {
    const error = this.errorFor(rows.length);
    if (error !== undefined) throw error;
    const next = new Map(this.rows);
    for (const { key, row } of rows) if (replace || !next.has(key)) next.set(key, row);
    const values = [...next.values()];
    const at = rows.findIndex(({ row }) => values.indexOf(row) !== values.lastIndexOf(row));
    if (at >= 0) throw Object.assign(new Error('taken'), { at, unique: 'value' });
    const releasing = rows.flatMap(({ key }, at) => (this.rows.has(key) ? at : []));
    const counts = {
      added: rows.length - releasing.length,
      replaced: releasing.length,
      unchanged: 0,
      kept: 0,
    };
    const uniqueValues = rows.map(({ row }) => [['value', `${row}`]]);
    return {
      ...counts,
      next,
      growthBytes: rows.length,
      uniqueValues,
      releasing,
    };
  }
}

describe('The import of rows', () => {
  type Batch = readonly (readonly [key: number, value: number])[];

  async function imported(table: Table, batches: readonly Batch[], dryRun: boolean, replace = true) {
    let line = 0;
    const run = new TableImport(table as never, 't', { replace, dryRun });
    async function* numbered(): AsyncGenerator<NumberedRow[]> {
      for (const batch of batches) {
        yield batch.map(([key, row]) => ({ key, row, line: ++line }) as NumberedRow);
        await new Promise(setImmediate);
      }
    }
    await run.run(numbered(), () => undefined);
    return run;
  }
  const fault = (line: number, message: RegExp) => (error: unknown) =>
    error instanceof LineError && error.line === line && message.test(error.message);
  const coded = (code: string): Error => Object.assign(new Error(code), { code });

  for (const dryRun of [false, true])
    describe(dryRun ? 'in a dry run' : 'into a table', () => {
      it('lets rows exchange unique values, or take one that a later line gives up', async () => {
        const table = new Table(4);
        const run = await imported(
          table,
          [
            [
              [0, 1],
              [2, 3],
            ],
            [
              [1, 0],
              [4, 8],
            ],
            [[3, 9]],
          ],
          dryRun,
        );
        assert.deepEqual(run.counts, { added: 1, replaced: 4, unchanged: 0, kept: 0 });
        assert.deepEqual([...table.rows.values()], dryRun ? [0, 1, 2, 3] : [1, 0, 3, 9, 8]);
        assert.equal(run.growthBytes, dryRun ? 5 : 0);
      });

      it('names the line whose unique value stays taken, or is taken while nothing may be replaced', async () => {
        await assert.rejects(
          imported(
            new Table(3),
            [
              [
                [0, 8],
                [1, 2],
              ],
            ],
            dryRun,
          ),
          fault(2, /taken$/),
        );
        await assert.rejects(imported(new Table(1), [[[1, 0]], [[0, 8]]], dryRun, false), fault(1, /taken$/));
        const twice = imported(new Table(0), [[[0, 8]], [[1, 8]]], dryRun);
        await assert.rejects(twice, fault(2, dryRun ? /same value as line 1/ : /taken$/));
      });

      it('names the first conflict if the last transaction is too large, and passes other errors on', async () => {
        for (const [error, expected] of [
          [coded('COTERIE_E_CALL_TOO_LARGE'), fault(1, /taken\. Too many rows/)],
          [coded('COTERIE_E_CALL_TIMEOUT'), { code: 'COTERIE_E_CALL_TIMEOUT' }],
        ] as const) {
          const table = Object.assign(new Table(2), {
            errorFor: (count: number) => (count > 1 ? error : undefined),
          });
          await assert.rejects(imported(table, [[[0, 1]], [[1, 0]]], dryRun), expected);
        }
      });

      it('halves a batch that is too large, and names the line at which a limit or a row ends it', async () => {
        const failing = (error: Error, most: number) => {
          const table = Object.assign(new Table(0), {
            errorFor: (count: number) => (count > most ? error : undefined),
          });
          return imported(
            table,
            [
              [
                [0, 0],
                [1, 1],
                [2, 2],
              ],
            ],
            dryRun,
          );
        };
        const caused = new Error('refused', { cause: new RangeError('too deep') });
        for (const error of [new RangeError(), caused, coded('COTERIE_E_CALL_TIME_LIMIT')])
          assert.equal((await failing(error, 1)).rows, 3);
        await assert.rejects(failing(caused, 0), fault(1, /too deep/));
        await assert.rejects(failing(new RangeError('too long'), 0), fault(1, /too long/));
        await assert.rejects(failing(coded('COTERIE_E_CALL_FULL'), 1), /from line 1 on/);
        await assert.rejects(failing(coded('other'), 1), { code: 'other' });
        await assert.rejects(failing(Object.assign(new Error('invalid'), { at: 1 }), 1), fault(2, /invalid/));
      });
    });

  it('counts the rows of every outcome, and sends no further transaction without a conflict', async () => {
    let loads = 0;
    const load = async () => (loads++, { added: 1, replaced: 2, unchanged: 4, kept: 8 });
    assert.deepEqual([(await imported({ load } as never, [[[0, 0]]], false)).rows, loads], [15, 1]);
  });

  it('has four transactions under way, but one in a dry run, and sends no more after a failure', async () => {
    const batches = Array.from({ length: 9 }, (_, key): Batch => [[key, key]]);
    for (const dryRun of [false, true]) {
      const failures: ((error: Error) => void)[] = [];
      const load = (): Promise<never> => new Promise((_, reject) => failures.push(reject));
      const run = imported({ load, tryLoad: load } as never, batches, dryRun);
      for (const _ of batches) await new Promise(setImmediate);
      // The later lines fail first.
      for (const fail of failures.toReversed()) fail(Object.assign(new Error('invalid'), { at: 0 }));
      await assert.rejects(run, fault(1, /invalid/));
      assert.equal(failures.length, dryRun ? 1 : 4);
    }
  });

  it('fails if its file cannot be read to the end', async () => {
    async function* unreadable(): AsyncGenerator<NumberedRow[]> {
      yield [{ key: 0, row: 0, line: 1 } as NumberedRow];
      throw new LineError(2, 'it is no JSON');
    }
    const run = new TableImport(new Table(0) as never, 't', { replace: false, dryRun: false });
    await assert.rejects(
      run.run(unreadable(), () => undefined),
      fault(2, /no JSON/),
    );
  });

  it('retries its conflicts in the order of their lines, whichever was reported first', async () => {
    let retried: number[] = [];
    const load = async (_: string, rows: readonly NumberedRow[]) => {
      if (rows.length === 1) {
        for (let turns = 3 * (3 - rows[0]!.line); turns > 0; turns--) await new Promise(setImmediate);
        throw Object.assign(new Error('taken'), { at: 0, unique: 'value' });
      }
      retried = rows.map(({ line }) => line);
      return { added: 0, replaced: rows.length, unchanged: 0, kept: 0 };
    };
    await imported({ load } as never, [[[0, 1]], [[1, 2]], [[2, 0]]], false);
    assert.deepEqual(retried, [1, 2, 3]);
  });

  it('tries up to 2,000 conflicts in one transaction', async () => {
    const run = (count: number) => {
      const batches = Array.from({ length: count }, (_, key): Batch => [[key, key]]);
      const load = async (_: string, { length }: readonly NumberedRow[]) => {
        if (length === 1) throw Object.assign(new Error('taken'), { at: 0, unique: 'value' });
        return { added: 0, replaced: length, unchanged: 0, kept: 0 };
      };
      return imported({ load } as never, batches, false);
    };
    assert.equal((await run(2000)).rows, 2000);
    await assert.rejects(run(2001), fault(1, /Too many rows/));
  });
});

describe('The import of rows that do not fit the schema', () => {
  const UNKNOWN = 'the row is invalid: /pin is unknown to the schema';
  const rows = Array.from({ length: 5 }, (_, at) => ({ key: at, row: at, line: at + 1 }) as NumberedRow);

  /** Imports five rows into a table that refuses those with these keys, and names 21 unknown fields. */
  async function importedWithout(bad: readonly unknown[], options: Partial<ImportOptions>) {
    const [tried, skips]: [unknown[], unknown[]] = [[], []];
    const table = new Table(0);
    const tryLoad = async (name: string, batch: readonly NumberedRow[], given: { skipInvalid: boolean }) => {
      assert.ok(batch.length > 0 && skips.push(given.skipInvalid) < 20);
      const at = batch.findIndex(({ key }) => bad.includes(key));
      if (at >= 0) throw Object.assign(new Error(UNKNOWN), { at });
      tried.push(...batch.map(({ key }) => key));
      const unknownFields = Array.from({ length: 21 }, (_, field) => `/f${field}`);
      return { ...(await table.tryLoad(name, batch, { replace: false })), unknownFields };
    };
    const run = new TableImport({ tryLoad } as never, 't', { replace: false, dryRun: true, ...options });
    await run.run(Readable.from([rows]), () => undefined);
    return { run, tried, skips: [...new Set(skips)] };
  }

  it('ends at the first one, and names the flag that keeps unknown fields', () =>
    assert.rejects(importedWithout([1, 3], {}), { line: 2, message: /--keep-unknown/ }));

  it('reports each of them once if a dry run asks for that, and tries each other row once', async () => {
    const lines: number[] = [];
    const { tried, skips } = await importedWithout([1, 3], { onBadRow: ({ line }) => lines.push(line) });
    assert.deepEqual([lines, tried, skips], [[2, 4], [0, 2, 4], [true]]);
  });

  it('otherwise lets the node skip no row, and lists at most 20 of the fields that the rows keep', async () => {
    const { run, skips } = await importedWithout([], {});
    assert.deepEqual([skips, run.unknownFields.size], [[false], 20]);
  });
});
