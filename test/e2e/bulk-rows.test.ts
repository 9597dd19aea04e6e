import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { EngineAdmin } from '@coterie/sdk/define';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';
import { releasedProject } from '@coterie/test-support/projects/released';

const SOURCE = `
import { defineEngine, table } from '@coterie/sdk/define';
import { z } from '${import.meta.resolve('zod')}';
const Device = z.object({
  id: z.number(),
  host: z.string().min(3),
  team: z.string(),
  lastSeen: z.date(),
  bytes: z.bigint().optional(),
  serial: z.number().optional(),
  place: z.object({ room: z.string(), rack: z.number().optional() }),
});
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { devices: table(Device).key('id').unique('host').index('team').index('serial') },
  commands: { move: ({ devices }, id, team) => void (devices.get(id).team = team) },
  queries: {
    get: ({ devices }, id) => devices.get(id),
    count: ({ devices }, team) => devices.by('team').count({ gte: team, lte: team }),
  },
});`;

const HEADER = 'id;host;team;lastSeen;place.room;place.rack';
const LINES = Array.from(
  { length: 900 },
  (_, id) => `${id};cam-${id};${id % 3 === 0 ? 'ops' : 'lab'};2026-07-0${1 + (id % 9)};1.10;4`,
);

describe('many rows of a running service', function () {
  this.timeout(5 * PATIENCE_MS);

  it('are imported from CSV, found by a filter, and repaired', () =>
    Deployment.of('daemon', SOURCE, { size: 1 }, async (deployment) => {
      const client = deployment.client(1);
      const says = async (pattern: RegExp, command: string, ...words: string[]): Promise<void> =>
        assert.match(await deployment.coterie(1, command, NAME, 'devices', ...words), pattern);
      const file = join(deployment.folder, 'devices.csv');
      const bad = [
        '901;x;lab;2026-07-01;a;',
        '902;cam-902;lab;03/04/2026;a;',
        '903;y;lab;2026-07-01;a;',
        '904;cam-1;lab;2026-07-01;a;',
      ];
      writeFileSync(file, [HEADER, ...LINES, ...bad].join('\r\n'));
      await says(
        /line 902: .*host.* 2 rows of this kind, on lines 902, 904 .*line 903: the field "lastSeen".*line 905: .*same host as line 3.* In all, 4 rows/,
        'import',
        file,
        '--dry-run',
      );
      writeFileSync(file, [HEADER, ...LINES].join('\r\n'));
      await says(/Added 900 rows/, 'import', file);
      const first = {
        id: 1,
        host: 'cam-1',
        team: 'lab',
        lastSeen: new Date('2026-07-02'),
        place: { room: '1.10', rack: 4 },
      };
      assert.deepEqual(await client.call('get', 1), first);

      writeFileSync(file, `${HEADER};fax\n999;cam-999;spare;2026-07-09;a;;555`);
      await says(/line 2: .*fax is unknown.*--keep-unknown/, 'import', file);
      await says(/Added 1 row.*does not know: .*fax/, 'import', file, '--keep-unknown');

      writeFileSync(file, `${HEADER.replace('lastSeen', 'last_seen')}\n${LINES[1]}`);
      await says(/line 2: .*"last_seen": rename it to lastSeen.*In all, 1 row/, 'import', file, '--dry-run');
      await says(/and kept: 1/, 'import', file);

      const long = '9007199254740995';
      writeFileSync(
        file,
        `{"ID":998,"host":"${long}","team":"spare","lastSeen":"2026-07-09","bytes":${long},"serial":1e16,"place":{"room":"a","rack":null}}`,
      );
      await says(/Added 1 row/, 'import', file);
      const where998 = [
        `bytes=${long}`,
        'bytes<9007199254740996',
        'serial=10000000000000000',
        'serial>9007199254740994',
        `host<=${long}`,
      ];
      await says(
        /Found 1 row.* 998 /,
        'delete-row',
        ...where998.flatMap((each) => ['--where', each]),
        '--dry-run',
      );
      await says(
        /Write bytes in the form \{"\$":"bigint","v":"5"\}/,
        'set-row',
        '998',
        '{"bytes":5}',
        '--merge',
      );
      await says(/Changed\./, 'set-row', '998', '{"lastSeen":{"$":"Date","v":"2026-08-01"}}', '--merge');

      await says(/read as host = the text "cam-1\*".*coterie sql/, 'inspect', '--where', 'host=cam-1*');
      await says(
        /read as team = the text "lab AND id=1".*coterie sql/,
        'inspect',
        '--where',
        'team=lab AND id=1',
      );
      await says(/reads this as team < the text ">lab"/, 'delete-row', '--where', 'team<>lab', '--yes');
      await says(/There are none/, 'inspect', '--where', 'host=cam-x');
      await says(/which part is the day/, 'inspect', '--where', 'lastSeen<03/07/2026');

      const merge = ['--merge', '--where', 'team=lab'];
      const change = '{"team":"research","place":{"rack":{"$":"undefined"}}}';
      await says(
        /Found 600 rows.*and 595 more Would change 600 rows/,
        'set-row',
        ...merge,
        change,
        '--dry-run',
      );
      await says(/Add --yes to change 600 rows/, 'set-row', ...merge, change);
      await says(/\/team .*expected string/, 'set-row', ...merge, '{"team":5}', '--yes');
      await says(/write \{"place":\{"room":"b"\}\}/, 'set-row', ...merge, '{"place.room":"b"}', '--yes');
      await says(/must be unique/, 'set-row', ...merge, '{"host":"same"}', '--yes');
      assert.deepEqual(await client.call('get', 1), first);
      await says(/Changed 600 rows\./, 'set-row', ...merge, change, '--yes');
      await says(/Changed\. It was/, 'set-row', '1', '{"host":"door"}', '--merge');
      assert.deepEqual(await client.call('get', 1), {
        ...first,
        host: 'door',
        team: 'research',
        place: { room: '1.10' },
      });
      assert.match(
        await deployment.coterie(1, 'sql', NAME, '--output', `${file}.db`),
        /Wrote an SQLite database to/,
      );
      await says(/Deleted 200 rows\./, 'delete-row', '--where', 'lastSeen<2026-07-03', '--yes');
      assert.deepEqual(
        [await client.call('count', 'research'), await client.call('count', 'ops')],
        [500, 200],
      );
      assert.match(
        deployment.log(1),
        /an administrator has deleted 200 rows of devices where lastSeen < 2026-07-03T00/,
      );

      // One row stops matching between the search and the repair.
      await using admin = await EngineAdmin.connect({ name: NAME }, { runDir: deployment.runDir(1) });
      await client.call('move', 3, 'sales');
      const where = [['team', '=', 'ops']] as const;
      assert.equal(await admin.amend('devices', [3, 6], where, { place: { room: 'b' } }), 1);
      assert.equal(await admin.amend('devices', [3, 6], where, 'delete'), 1);
      assert.deepEqual([await client.call('count', 'sales'), await client.call('get', 6)], [1, undefined]);
    }));

  it('are found and repaired when a slow new schema requires a field that they all lack', () =>
    Deployment.of('member', SOURCE, { size: 1 }, async (deployment) => {
      const says = async (pattern: RegExp, command: string, ...words: string[]): Promise<void> =>
        assert.match(await deployment.coterie(1, command, NAME, 'devices', ...words), pattern);
      const file = join(deployment.folder, 'devices.csv');
      writeFileSync(file, [HEADER, ...LINES.slice(0, 200)].join('\n'));
      await deployment.client(1).call('count', 'lab');
      await says(/Added 200 rows/, 'import', file);
      await deployment.stop(1);
      // The check of 100 rows takes as long as a handler may run.
      const slowly =
        'const end = process.hrtime.bigint() + 1_000_000n; while (process.hrtime.bigint() < end);';
      const team = `team: z.string().refine(() => { ${slowly} return true; }), owner: z.string(),`;
      deployment.start(1, { source: SOURCE.replace('team: z.string(),', team) });
      await deployment.status(1, /(do|did) not fit the new schema/);
      await says(/cam-199/, 'inspect', '--unfit', '--limit', '1000');
      await says(
        /Changed 200 rows\./,
        'set-row',
        '--merge',
        '--where',
        'owner=null',
        '{"owner":"it"}',
        '--yes',
      );
      await says(/There are none/, 'inspect', '--unfit');
    }));

  it('are loaded and changed through a node of the previous release, which ignores their source', async () =>
    Deployment.of('member', SOURCE, { size: 1, checkout: await releasedProject() }, async (deployment) => {
      await deployment.client(1).call('count', 'lab');
      await using admin = await EngineAdmin.connect({ name: NAME }, { runDir: deployment.runDir(1) });
      const row = { id: 1, host: 'cam-1', team: 'lab', lastSeen: new Date(0), place: { room: 'a' } };
      const options = { source: 'devices.csv' };
      assert.equal((await admin.load('devices', [{ key: 1, row }], options)).added, 1);
      assert.equal(await admin.amend('devices', [1], [], { team: 'ops' }, options), 1);
      assert.equal(await deployment.client(1).call('count', 'ops'), 1);
    }));
});
