import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { REPAIR } from '../dist/wire/repair.js';
import { Site, WithEnv, codeOf } from './schema-site.js';

describe('A bulk repair', () => {
  const KEYS = ['d0', 'd1', 'd2', 'absent'];
  let site: Site;
  const amend = (change: unknown, where: unknown = [['env', '=', 'prod']]): Promise<unknown> =>
    site.on(1).call(REPAIR, { kind: 'amend', table: 'devices', keys: KEYS, where, change });
  const rows = (): Promise<unknown[]> =>
    Promise.all(['d0', 'd1', 'd2', 'd3'].map((key) => site.on(2).get(key)));
  const row = (at: number, env: string): object => ({ host: `h${at}`, env });

  beforeEach(async () => {
    site = await Site.of(codeOf(table(WithEnv).unique('host').index('env')), {
      rows: 4,
      fields: { env: 'prod' },
    });
    await site.on(2).patch('d1', { env: 'test' });
  });

  it('deletes only the given rows that still match', async () => {
    assert.equal(await amend('delete'), 2);
    assert.deepEqual(await rows(), [undefined, row(1, 'test'), undefined, row(3, 'prod')]);
  });

  it('deletes all given rows, and no others, if it has no condition', async () => {
    assert.equal(await amend('delete', []), 3);
    assert.deepEqual(await rows(), [undefined, undefined, undefined, row(3, 'prod')]);
  });

  it('merges fields into those rows, and updates their indexes', async () => {
    assert.equal(await amend({ env: 'test' }), 2);
    assert.deepEqual(await site.on(2).by('env', 'test'), ['d0', 'd1', 'd2']);
    assert.deepEqual(await rows(), [row(0, 'test'), row(1, 'test'), row(2, 'test'), row(3, 'prod')]);
  });

  const logged = (): string[] =>
    site.c.node(1).log.flatMap((line) => /an administrator (has .*?)( \{|\s*\(?uid|$)/.exec(line)?.[1] ?? []);

  it('is logged with its filter, unless it changes nothing', async () => {
    await amend({ env: 'prod' });
    await amend({ env: 'test' }, [['host', '<=', 'h0']]);
    await amend('delete', [
      ['env', '=', 'test'],
      ['host', '!=', new Date(0)],
    ]);
    assert.deepEqual(logged(), [
      "has changed 1 rows of devices where host <= 'h0'",
      "has deleted 2 rows of devices where env = 'test' and host != 1970-01-01T00:00:00.000Z",
    ]);
  });

  it('is logged with its source when it begins, and with its total when the client leaves', async () => {
    const client = site.newClient(1);
    for (const key of ['d0', 'd2']) {
      const [change, rows] = [{ env: 'test' }, [[`new ${key}`, { host: key }]]];
      await client.call(REPAIR, {
        kind: 'amend',
        table: 'devices',
        keys: [key],
        where: [],
        change,
        source: 'a\n',
      });
      await client.call(REPAIR, { kind: 'load', table: 'devices', rows, replace: false, source: 'b.csv' });
    }
    await client.close();
    await site.c.run(100);
    assert.deepEqual(logged(), [
      "has begun to change rows of devices from 'a\\n'",
      "has begun to import rows into devices from 'b.csv'",
      "has changed 2 rows of devices from 'a\\n'",
      "has imported 2 rows into devices from 'b.csv'",
    ]);
  });

  it('changes no row if one would violate the schema or a unique index, or if the request is malformed', async () => {
    const before = await rows();
    await assert.rejects(amend({ env: 'lab' }), /\/env/);
    await assert.rejects(amend({ evn: 'test' }), /\/evn is unknown/);
    await assert.rejects(amend({ host: 'same' }), /must be unique/);
    await assert.rejects(amend(null), /fields to merge are an object/);
    await assert.rejects(amend('delete', null), /are lists/);
    assert.deepEqual(await rows(), before);
  });
});

describe('A merge into a row without a schema', () => {
  let site: Site;
  const merge = (change: object): Promise<unknown> =>
    site.on(1).call(REPAIR, { kind: 'amend', table: 'devices', keys: ['a'], where: [], change });

  beforeEach(async () => {
    site = await Site.of(codeOf(table()), { nodes: 1, rows: 0 });
  });

  it('keeps the other fields at every level, and removes those that are undefined', async () => {
    await site.on(1).put('a', { gone: 1, net: { ip: 'old', mask: 8, gone: 1 }, text: 'ab' });
    await merge({ gone: undefined, net: { ip: 'new', gone: undefined }, text: { a: 1 } });
    assert.deepEqual(await site.on(1).get('a'), { net: { ip: 'new', mask: 8 }, text: { a: 1 } });
  });

  it('is refused if the row is no object', async () => {
    await site.on(1).put('a', ['item'] as never);
    await assert.rejects(merge({ a: 1 }), /no object/);
    assert.deepEqual(await site.on(1).get('a'), ['item']);
  });
});
