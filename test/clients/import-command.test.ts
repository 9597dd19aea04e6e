/* The flags of `coterie import`, from the command line to a simulated node. */
import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { defineEngine, table } from '@coterie/sdk/define';
import { temporaryFolder, type StreamServer } from '@coterie/test-support';
import { pretending } from '@coterie/test-support/pretend';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { z } from 'zod';
import { runCommand } from './commands.js';
import { runDuring, serve } from './simulated-node.js';

const User = z.object({
  name: z.string().nullable(),
  team: z.string().optional(),
  seen: z.date().optional(),
});
type Table = 'users' | 'guests' | 'plain';
const shop = defineEngine({
  name: 'shop',
  tables: { users: table(User), guests: table(User), plain: table<object>() },
  commands: { fill: ({ users, plain }) => void [users.set('ada', ADA), plain.set('ada', { age: 36 })] },
  queries: {
    rows: (tables, name: Table) => Object.fromEntries(tables[name].entries()) as Record<string, unknown>,
  },
});
const ADA = { name: 'Ada', team: 'lab' };

describe('"coterie import"', () => {
  const pretend = pretending();
  let c: SimulatedCluster;
  let server: StreamServer;
  let file: string;

  beforeEach(async () => {
    c = cluster({ nodes: 1, plugins: [shop] });
    c.start();
    await c.use(shop).fill();
    // An import asks for the archive, which this node lacks.
    server = await serve(c, undefined, true);
    file = join(temporaryFolder('coterie-import-'), 'rows');
    pretend(process.stderr, { write: () => true });
  });
  afterEach(async () => {
    await server[Symbol.asyncDispose]();
    rmSync(join(file, '..'), { recursive: true });
  });

  const coterie = (name: string, target: Table, ...flags: string[]): Promise<unknown> =>
    runDuring(c, () =>
      runCommand(
        `cli/dist/commands/${name}`,
        ['shop', target, file, ...flags, '--run-dir', server.runDir],
        [],
      ),
    );
  const rows = (name: Table = 'users'): Promise<Record<string, unknown>> => c.use(shop).rows(name);
  const line = (key: unknown, row: object): string => JSON.stringify({ key, row });

  for (const [what, text, always, flags, refusal, added] of [
    ['a key of another type', line(7, ADA), [], ['--any-key'], /add --any-key/, { 7: ADA }],
    [
      'an unknown field',
      line('bo', { ...ADA, pin: 1 }),
      [],
      ['--keep-unknown'],
      /--keep-unknown/,
      { bo: { ...ADA, pin: 1 } },
    ],
    [
      'NULL in CSV',
      'team,name\nlab,NULL\n',
      ['--key', 'team'],
      ['--treat', 'NULL=null'],
      /--treat/,
      { lab: { name: null, team: 'lab' } },
    ],
    [
      'a time with microseconds',
      'name,seen\nBo,2030-01-31T00:00:00.123456Z\n',
      ['--key', 'name'],
      ['--cut-times'],
      /--cut-times/,
      { Bo: { name: 'Bo', seen: new Date('2030-01-31T00:00:00.123Z') } },
    ],
  ] as const)
    it(`stores ${what} only with ${flags[0]}, and never with --dry-run`, async () => {
      writeFileSync(file, text);
      await assert.rejects(coterie('import', 'users', ...always), refusal);
      await coterie('import', 'users', ...always, ...flags, '--dry-run');
      assert.deepEqual(await rows(), { ada: ADA });
      await coterie('import', 'users', ...always, ...flags);
      assert.deepEqual(await rows(), { ada: ADA, ...added });
    });

  it('changes an existing row only with --merge or --replace, and adds no row with --merge', async () => {
    writeFileSync(file, line('ada', { name: 'Lovelace' }));
    await coterie('import', 'users');
    await coterie('import', 'users', '--merge', '--dry-run');
    assert.deepEqual(await rows(), { ada: ADA });
    writeFileSync(file, ['ada', 'bo'].map((key) => line(key, { name: 'Lovelace' })).join('\n'));
    await coterie('import', 'users', '--merge');
    assert.deepEqual(await rows(), { ada: { name: 'Lovelace', team: 'lab' } });
    await coterie('import', 'users', '--replace');
    assert.deepEqual((await rows())['ada'], { name: 'Lovelace' });
  });

  it('refuses a field of another type than in the rows of a table without a schema, until --type converts it', async () => {
    writeFileSync(file, 'id,age\nbo,41\n');
    await assert.rejects(coterie('import', 'plain', '--key', 'id'), /--type age=number/);
    await coterie('import', 'plain', '--key', 'id', '--type', 'age=number');
    assert.deepEqual((await rows('plain'))['bo'], { id: 'bo', age: 41 });
  });

  it('keeps the unknown fields of an export only in the table from which it came', async () => {
    const bo = { name: 'Bo', passwordHash: 'x' };
    writeFileSync(file, line('bo', bo));
    await coterie('import', 'users', '--keep-unknown');
    rmSync(file);
    await coterie('export', 'users');
    await assert.rejects(coterie('import', 'guests'), /passwordHash/);
    assert.equal((await rows('guests'))['bo'], undefined);
    await runDuring(c, () =>
      runCommand('cli/dist/commands/delete-row', ['shop', 'users', 'bo', '--run-dir', server.runDir], []),
    );
    await coterie('import', 'users');
    assert.deepEqual((await rows())['bo'], bo);
  });
});
