import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { defineEngine, table } from '@coterie/sdk/define';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { toRowJson } from '../dist/data/row-json.js';
import { answerJson } from '../dist/sql/answer-text.js';
import { copyTables } from '../dist/sql/engine-copy.js';
import { answerOf } from '../dist/sql/question.js';
import { Sqlite } from '../dist/sql/sqlite.js';
import { SimulatedTables, type ImportFlags } from './simulated-tables.js';

const TABLES = {
  plain: table(),
  devices: table(
    z.object({
      place: z
        .object({ room: z.string().optional(), rack: z.number().optional(), geo: z.any().optional() })
        .optional(),
      owner: z.object({ name: z.string(), phone: z.string().nullable() }).nullable().optional(),
      extra: z.any().optional(),
      until: z.union([z.string(), z.date()]).optional(),
    }),
  ),
  orders: table(z.object({ id: z.number(), customer: z.number(), note: z.string() })).key('id'),
  zod: table(z.object({ quota: z.number().default(5), role: z.string().default('user') })),
  valibot: table(v.object({ quota: v.optional(v.number(), 5), role: v.optional(v.string(), 'user') })),
  arktype: table(type({ quota: 'number = 5', role: "string = 'user'" })),
  json: table({
    type: 'object',
    properties: { quota: { type: 'number', default: 5 }, role: { type: 'string', default: 'user' } },
  }),
};
type Table = keyof typeof TABLES;

describe('An import with --merge', () => {
  const MERGE = { key: ['_key'], merge: true };
  let tables: SimulatedTables;

  before(async () => {
    tables = await SimulatedTables.start(defineEngine({ name: 'shop', tables: TABLES, commands: {} }));
  });
  after(() => tables.stop());

  /** The rows get the keys 1, 2 and so on. */
  async function fill(name: Table, ...rows: object[]): Promise<void> {
    await tables.clear(name);
    await tables.import(name, rows.map((row, at) => toRowJson({ key: at + 1, row, shape: 0 })).join('\n'));
  }

  /** Returns what `coterie sql --json` prints. */
  async function selected(sql: string): Promise<string> {
    using sqlite = await Sqlite.open();
    const copy = await tables.drive(async () => copyTables(sqlite, await tables.admin.snapshots(), sql));
    return JSON.stringify(answerJson(answerOf(sqlite, copy, sql, assert.fail)));
  }

  async function merged(name: Table, file: string, flags?: ImportFlags): Promise<unknown[]> {
    await tables.import(name, file, { ...MERGE, ...flags });
    return tables.rows(name);
  }

  /** Asserts that the merge and its dry run fail, and leave the table as it is. */
  async function refused(name: Table, file: string, message: RegExp, flags?: ImportFlags): Promise<void> {
    const before = await tables.rows(name);
    for (const isDry of [true, false])
      await assert.rejects(merged(name, file, { ...flags, 'dry-run': isDry }), { message }, file);
    assert.deepEqual(await tables.rows(name), before);
  }

  describe('of an object in JSON text', () => {
    const place = { room: 'x', rack: 4, geo: { lat: 1, lon: 2 } };
    const computed = (value: string): Promise<string> =>
      selected(`SELECT _key, ${value} AS place FROM devices`);
    beforeEach(() => fill('devices', { place }));

    it('refuses a text that lacks a stored field, which may be meant to go or to stay', async () => {
      await refused('devices', await computed("json_remove(place, '$.rack')"), /lacks "place.rack"/);
      await refused('devices', await computed("json_remove(place, '$.geo.lon')"), /lacks "place.geo.lon"/);
      await refused('devices', await computed("json_object('room', 'y')"), /lacks "place.rack"/);
      await refused('devices', '{"key":1,"row":{"place":"{}"}}', /lacks "place.room"/, { key: undefined });
      await refused('devices', '_key,place\n1,{}', /line 2: .*lacks/, { type: ['_key=number'] });
    });

    it('changes and removes the fields that the text names', async () => {
      const value = `json_set(place, '$.room', 'y', '$.rack', NULL, '$.geo.lon', json('{"$":"undefined"}'))`;
      assert.deepEqual(await merged('devices', await computed(value)), [
        { place: { room: 'y', geo: { lat: 1 } } },
      ]);
    });

    it('keeps the other fields if the object is not in a text', async () => {
      assert.deepEqual(await merged('devices', '{"_key":1,"place":{"room":"y"}}'), [
        { place: { ...place, room: 'y' } },
      ]);
    });
  });

  describe('of empty values', () => {
    const flags = { type: ['_key=number'] };

    it('creates no nested object for them', async () => {
      await fill('devices', {}, { owner: null }, { owner: { name: 'Ada', phone: '1' } }, {});
      const file = '_key,place.room,owner.name,owner.phone\n1,,,\n2,,,\n3,,,\n4,x,Bo,\n5,,,';
      assert.deepEqual(await merged('devices', file, flags), [
        {},
        { owner: null },
        { owner: { name: '', phone: null } },
        { place: { room: 'x' }, owner: { name: 'Bo', phone: null } },
      ]);
      assert.deepEqual((await merged('devices', '{"_key":1,"place":{"room":null}}'))[0], {});
      assert.deepEqual((await merged('devices', '{"_key":1,"place":{}}'))[0], { place: {} });
    });

    for (const name of ['zod', 'valibot', 'arktype', 'json'] as const)
      it(`never resets a field to its default, in the table "${name}"`, async () => {
        await fill(name, { quota: 9, role: 'admin' });
        await refused(name, '_key,quota\n1,', /"quota" is empty/, flags);
        await refused(name, '{"_key":1,"role":null}', /\/role /);
        assert.deepEqual(await merged(name, '_key,role\n1,', flags), [{ quota: 9, role: '' }]);
        await tables.import(name, '{"key":2,"row":{}}');
        assert.deepEqual((await tables.rows(name))[1], { quota: 5, role: 'user' });
      });

    it('refuses to clear an optional field if the node does not say whether it has a default', async () => {
      await fill('zod', { quota: 9, role: 'admin' });
      // Release 0.1.11 describes the fields in this way.
      const fields = new Map([['quota', { types: ['number'], isOptional: true }]]);
      const old = mock.method(tables.admin, 'rowType', async () => ({ types: ['object'], fields }));
      try {
        await refused('zod', '_key,quota\n1,', /Upgrade the node/, flags);
        await refused('zod', '{"_key":1,"quota":null}', /Upgrade the node/);
        assert.deepEqual(await merged('zod', '_key,quota\n1,7', flags), [{ quota: 7, role: 'admin' }]);
      } finally {
        old.mock.restore();
      }
    });
  });

  describe('of a field that may have several types', () => {
    const at = new Date('2030-01-31T12:00Z');

    it('refuses each value that has lost its type in SQL', async () => {
      const values = [{ a: 1 }, [1], at, true, 5n, 2n ** 70n, NaN, Buffer.of(1), new Set([1]), new Map()];
      for (const name of ['devices', 'plain'] as const)
        for (const extra of values) {
          await fill(name, { extra: 'text' }, { extra: 7 }, { extra });
          const file = await selected(`SELECT _key, extra FROM ${name}`);
          await refused(name, file, /"extra" is a (string|number), and in the stored row/);
        }
      await fill('devices', { until: at });
      await refused('devices', await selected('SELECT _key, until FROM devices'), /--type until=date/);
    });

    it('also compares nested values, the items of lists, and cells', async () => {
      await fill('devices', { extra: ['x', at] });
      const flags = { type: ['extra=json'] };
      await refused('devices', await selected('SELECT _key, extra FROM devices'), /a Date/, flags);
      await fill('devices', { extra: new Set([1]) });
      await refused('devices', await selected('SELECT _key, extra FROM devices'), /a Set/, flags);
      await fill('devices', { place: { geo: 'x' } }, { place: { geo: at } });
      await refused('devices', await selected('SELECT _key, place FROM devices'), /place.geo=date/);
      await fill('devices', { extra: 'x' }, { extra: 7 });
      await refused('devices', '_key,extra\n2,8', /extra=number/, { type: ['_key=number'] });
    });

    it('accepts the stored type, a value that is plainly of another one, and a type that the user names', async () => {
      await fill('devices', { extra: 'a' }, { extra: 7 }, { extra: at }, { extra: [1, '2', true] });
      const file = [
        '{"_key":1,"extra":"[1]"}',
        '{"_key":2,"extra":"none"}',
        '{"_key":3,"extra":5}',
        '{"_key":4,"extra":[0,"3",false]}',
      ];
      assert.deepEqual(
        await merged('devices', file.join('\n')),
        ['[1]', 'none', 5, [0, '3', false]].map((extra) => ({ extra })),
      );
      const rows = await merged('devices', '{"_key":3,"extra":"5"}', { type: ['extra=string'] });
      assert.deepEqual(rows[2], { extra: '5' });
    });
  });

  it('refuses a path that no schema declares, instead of adding a field with a dot in its name', async () => {
    await fill('plain', { place: { room: 'x' }, 'a.b': 'c', a: { n: {} } });
    await refused('plain', '{"_key":1,"place.room":"y"}', /"place.room" would become a field/);
    assert.deepEqual(await merged('plain', '{"_key":1,"a.b":"d","e.f":"g","a":{"n.o":1}}'), [
      { place: { room: 'x' }, 'a.b': 'd', a: { n: {}, 'n.o': 1 }, 'e.f': 'g' },
    ]);
  });

  it('refuses to find the rows by a field that is not their key', async () => {
    const rows = [1, 2, 3].map((id) => ({ id, customer: Math.min(id, 2), note: '' }));
    for (const name of ['orders', 'plain'] as const) {
      await fill(name, ...rows);
      await refused(name, '{"customer":2,"note":"x"}', /"customer" is not the key/, { key: ['customer'] });
      assert.deepEqual((await merged(name, '{"id":2,"note":"x"}', { key: ['id'] }))[1], {
        ...rows[1],
        note: 'x',
      });
    }
  });

  it('refuses a key of another type, also if the table declares its key', async () => {
    await fill('orders', { id: 1, customer: 1, note: '' });
    await refused('orders', '_key,note\n1,x', /the key is a string.*--type/);
    assert.deepEqual(await merged('orders', 'id,note\n1,x', { key: undefined }), [
      { id: 1, customer: 1, note: 'x' },
    ]);
  });
});
