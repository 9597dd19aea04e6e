import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { fieldsToUndo } from '../dist/history/field-merge.js';
import { rowDigest } from '../dist/history/row-digest.js';
import { encodeRow } from '../dist/handlers/rows.js';
import { encodeKey } from '../dist/storage/keys.js';
import { REPAIR } from '../dist/wire/repair.js';
import { Device, Site, codeOf } from './schema-site.js';

describe('The node that applies an undo', () => {
  const ID = `rdevices/${encodeKey('d0')}`;
  const EXPECTED = rowDigest(encodeRow({ host: 'h0' }, 0));
  let site: Site;
  const undo = (parts: object): Promise<unknown> =>
    site.on(1).call(REPAIR, { kind: 'undo', rows: [], timers: [], undoes: [], ...parts });

  beforeEach(async () => (site = await Site.of(codeOf(table(Device).unique('host')), { nodes: 1 })));

  it('puts a row back only if it is as expected, and fits the schema and the unique indexes', async () => {
    const refused = (row: unknown[], message: RegExp): Promise<void> =>
      assert.rejects(undo({ rows: [[ID, ...row]] }), { code: 'COTERIE_E_CALL_INVALID', message });
    await refused([null, { host: 'old' }, 0], /the row "d0" of devices has changed meanwhile/);
    await refused(['other'], /has changed meanwhile/);
    await refused([EXPECTED, { host: 1 }, 0], /the row "d0" of devices: /);
    await refused([EXPECTED, { host: 'h1' }, 0], /the row "d0" of devices: /);
    await undo({ rows: [[ID, EXPECTED, { host: 'old' }, 0]] });
    assert.deepEqual(await site.on(1).by('host', 'old'), ['d0']);
  });

  it('puts fields back into a row that has changed, unless it has changed in those fields', async () => {
    const back = (seen: string): Promise<unknown> => {
      const fields = fieldsToUndo(
        encodeRow({ host: seen, other: 1 }, 0),
        encodeRow({ host: 'old', other: 1 }, 0),
      );
      return undo({ rows: [[ID, 'other', { host: 'old', other: 1 }, 0, fields]] });
    };
    await assert.rejects(back('h7'), /has changed meanwhile/);
    await back('h0');
    assert.deepEqual(await site.on(1).by('host', 'old'), ['d0']);
  });

  it('refuses a malformed request, and keys that are not those of rows', async () => {
    await site.on(1).probeAll(1);
    const timer = { due: 1, command: 'probe', line: '["probe"]' };
    for (const parts of [
      { rows: 'all' },
      { rows: [['d', null]] },
      { rows: [['rother/1', null]] },
      { rows: [[ID, 'other', { host: 'old' }, 0, { names: 7 }]] },
      { timers: [[2, timer]] },
      { timers: [[1, { ...timer, line: 'two\nlines' }]] },
      { timers: [[1, { ...timer, due: 'soon' }]] },
      { undoes: ['two words'] },
      { callId: 7 },
    ])
      await assert.rejects(undo(parts), { code: 'COTERIE_E_CALL_INVALID' }, JSON.stringify(parts));
  });
});
