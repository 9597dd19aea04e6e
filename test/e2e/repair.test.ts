import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { EngineAdmin, type Watchable } from '@coterie/sdk/define';
import { describeWith, program, ROOT, until } from '@coterie/test-support';
import { Deployment, NAME, NODES, PATIENCE_MS, TOKEN } from '@coterie/test-support/members/deployment';

const MIGRATION = `migrations: [{
  up: ({ mail, ...rest }) => ({ ...rest, email: mail }),
  down: ({ email, ...rest }) => ({ ...rest, mail: email }),
}]`;

const sourceOf = (users: string, field: string, options = '', others = ''): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  durable: true,
  tables: { ${users}: table({ unique: ['${field}'], indexes: [['team', 'joined', { nulls: 'omit' }]], ${options} }), ${others} },
  internal: { move: ({ ${users}: users }, id, team) => (users.get(id).team = team) },
  commands: {
    add({ ${users}: users, now }, from, count) {
      for (let id = from; id < from + count; id++)
        users.set(id, { ${field}: id + '@example.org', team: 'desk', joined: new Date(now), visits: 2n ** 64n });
    },
    remove({ ${users}: users }, gte, lt) {
      for (const id of users.keys({ gte, lt })) users.delete(id);
    },
  },
  queries: {
    yearOf: (_, date) => date.getUTCFullYear(),
    hundred: ({ ${users}: users }, gte) => [...users.entries({ gte, limit: 100 })],
    idsOf: ({ ${users}: users }, address) => Array.from(users.by('${field}').all(address), ([id]) => id),
    team: ({ ${users}: users }, team, after) => users.by('team', 'joined').page({ prefix: [team], after, limit: 16 }),
    from: ({ ${users}: users }, after) => [...users.keys({ gt: after, limit: 2 })],
  },
});`;
const FIRST = sourceOf('users', 'mail', '', 'notes: table()');
const SECOND = sourceOf('people', 'email', `storedAs: 'users', ${MIGRATION}`);

/** Runs a line of bash in the deployment's folder, and returns what it prints. */
function shell(deployment: Deployment, line: string): Promise<string> {
  const coterie = `coterie() { "$NODE" "$CLI" "$@"; }; set -o pipefail; ${line}`;
  const CLI = join(ROOT, 'packages/cli/bin/coterie.js');
  const env = { ...process.env, NODE: process.execPath, CLI, COTERIE_RUN_DIR: deployment.runDir(1) };
  return new Promise((resolve) =>
    execFile('bash', ['-c', coterie], { cwd: deployment.folder, env }, (error, out, err) =>
      // A slow command also prints its progress.
      resolve(`${error ? 'failed: ' : ''}${out}${err.replaceAll(/^\d+ rows( \(\d+%\))?\n/gm, '')}`),
    ),
  );
}

describeWith([program('setpriv')], 'the data of a running service', function () {
  this.timeout(5 * PATIENCE_MS);

  it('is paged over HTTP, found, repaired, exported and imported', () =>
    Deployment.of('daemon', FIRST, async (deployment) => {
      const client = deployment.client(2);
      const says = async (line: string, pattern: RegExp): Promise<void> =>
        assert.match(await shell(deployment, line), pattern);
      const post = (query: string, ...args: unknown[]): Promise<Response> =>
        fetch(`${deployment.url(3)}/${NAME}/${query}`, {
          method: 'POST',
          body: JSON.stringify(args),
          headers: { authorization: `Bearer ${TOKEN}` },
        });
      await client.call('add', 0, 100);
      const ids: number[] = [];
      let after: string | null = null;
      do {
        const page = (await (await post('team', 'desk', after)).json()) as {
          items: [number][];
          next: string | null;
        };
        ids.push(...page.items.map(([id]) => id));
        after = page.next;
      } while (after !== null);
      assert.deepEqual(ids, [...Array(100).keys()]);
      assert.deepEqual(
        [await (await post('from', null)).json(), (await post('team', 'desk', 'x')).status],
        [[0, 1], 400],
      );

      await says('coterie inspect app users --key 7', /^7 +{ mail: '7@example.org'/m);
      await says('coterie inspect app users --where team=desk --limit 2', /^1 .*\nThere are more/m);
      await says('coterie inspect app users --where visits=1', /^There are none/);
      await says(
        `coterie inspect app users --where 'visits>1' --where 'mail >= 98' --where 'mail<99'`,
        /^failed: .*no row of users has a number in mail, whose type is string/,
      );
      await says(
        `coterie inspect app users --where 'visits>1' --where 'mail>=99@' --where 'joined>{"$":"Date","v":"2016-01-01"}' --limit 3`,
        /^Key +Row\n(9|99) .*\n(9|99) .*\n$/,
      );
      await says(`coterie inspect app users --where 'joined<2016-01-01'`, /^There are none/);
      await says(`coterie inspect app users --where 'joined=2016-01-01'`, /For a whole day/);
      await says(
        'coterie inspect app users --where taem=desk',
        /^failed: .*no row of users has a value in taem/,
      );
      await says(`coterie call app yearOf '{"$":"Date","v":"2030-01-31T12:00Z"}'`, /^2030\n$/);
      await says(`coterie call app yearOf '{"$":"Date","v":"2030-01-31 12:00"}'`, /^failed: .*with its zone/);
      const watch = (Reflect.get(client, 'idsOf') as Watchable).watch('ada@example.org');
      assert.deepEqual((await watch.next()).value, []);
      await says(
        `coterie set-row app users 7 '{"mail":"ada@example.org"}'`,
        /^Replaced. It was: {"mail":"7@/,
      );
      assert.deepEqual((await watch.next()).value, [7]);
      await says(`coterie set-row app users 8 '{"mail":"ada@example.org"}'`, /^failed: .*must be unique/);
      await says(`coterie set-row app users 8 '{mail:1}'`, /^failed: .*is no JSON/);
      await says(`coterie set-row app users 500 '{}'`, /^failed: .*no row 500 .*--create/);
      await says('coterie delete-row app users 7', /^Deleted/);
      assert.deepEqual((await watch.next()).value, []);
      await says('coterie call app move 8 sales', /^failed: .*has no method "move"/);
      await says('coterie call app move 8 sales --internal', /^sales\n$/);
      await says('coterie drop-table app users', /^failed: .*these do or are absent: 1, 2, 3/s);

      const before = await client.call('hundred');
      await says('coterie export app users users.jsonl', /^Exported 99 rows/);
      await says('coterie export app users users.jsonl', /^failed: .*exists already/);
      await says('coterie export app nothing out.jsonl', /^failed: .*no table "nothing"/);
      assert.ok(!existsSync(join(deployment.folder, 'out.jsonl')));
      await client.call('remove', 0, 50);
      await client.call('add', 50, 1);
      await says(
        'coterie import app users users.jsonl --dry-run',
        /^Would add 49 rows. Equal already: 49.\n.*kept: 1\./,
      );
      await says(
        'gzip < users.jsonl | gunzip | coterie import app users --replace',
        /^Added 49 rows, and replaced 1\./,
      );
      assert.deepEqual(await client.call('hundred'), before);

      // The duplicate is in another transaction than its original.
      const lines = Array.from({ length: 1200 }, (_, at) =>
        JSON.stringify({ key: 1000 + at, row: { mail: `${at % 1100}` } }),
      );
      writeFileSync(join(deployment.folder, 'new.jsonl'), lines.join('\r\n'));
      await says(
        'coterie import app users new.jsonl --dry-run',
        /^failed: .*new.jsonl, line 1101: .*same mail as line 1,/,
      );
      await says(
        'coterie import app users new.jsonl',
        /^failed: .*line 1101: .*must be unique. 1000 rows written/,
      );
      await says('head -1100 new.jsonl | coterie import app users', /^Added 100 rows. Equal already: 1000\./);
      // Two rows of different transactions have swapped their addresses, and a third has passed its own on.
      await says('coterie export app users all.jsonl', /^Exported 1199 rows/);
      await using admin = await EngineAdmin.connect({ name: NAME }, { runDir: deployment.runDir(1) });
      const changed = Object.entries({ 1000: '1099', 2099: '0', 1001: 'new', 2098: '1' });
      await admin.load(
        'users',
        changed.map(([key, mail]) => ({ key: Number(key), row: { mail } })),
        { replace: true },
      );
      await says(
        'coterie import app users all.jsonl --replace --dry-run',
        /^Would add 0 rows, and replace 4\. Equal already: 1195\./,
      );
      await says(
        'coterie import app users all.jsonl --replace',
        /^Added 0 rows, and replaced 4\. Equal already: 1195\./,
      );
      await says('coterie export app users 2> /dev/null | cmp - all.jsonl', /^$/);
      for (const flag of ['--dry-run', ''])
        await says(
          `head -1101 new.jsonl | coterie import app users --replace ${flag}`,
          /^failed: .*line 1101: .*must be unique/,
        );
      await says('coterie import app users .', /^failed: .*cannot read \.: /);
      await says(
        'coterie export app users | head -1',
        /^{"key":0,"row":{"mail":"0@example.org",.*"shape":0,"table":"app.users"}\n/,
      );
      const flat = `echo '{"id":"7","mail":"flat@example.org","joined":"2026-03-01"}' | coterie import app users --key id --any-key`;
      await says(flat, /^failed: .*"joined" is a string, and in the table's rows a Date.*--type joined=date/);
      await says(
        `${flat} --type joined=date`,
        /^Added 1 row[^]*line 1: the key is a string, and in other rows a number/,
      );
      await says(
        `coterie sql app 'SELECT _key, upper(mail) AS mail FROM users WHERE _key = 9' --json | coterie import app users --key _key --merge`,
        /^Changed 1 row\. Equal already: 0\./,
      );
      assert.deepEqual(await client.call('idsOf', '9@EXAMPLE.ORG'), [9]);
      await says(
        `coterie set-row app users 8 '"oops"'`,
        /warning: the row is a string, and in other rows an object/,
      );
      for (const what of [
        'set the row 7 of users',
        'deleted the row 7',
        'run the internal command move',
        'imported 50 rows',
        "begun to import rows into users from 'new.jsonl'",
        "changed 1 rows of users from 'the standard input'",
      ])
        assert.ok(deployment.log(1).includes(`an administrator has ${what}`), what);
      await deployment.status(1, /All is well\./);
    }));

  it('is absent from a new backup once it has been deleted', () =>
    Deployment.of('member', FIRST, { size: 1 }, async (deployment) => {
      const client = deployment.client(1);
      for (let from = 0; from < 3000; from += 100) await client.call('add', from, 100);
      for (let from = 100; from < 3000; from += 100) await client.call('remove', from, from + 100);
      const before = await client.call('hundred');
      await deployment.coterie(1, 'backup', join(deployment.folder, 'new.backup'));
      const addresses = readFileSync(join(deployment.folder, 'new.backup'), 'latin1').match(/\d+@example/g);
      assert.deepEqual(new Set(addresses), new Set(Array.from({ length: 100 }, (_, id) => `${id}@example`)));
      await deployment.stop(1);
      assert.doesNotMatch(
        await shell(deployment, 'rm -r state1 && coterie restore new.backup state1'),
        /^failed/,
      );
      deployment.start(1);
      const restored = deployment.client(1);
      assert.deepEqual(
        [await restored.call('hundred'), await restored.call('idsOf', '7@example.org')],
        [before, [7]],
      );
    }));

  it('has its slow query found, whichever thread runs it', () => {
    const source = `import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { rows: table() },
  commands: { put: ({ rows }) => void rows.set(1, 1) },
  queries: {
    slow() { for (const until = performance.now() + 30; performance.now() < until; ); },
    direct: ({ rows }) => rows.get(1),
    broken() { throw new Error('no'); },
  },
});`;
    const program = `const client = member.use(plugin);
await client.put();
for (let n = 0; n < 10; n++) await client.withOptions({ inline: true }).direct();`;
    return Deployment.of('member', source, { size: 1, program }, async (deployment) => {
      const client = deployment.client(1);
      await Promise.allSettled(['slow', 'slow', 'broken'].map((name) => client.call(name)));
      const patterns = [
        /slow \(query\) 2 0 ([3-9]\d|\d{3,})\./,
        /direct \(query\) 10 0 /,
        /broken \(query\) 1 1 /,
        / put 1 0 /,
      ];
      let shown = '';
      await deployment.until(
        async () => (
          (shown = await deployment.coterie(1, 'inspect', NAME)),
          patterns.every((each) => each.test(shown))
        ),
        () => shown,
      );
    });
  });

  it('has a table and a unique field renamed under traffic, and gets deleted rows back from an earlier backup', () =>
    Deployment.of('member', FIRST, async (deployment) => {
      const says = async (line: string, pattern: RegExp): Promise<void> =>
        assert.match(await shell(deployment, line), pattern);
      for (let from = 0; from < 5000; from += 100) await deployment.client(1).call('add', from, 100);
      await says('coterie set-row app notes a b --create && coterie backup monday.backup', /^Added/);
      let [nextId, isBusy] = [5000, true];
      const traffic = Promise.all(
        NODES.map(async (node) => {
          for (const client = deployment.client(node); isBusy; await sleep(200)) {
            const id = nextId++;
            await client.call('add', id, 1);
            assert.deepEqual(await client.call('idsOf', `${id}@example.org`), [id]);
            assert.deepEqual(await client.call('idsOf', '4999@example.org'), [4999]);
          }
        }),
      );
      traffic.catch(() => undefined);
      for (const node of NODES) {
        await deployment.stop(node);
        deployment.start(node, { source: SECOND });
        await deployment.client(node).call('idsOf', '');
        const mark = nextId;
        await until(() => nextId > mark + 15, 'further calls', PATIENCE_MS);
      }
      await says(
        'coterie inspect app people --where email=7@example.org',
        /^7 +{.* email: '7@example.org' }/m,
      );
      await says(`coterie set-row app people 8 '{"email":"7@example.org"}'`, /^failed: .*must be unique/);
      await until(
        async () => (await shell(deployment, 'coterie call app migrate')) === 'done\n',
        'the migration',
        PATIENCE_MS,
        1000,
      );
      await deployment.status(2, /no member declares: notes \(1\)/);
      await says('coterie drop-table app notes', /Dropped\./);

      const client = deployment.client(2);
      const oldRows = (): Promise<unknown> =>
        Promise.all(Array.from({ length: 12 }, (_, at) => client.call('hundred', 900 + 100 * at)));
      const before = await oldRows();
      for (let from = 1000; from < 2000; from += 100) await client.call('remove', from, from + 100);
      await says(
        'coterie export app people --backup monday.backup',
        /^failed: .*no table "people", only users, notes/,
      );
      await says(
        'coterie export app users --backup <(head -c -1 monday.backup)',
        /^failed: COTERIE_E_USAGE: .*checksum is wrong/,
      );
      await says(
        'coterie export app users --backup monday.backup | coterie import app people',
        /^Added 1000 rows. Equal already: 4000\./,
      );
      assert.deepEqual([await oldRows(), await client.call('idsOf', '1500@example.org')], [before, [1500]]);

      await using admin = await EngineAdmin.connect({ name: NAME }, { runDir: deployment.runDir(3) });
      const { batches, size } = await admin.snapshot('people');
      await client.call('remove', 3000, 3100);
      let rows = 0;
      for await (const batch of batches) rows += batch.length;
      assert.ok(rows === size && size > 5000, `${rows} of ${size}`);
      isBusy = false;
      await traffic;
      assert.doesNotMatch(deployment.log(1), / threw/);
    }));
});
