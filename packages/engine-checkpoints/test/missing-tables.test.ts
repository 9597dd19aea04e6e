import assert from 'node:assert/strict';
import type { Session } from '@coterie/sdk';
import { StateEntry, type Section, type TableRecord } from '../dist/state-entry.js';
import { NO_LIMITS, Program, started, tables } from './program.js';

const record = (id: number, name: string | undefined, more: Partial<TableRecord> = {}): TableRecord => ({
  ...{ id, name, limits: NO_LIMITS, keepFor: 0, durable: false, openBy: [], closed: 0, until: Infinity },
  ...more,
});
const section = (table: number, key = 'k'): Section => ({
  ...{ table, key, version: 1, expires: 0, until: Infinity, updated: 0 },
  value: Uint8Array.of(1),
});
const DURABLE = [record(1, 'durable', { durable: true }), section(1)];
const OPEN = { openBy: [{ node: 1 } as Session] };

async function tablesWith(...entries: StateEntry[]): Promise<ReturnType<typeof tables>> {
  const all = tables(await started({ nodes: 1 }), 1);
  for (const entry of entries) all.add(entry);
  return all;
}

describe('The state of the tables', () => {
  it('says whether tables in memory are missing, also after its transfer', async () => {
    for (const entry of [{ last: 5 }, { last: 5, lacksTables: true }]) {
      const view = new DataView(new ArrayBuffer(StateEntry.size(entry)));
      StateEntry.encode(entry, view, 0);
      assert.deepEqual(StateEntry.decode(view, 0, view.byteLength), { ok: true, value: entry });
      assert.equal(StateEntry.decode(view, 0, 8).ok, false);
      const all = await tablesWith(entry, ...DURABLE);
      assert.deepEqual([[...all.entries()][0], all.partial()], [entry, 'lacksTables' in entry]);
      all.clear();
      assert.equal(all.lacksTables, false);
    }
  });

  it('is marked as incomplete on the disk if a table is in memory only', async () => {
    const all = await tablesWith({ last: 5 }, ...DURABLE, record(2, 'memory'));
    assert.deepEqual([...all.durable.keyed()][0]![1], { last: 5, lacksTables: true });
  });

  it('has a copy of only the named tables in memory, without their sessions', async () => {
    const all = await tablesWith({ last: 5 }, ...DURABLE, record(2, undefined, OPEN));
    assert.equal(all.inMemory(), undefined);
    for (const entry of [record(3, 'memory', OPEN), section(3)]) all.add(entry);
    assert.deepEqual(all.inMemory(), { last: 5, entries: [record(3, 'memory'), section(3)] });
  });

  it('takes from a copy only the named tables whose names and numbers are free, and keeps them in memory', async () => {
    const all = await tablesWith({ last: 5, lacksTables: true }, ...DURABLE);
    all.recover([
      ...[{ last: 1 }, record(1, 'same number'), section(1, 'old'), record(2, 'durable'), section(2)],
      ...[record(3, undefined), record(4, 'memory', { ...OPEN, durable: true }), section(4)],
    ]);
    assert.deepEqual([...all.entries()], [{ last: 5 }, ...DURABLE, record(4, 'memory'), section(4)]);
  });
});

describe('While tables in memory are missing', () => {
  it('a program can open or unlink only a table that exists', async () => {
    const c = await started({ nodes: 1 });
    const program = new Program(c, 1);
    await program.open('present');
    tables(c, 1).lacksTables = true;
    await program.open('present');
    await assert.rejects(program.open('other'), /CS_ERR_TRY_AGAIN/);
    assert.deepEqual(
      [await program.unlink('other'), await program.unlink('present')],
      ['CS_ERR_TRY_AGAIN', 'CS_OK'],
    );
    tables(c, 1).lacksTables = false;
    assert.equal(await program.unlink('other'), 'CS_ERR_NOT_EXIST');
  });
});
