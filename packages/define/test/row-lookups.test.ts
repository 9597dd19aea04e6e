import assert from 'node:assert/strict';
import { defineEngine, table, type EngineTable, type RowKey } from '@coterie/sdk/define';
import { z } from 'zod';
import { agreed, started } from './defined-engines.js';
import { database } from './one-table.js';

describe('rows that are a discriminated union', () => {
  const Device = z.discriminatedUnion('kind', [
    z.object({ kind: z.literal('switch'), team: z.string(), ports: z.number() }),
    z.object({ kind: z.literal('host'), team: z.string(), os: z.object({ name: z.string() }) }),
  ]);
  type Device = z.infer<typeof Device>;
  const describeDevice = (device: Device | undefined): unknown =>
    device?.kind === 'switch' ? device.ports : device?.os.name;

  it('keep their members in queries, and can be indexed by the fields of one member', async () => {
    const network = defineEngine({
      name: 'network',
      tables: {
        checked: table(Device).index('os.name').index('team', 'ports', { nulls: 'omit' }),
        typed: table<Device, number>().unique('ports'),
        listed: table<Device>({ indexes: ['ports'] }),
      },
      commands: {
        add({ checked, typed, listed }, device: Device) {
          checked.set(device.kind, { ...device });
          typed.set(typed.size, { ...device });
          listed.set(device.kind, { ...device });
        },
      },
      queries: {
        find: ({ checked, typed, listed }) =>
          [
            checked.by('os.name').get('linux'),
            checked.by('team', 'ports').get(['core', 48]),
            typed.by('ports').get(48),
            listed.by('ports').get(48),
          ].map(describeDevice),
        mistakes({ checked }) {
          // @ts-expect-error only a switch has ports
          void checked.get('host')?.ports;
          // @ts-expect-error the number of ports is no text
          return checked.by('team', 'ports').get(['core', '48']);
        },
      },
    });
    const client = (await started([network], { nodes: 1 })).use(network, 1);
    await client.add({ kind: 'switch', team: 'core', ports: 48 });
    await client.add({ kind: 'host', team: 'core', os: { name: 'linux' } });
    assert.deepEqual(await client.find(), ['linux', 48, 48, 48]);
  });
});

describe('the state of a table in a test', () => {
  it('finds a tuple or a Date by its value, and equals an ordinary Map', async () => {
    const network = defineEngine({
      name: 'network',
      tables: { ports: table<string, [string, number]>(), days: table<number, Date>() },
      commands: {
        fill: ({ ports, days }) => void (ports.set(['core', 2], 'up'), days.set(new Date(5), 1)),
      },
    });
    const c = await started([network], { nodes: 2 });
    await c.use(network, 1).fill();
    const { ports, days } = await agreed(c, network);
    assert.deepEqual(
      [ports.get(['core', 2]), ports.has(['core', 2]), days.get(new Date(5))],
      ['up', true, 1],
    );
    assert.deepEqual(
      [ports.get(['core', 3]), ports.has(['edge', 2]), days.has(new Date(NaN))],
      [undefined, false, false],
    );
    assert.deepEqual(ports, new Map([[['core', 2], 'up']]));
    assert.deepEqual(
      [ports.set(['core', 2], 'down').size, ports.delete(['core', 2]), ports.size],
      [1, true, 0],
    );
  });
});

describe('the nulls of an index', () => {
  interface Invoice {
    tenant: string;
    paidAt?: Date | null;
    due: number;
  }
  const ROWS: Record<string, Invoice> = {
    missing: { tenant: 'acme', due: 1 },
    null: { tenant: 'acme', paidAt: null, due: 2 },
    paid: { tenant: 'acme', paidAt: new Date(5), due: 1 },
    other: { tenant: 'zeta', due: 1 },
    settled: { tenant: 'good', paidAt: new Date(5), due: 1 },
  };
  const keysOf = (entries: Iterable<[RowKey, Invoice]>): RowKey[] => Array.from(entries, ([key]) => key);

  function inTable(nulls: 'first' | 'omit', work: (rows: EngineTable<Invoice, RowKey>) => void): void {
    const type = table<Invoice>()
      .index('tenant', 'paidAt', { nulls })
      .index('tenant', 'paidAt', 'due', { nulls });
    const run = database<Invoice>(undefined, type);
    run((rows) => Object.entries(ROWS).forEach(([key, row]) => rows.set(key, { ...row })));
    run(work);
  }

  it('are selected by an exact lookup, and by a null in both gte and lte', () =>
    inTable('first', (rows) => {
      const index = rows.by('tenant', 'paidAt');
      assert.deepEqual(keysOf(index.all(['acme', null])), ['missing', 'null']);
      assert.deepEqual([index.get(['zeta', null]), index.get(['good', null])], [ROWS['other'], undefined]);
      const unpaid = (tenant: string) => ({ gte: [tenant, null], lte: [tenant, null] }) as const;
      assert.deepEqual([index.count(unpaid('acme')), index.count(unpaid('good'))], [2, 0]);
      assert.deepEqual(keysOf(index.range({ ...unpaid('acme'), prefix: ['acme'], reverse: true })), [
        'null',
        'missing',
      ]);
      const first = index.page({ ...unpaid('acme'), limit: 1 });
      const second = index.page({ ...unpaid('acme'), after: first.next });
      assert.deepEqual(
        [keysOf(first.items), keysOf(second.items), second.next],
        [['missing'], ['null'], null],
      );
      const later = rows.by('tenant', 'paidAt', 'due').range({ gte: ['acme', null, 2], lte: ['acme', null] });
      assert.deepEqual(keysOf(later), ['null']);
    }));

  it('are not selected by a prefix, a single bound, undefined, or a null in the first field', () =>
    inTable('first', (rows) => {
      const index = rows.by('tenant', 'paidAt');
      for (const mistake of [
        // @ts-expect-error a null in a prefix may be a missing claim
        () => index.count({ prefix: ['acme', null] }),
        // @ts-expect-error as above
        () => index.count({ prefix: [null] }),
        // @ts-expect-error a null matches no comparison
        () => index.count({ gte: ['acme', null] }),
        () => index.count({ gte: ['acme', null], lte: ['acme', new Date(5)] }),
        () => index.count({ gte: ['acme', new Date(5)], lte: ['acme', null] }),
        // @ts-expect-error only null asks for the nulls
        () => index.get(['acme', undefined]),
        // @ts-expect-error the index omits the rows that lack its first field
        () => index.get([null, null]),
      ])
        assert.throws(mistake, /^TypeError: a key is .* not (null|undefined)$/);
    }));

  it('cannot be selected in an index that omits them', () =>
    inTable('omit', (rows) =>
      assert.throws(() => rows.by('tenant', 'paidAt').get(['acme', null]), /not null/),
    ));
});
