import assert from 'node:assert/strict';
import { execFile, execFileSync } from 'node:child_process';
import { readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { EngineAdmin, type EngineClient } from '@coterie/sdk/define';
import { ROOT, describeWith, program } from '@coterie/test-support';
import { Deployment, NAME, PATIENCE_MS } from '@coterie/test-support/members/deployment';

const ACCOUNTS = 2000;
const TOTAL =
  'SELECT sum(c.cents + s.cents) AS total, sum(s.cents) AS saved FROM checking c JOIN savings s USING (_key)';

const sourceOf = (checking = 'table()', others = ''): string => `
import { defineEngine, table } from '@coterie/sdk/define';
export const plugin = defineEngine({
  name: '${NAME}',
  tables: { checking: ${checking}, savings: table(), ${others} },
  commands: {
    open({ checking, savings }, from) {
      for (let id = from; id < from + 100; id++) {
        checking.set(id, { cents: 100, note: 'x'.repeat(200) });
        savings.set(id, { cents: 0 });
      }
    },
    transfer({ checking, savings }, from, to) {
      checking.get(from).cents--;
      savings.get(to).cents++;
    },
    put: ({ savings }, key, row) => void savings.set(key, row),
  },
});`;

const CHANGED = sourceOf(
  `table(
    { type: 'object', properties: { balance: {}, currency: { type: 'string', default: 'EUR' } } },
    { migrations: [{
      up({ cents, ...rest }) { if (cents < 0) throw new Error('overdrawn'); return { ...rest, balance: cents }; },
      down: ({ balance, ...rest }) => ({ ...rest, cents: balance }),
    }] },
  )`,
  "loans: table({ type: 'object', properties: { owner: { type: 'string' } } })",
);

function sql(
  deployment: Deployment,
  ...args: string[]
): Promise<{ code: unknown; out: string; err: string }> {
  const command = [join(ROOT, 'packages/cli/bin/coterie.js'), 'sql', NAME, ...args];
  const options = { cwd: deployment.folder, env: { ...process.env, COTERIE_RUN_DIR: deployment.runDir(1) } };
  return new Promise((resolve) =>
    execFile(process.execPath, command, options, (error, out, err) =>
      resolve({ code: error?.code ?? 0, out, err }),
    ),
  );
}

async function rowsOf(deployment: Deployment, ...args: string[]): Promise<Record<string, unknown>[]> {
  const { code, out, err } = await sql(deployment, ...args, '--json');
  assert.equal(code, 0, out + err);
  return JSON.parse(out) as Record<string, unknown>[];
}

async function opened(deployment: Deployment): Promise<EngineClient> {
  const client = deployment.client(deployment.nodes.at(-1)!);
  for (let from = 0; from < ACCOUNTS; from += 100) await client.call('open', from);
  return client;
}

async function underTransfers(client: EngineClient, work: () => Promise<void>): Promise<void> {
  const ended = new AbortController();
  const transfers = async (): Promise<void> => {
    for (let n = 0; !ended.signal.aborted; n++)
      await client.call('transfer', (7 * n) % ACCOUNTS, (13 * n) % ACCOUNTS);
  };
  await Promise.all([transfers(), work().finally(() => ended.abort())]);
}

describeWith([program('sqlite3')], 'coterie sql', function () {
  this.timeout(5 * PATIENCE_MS);

  it('joins two tables at one revision under transfers, also from a backup', () =>
    Deployment.of('daemon', sourceOf(), { size: 2 }, async (deployment) => {
      const client = await opened(deployment);
      const saved = new Set<unknown>();
      await underTransfers(client, async () => {
        await deployment.coterie(1, 'backup', join(deployment.folder, 'b'));
        for (const flags of [[], [], [], [], [], ['--backup', 'b']]) {
          const [row] = await rowsOf(deployment, TOTAL, ...flags);
          assert.equal(row!['total'], 100 * ACCOUNTS);
          saved.add(row!['saved']);
        }
      });
      assert.ok(saved.size > 1, 'no transfer has run');

      const refused = await sql(deployment, 'DELETE FROM savings');
      assert.match(`${String(refused.code)} ${refused.err}`, /^[12] .*only a statement that reads/);
      assert.match(
        (await sql(deployment)).out,
        /^checking \(2000 rows\)\n +_key +INTEGER\n +cents +INTEGER\n/,
      );
      assert.equal((await sql(deployment, '--output', 'all.db')).code, 0);
      const [path, header] = [
        join(deployment.folder, 'all.db'),
        readFileSync(join(deployment.folder, 'all.db')),
      ];
      assert.equal(statSync(path).mode & 0o777, 0o600);
      assert.equal(header.toString('latin1', 0, 15), 'SQLite format 3');
      assert.equal(header.length, header.readUInt16BE(16) * header.readUInt32BE(28));
      assert.match((await sql(deployment, '--output', 'all.db')).err, /exists already/);

      await client.call('put', ['a', 1], {
        at: new Date(0),
        big: 2n ** 64n + 1n,
        bytes: Buffer.of(1),
        tags: new Set(['x']),
      });
      const typed = "SELECT _key2, at, big, hex(bytes) AS bytes, tags FROM savings WHERE _key1 = 'a'";
      assert.deepEqual(await rowsOf(deployment, typed), [
        { _key2: 1, at: '1970-01-01T00:00:00.000Z', big: '18446744073709551617', bytes: '01', tags: '["x"]' },
      ]);

      const late = "SELECT count(*) / 1 AS n FROM savings WHERE at = '1970-01-01 01:00+01:00'";
      const divided = await sql(deployment, late, '--json');
      assert.deepEqual(JSON.parse(divided.out), [{ n: 1 }]);
      assert.match(divided.err, /divides whole numbers/);
      const unlike = await sql(deployment, "SELECT 1 FROM savings WHERE cents < '2020-01-01'");
      assert.match(`${String(unlike.code)} ${unlike.err}`, /^[12] .*cannot compare savings.cents/);
      await sql(deployment, '--output', 'dates.db');
      const sorted = "SELECT at FROM savings WHERE at < '1971' ORDER BY at; PRAGMA integrity_check";
      assert.equal(
        execFileSync('sqlite3', [join(deployment.folder, 'dates.db'), sorted], { encoding: 'utf8' }),
        '1970-01-01T00:00:00.000Z\nok\n',
      );

      await deployment.kill(2);
      assert.match((await sql(deployment, TOTAL, '--stale', '--json')).err, /may lack the latest writes/);
      await deployment.kill(1);
      const { out, err } = await sql(deployment, TOTAL, '--backup', 'b');
      assert.match(out, /^total +saved\n200000 /);
      assert.match(err, /as they are stored/);
    }));

  it('shows rows with the migrations and defaults that a rollout has not stored yet', () =>
    Deployment.of('member', sourceOf(), async (deployment) => {
      await opened(deployment);
      await deployment.stop(1);
      deployment.start(1, { source: CHANGED });
      // `ready` would wait for the migration, which cannot begin while two nodes have the old code.
      await deployment.client(1).call('put', 1, { cents: 0 });
      const question =
        'SELECT currency, sum(balance) AS sum, count(owner) AS loans FROM checking LEFT JOIN loans USING (_key) GROUP BY 1';
      assert.deepEqual(await rowsOf(deployment, question), [
        { currency: 'EUR', sum: 100 * ACCOUNTS, loans: 0 },
      ]);
      assert.doesNotMatch((await sql(deployment, question)).err, /stored|schema/);

      const leftOver = await sql(deployment, 'SELECT count(note) FROM checking');
      assert.match(leftOver.err, /The schema of checking has no field "note"/);

      await using old = await EngineAdmin.connect({ name: NAME }, { runDir: deployment.runDir(2) });
      await old.set('checking', 5, { cents: -1 });
      const { out, err } = await sql(deployment, 'SELECT _key FROM checking WHERE cents < 0');
      assert.equal(out, '_key\n5\n');
      assert.match(err, /cannot migrate 1 row of checking/);
    }));
});
