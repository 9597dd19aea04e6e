import assert from 'node:assert/strict';
import { CpgClient } from '@coterie/engine-cpg/client';
import { value } from '@coterie/sdk';
import { describeEngine } from '@coterie/sdk/define';
import { allClients, BYTE, type Call, engine, nothing } from './all-clients.js';

describe('The clients, called from JavaScript with loosely typed arguments', function () {
  this.timeout(120_000);
  const c = allClients();

  const sent: [what: string, data: unknown, bytes: number[]][] = [
    ['a string as UTF-8', '{ü}', [123, 195, 188, 125]],
    ['a Uint16Array as its bytes', Uint16Array.of(1, 0x0202, 0x0303).subarray(1), [2, 2, 3, 3]],
    ['a DataView', new DataView(Uint8Array.of(1, 2, 3).buffer, 1), [2, 3]],
    ['an ArrayBuffer', Uint8Array.of(1, 2).buffer, [1, 2]],
    ['an array of bytes, as before', [1, 255], [1, 255]],
    ['an empty buffer, as before', Buffer.alloc(0), []],
  ];
  for (const [what, data, bytes] of sent)
    it(`group.send delivers ${what}`, async () => {
      await using group = await c.cpg.join(what);
      await group.send(data as never);
      for await (const each of group)
        if (each.type === 'deliver') return assert.deepEqual([...each.data], bytes);
      assert.fail('the group has ended');
    });

  it('accept the loose calls that have always worked', async () => {
    // `map` passes an index and an array in place of the options.
    await Promise.all([BYTE].map(c.group.send.bind(c.group) as Call as (data: unknown) => Promise<void>));
    await c.table.set(Buffer.from('key') as never, BYTE, { soon: 1 as never, signal: null as never });
    const [entry] = await Promise.all(
      ['key'].map(c.table.get.bind(c.table) as Call as (key: string) => unknown),
    );
    assert.deepEqual([...(entry as { value: Uint8Array }).value], [1]);
    await c.checkpoints.open('kept', { keepFor: '1000' as never });
    await (await CpgClient.connect({ ...c.daemon, wait: '1000' } as never)).close();
    await c.confdb.set('app.flag', value.u8(true as never));
    assert.deepEqual(await c.confdb.get('app.flag'), value.u8(1));
    assert.equal(
      await c.locks.request('lock', { mode: undefined as never }, ({ mode }) => mode),
      'exclusive',
    );
  });

  it('accept the loose calls to engines that have always worked', async () => {
    const { service } = engine;
    assert.equal((await describeEngine({ service } as never, c.member)).name, engine.name);
    for (const client of [c.client, c.remote]) {
      client.on('said', nothing, null as never)();
      assert.equal(await client.withOptions({ timeout: '5000' as never }).echo(1), 1);
    }
    assert.equal(await c.data.set('rows', 'loose', { text: 'loose' }, { create: 1 as never }), true);
    const page = { items: [{ key: 'loose', row: { text: 'loose' } }] };
    assert.deepEqual(await c.inspector.rows('rows', { limit: '1' as never }), page);
    const rows = c.inspector.rows.bind(c.inspector) as (table: string) => Promise<unknown>;
    assert.deepEqual(await Promise.all(['rows'].map(rows)), [page]);
  });

  it('inspector.rows returns rows for a limit of Infinity or null', async () => {
    await c.data.set('rows', 'listed', { text: 'listed' }, { create: true });
    for (const limit of [Infinity, null as never])
      assert.ok((await c.inspector.rows('rows', { limit })).items.some(({ key }) => key === 'listed'));
  });
});
