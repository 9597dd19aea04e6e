import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { appendFileSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { AdminClient } from '@coterie/engine-admin/client';
import { readKeys } from '@coterie/engine-confdb/internal';
import { freeUdpPort, temporaryFolder, until } from '@coterie/test-support';
import type { Cluster } from '@coterie/test-support/cluster/cluster';
import { startRing } from '@coterie/test-support/cluster/with-ring';
import { joining, MemberProject, onPorts, PATIENCE } from '@coterie/test-support/members/member-program';
import { DaemonFolder } from '@coterie/test-support/projects/daemon-folder';
import { coterieOn, writePlugin, type SmallPlugin } from './small-plugins.js';

const SECRET = /hunter\d/;
const schema = { type: 'object', properties: { password: { type: 'string', 'x-secret': true } } };

/** Quotes its password wherever it can. The capitals prove that it has got the value. */
const CARELESS: SmallPlugin = {
  name: 'vault',
  schema,
  manifest: { kind: 'engine', service: { number: 2001, wire: { min: 1, max: 1 } }, doctor: './plugin.js' },
  code: `class Vault {
      constructor(config, log, database, cluster) { Object.assign(this, { config, log, database, cluster }); }
      start() {
        const connect = ({ password }) => {
          if (password === 'hunter9') throw new Error('no start with ' + password);
          if (password === 'hunter8') this.cluster.shutdown('no use for ' + password);
          this.log.info('has ' + password.toUpperCase(), { section: { password } });
          sdk.reportProblem(this.database, 'vault', 'login', { what: 'No login with ' + password, hint: 'Retry.' });
        };
        connect(this.config.section);
        this.config.onReload(connect);
        this.config.onReload(({ password }) => { throw new Error('no reload with ' + password); });
      }
      dump() { return { pools: { [this.config.section.password]: this.config.section } }; }
    }
    [sdk.Config, sdk.Logger, sdk.Database, sdk.Cluster].forEach((token, at) => sdk.inject(token)(Vault, undefined, at));
    sdk.ServiceEngine({ name: 'vault', service: 2001 })(Vault);
    export const plugin = sdk.definePlugin({ engines: [Vault] });
    export const check = ({ configuration }) =>
      [{ area: 'vault', findings: [{ severity: 'warning', what: 'tried ' + configuration.section.password, hint: '' }] }];`,
};

const MAIL = `export const mail = define.defineEngine({
    name: 'mail', service: 2002, durable: true, tables: { sent: define.table() },
    settings: { password: '' }, secrets: ['password'], maxAttempts: { deliver: 1 },
    actions: { async deliver({ settings: { password } }) { throw new Error(password.toUpperCase() + ' is ' + password); } },
    commands: { send: ({ after }) => void after(0, 'deliver') },
  });
  export const plugin = mail;`;

function assertRedacted(text: string, expected: RegExp): void {
  assert.doesNotMatch(text, SECRET);
  assert.match(text, expected);
}

describe('A secret setting of a daemon', function () {
  this.timeout(2 * PATIENCE);
  let folder: string;
  let cluster: Cluster;
  let daemon: DaemonFolder;
  let conf: { path: string; text: string };
  const file = (name: string): string => join(folder, name);
  const coterie = (...args: string[]): Promise<string> => coterieOn(cluster, 1, ...args);
  const logged = (node: number, pattern: RegExp): Promise<void> =>
    until(
      () => pattern.test(cluster.node(node).log()),
      () => cluster.node(node).log(),
      PATIENCE,
    );
  const rotate = (password: string): void => {
    writeFileSync(file('password'), `${password}\n`);
    process.kill(cluster.node(2).pid, 'SIGHUP');
  };

  before(async () => {
    folder = temporaryFolder('coterie-secrets-');
    daemon = new DaemonFolder(file('daemon'));
    const manifest = { kind: 'engine', service: { number: 2002, wire: { min: 1, max: 1 } } };
    for (const plugin of [CARELESS, { name: 'mail', code: MAIL, schema, manifest }])
      daemon.install(writePlugin(folder, plugin));
    writeFileSync(file('password'), 'hunter2\n');
    const sources = ['password: hunter1', `password_file: ${file('password')}`, 'password_env: VAULT'];
    cluster = await startRing({
      nodes: 3,
      project: () => daemon.folder,
      prefix: () => ['env', 'VAULT=hunter3'],
      sections: (node) => `vault {\n${sources[node - 1]}\n}\nmail {\npassword: hunter4\n}`,
    });
    await using admin = await AdminClient.connect({ runDir: cluster.node(1).runDir });
    conf = await admin.read();
  });

  after(async () => {
    await cluster?.dispose(false);
    rmSync(folder, { recursive: true, force: true });
  });

  it('reaches its plugin from corosync.conf, a file and the environment, and again at a reload', async () => {
    for (const node of [1, 2, 3]) await logged(node, new RegExp(`has HUNTER${node}`));
    rotate('hunter5');
    await logged(2, /has HUNTER5[^]*no reload with \(redacted\)/);
  });

  it('reaches an action, and is not in its stored error', async () => {
    await coterie('call', 'mail', 'send');
    await until(() => cluster.nodes.some((node) => /HUNTER4/.test(node.log())), 'the attempt', PATIENCE);
    assertRedacted(await coterie('inspect', 'mail', '--failing', '--json'), /HUNTER4 is \(redacted\)/);
  });

  it('is in no key of the database, which status and the dashboard show', async () => {
    assertRedacted(await coterie('db', 'get', 'vault.password'), /vault.password/);
    for (const { runDir } of cluster.nodes) {
      const keys = [...(await readKeys(runDir, ['']))].map(([key, { value }]) => `${key} ${String(value)}`);
      assertRedacted(keys.join('\n'), /No login with \(redacted\)/);
    }
  });

  it('is refused by "db set", which still sets the keys that no plugin declares', async () => {
    assert.match(
      await coterie('db', 'set', 'vault.password', 'other'),
      /COTERIE_E_DB_REFUSED: vault.password is a setting/,
    );
    assert.match(await coterie('db', 'get', 'vault.password'), /COTERIE_E_DB_MISSING/);
    for (const key of [
      'notes.colour',
      'vault.colour',
      'quorum.founding_timeout',
      'cluster.vault.colour',
      'quorum.cancel_wait_for_all',
    ])
      assert.doesNotMatch(await coterie('db', 'set', key, '1', '--type', 'u8'), /COTERIE_E_/);
  });

  it('is not in the output of config apply, doctor or report', async () => {
    writeFileSync(file('new.conf'), conf.text.replace('hunter1', 'hunter6'));
    assertRedacted(await coterie('config', 'apply', file('new.conf'), '--dry-run'), /\+password: \(hidden\)/);
    assertRedacted(
      await coterie('doctor', '-c', conf.path, '--name', '1', '--project', file('daemon')),
      /tried \(redacted\)/,
    );
    await coterie('report', file('report.tgz'), '-c', conf.path);
    assertRedacted(execFileSync('tar', ['-xzOf', file('report.tgz')]).toString(), /has HUNTER2/);
  });

  it('is not in the database of a daemon that has yet to restart with its plugin', async () => {
    daemon.install(
      writePlugin(folder, {
        name: 'later',
        schema,
        code: 'export const plugin = sdk.definePlugin({ provides: [sdk.provide(sdk.token("Later"), { useValue: 1 })] });',
      }),
    );
    appendFileSync(conf.path, '\nlater {\npassword: hunter7\n}\nunowned {\nword: kept\n}\n');
    process.kill(cluster.node(1).pid, 'SIGHUP');
    await logged(1, /reloaded /);
    assert.deepEqual(
      [...(await readKeys(cluster.node(1).runDir, ['later.', 'unowned.'])).keys()],
      ['unowned.word'],
    );
  });

  it('is in no log, dump, history or store, even if it stops the node', async () => {
    process.kill(cluster.node(2).pid, 'SIGUSR2');
    await logged(2, /"pools":/);
    rotate('hunter8');
    await until(() => !cluster.node(2).running, 'the end of node 2', PATIENCE);
    writeFileSync(file('password'), 'hunter9');
    // The harness takes the end of a node for a crash.
    await cluster
      .node(2)
      .start()
      .catch(() => undefined);
    await logged(2, /no start with/);
    const written = readdirSync(cluster.folder, { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile() && !entry.name.endsWith('.conf'))
      .map(({ parentPath, name }) => readFileSync(join(parentPath, name), 'latin1'))
      .join('\n');
    assert.deepEqual(
      written.split('\n').filter((line) => SECRET.test(line)),
      [],
    );
    for (const trace of ['"why":"no use for (redacted)', 'no start with (redacted)', '"pools":{"(redacted)"'])
      assert.ok(written.includes(trace), trace);
  });
});

describe('A secret setting of a member', function () {
  this.timeout(2 * PATIENCE);
  let project: MemberProject;

  before(() => (project = new MemberProject()));
  after(() => project.remove());

  it('comes from the environment, and is neither in the log nor in the database', async () => {
    writePlugin(project.folder, { name: 'mail', code: MAIL });
    const options = {
      members: onPorts([await freeUdpPort()]),
      folder: 'data',
      settings: { mail: { password_env: 'MAIL' } },
    };
    const program = project.start(`
      import { use } from '@coterie/sdk/define';
      import { mail } from './mail/plugin.js';
      process.env.MAIL = 'hunter1';
      ${joining(options).replace('({', '({ engines: [mail], ')}
      await use(mail, member).send();
      setInterval(() => undefined, 1000);`);
    await program.says(/HUNTER1/);
    assertRedacted(program.said, /HUNTER1 is \(redacted\)/);
    assertRedacted((await project.coterie('db', 'tree')).said, /password_env/);
  });
});
