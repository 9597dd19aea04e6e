import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, realpathSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import {
  installationOf,
  MACHINE,
  mustRunProject,
  workingDirectoryIn,
} from '../dist/cli/cluster/installation.js';
import { hasPlaceholders } from '../dist/cli/cluster/node-files.js';
import { nodesOf, settingsOf, withOnlyNode } from '../dist/conf-text.js';

const template = (file: string): string =>
  readFileSync(new URL(`../../../templates/daemon/${file}`, import.meta.url), 'utf8');
const CONF = template('corosync.conf').replace('__protection__', 'crypto_cipher: none');
const SYSTEM_CLI = '/usr/lib/coterie/node_modules/@coterie/cli';

describe('The files that "coterie cluster" uses', () => {
  let root: string;
  let project: string;
  const cliIn = (folder: string): string => join(folder, 'node_modules/@coterie/cli');
  const write = (file: string, text: string): void => {
    mkdirSync(dirname(join(project, file)), { recursive: true });
    writeFileSync(join(project, file), text);
  };

  beforeEach(() => {
    root = realpathSync(mkdtempSync(join(tmpdir(), 'coterie-installation-')));
    project = join(root, '100% shop');
    write('package.json', template('package.json'));
    write('corosync.conf', CONF);
    write(
      'shop.service',
      template('__name__.service').replace('__workingDirectory__', join(root, '100%% shop')),
    );
  });
  afterEach(() => rmSync(root, { recursive: true }));

  it("are those of the daemon's project in which the command is installed, from any folder", () => {
    write('backup.service', '[Service]\nExecStart=/usr/bin/coterie backup');
    const expected = {
      conf: join(project, 'corosync.conf'),
      key: join(project, 'authkey'),
      unit: 'shop.service',
      project,
    };
    for (const folder of [project, join(project, 'vendor'), '/'])
      assert.deepEqual(installationOf(cliIn(project), folder), expected);
  });

  it('are those of the current project in a workspace', () => {
    assert.equal(installationOf(cliIn(root), project).project, project);
    assert.equal(installationOf(cliIn(root), root), MACHINE);
  });

  it("are the machine's in a project without a daemon, or without a configuration", () => {
    write('package.json', '{}');
    assert.equal(installationOf(cliIn(project), project), MACHINE);
    write('package.json', template('package.json'));
    rmSync(join(project, 'corosync.conf'));
    assert.equal(installationOf(cliIn(project), project), MACHINE);
  });

  it("are the machine's for a command outside of node_modules, in a folder without a daemon", () =>
    assert.equal(installationOf('/clone/packages/cli', root), MACHINE));

  it("are not guessed for another installation's command, or among several units", () => {
    for (const cli of [SYSTEM_CLI, cliIn(join(root, '100%')), '/clone/packages/cli'])
      assert.throws(() => installationOf(cli, project), /belongs to another installation/);
    write('other.service', template('__name__.service'));
    assert.throws(() => installationOf(cliIn(project), project), /several units/);
  });

  it('include the unit only if it starts that project', () => {
    const installation = installationOf(cliIn(project), project);
    mustRunProject(installation, workingDirectoryIn(installation));
    for (const other of ['', root, join(root, 'missing')])
      assert.throws(() => mustRunProject(installation, other), /WorkingDirectory of shop\.service/);
  });
});

describe('The corosync.conf of a generated daemon', () => {
  const node = { id: 1, name: 'a', addresses: ['192.0.2.1'], votes: 1 };

  it('counts as unused until its nodes change, whatever its other settings are', () => {
    assert.ok(hasPlaceholders(`${CONF}metrics {\n}\n`));
    assert.ok(!hasPlaceholders(CONF.replace('192.0.2.3', '192.0.2.4')));
    assert.ok(!hasPlaceholders(withOnlyNode(CONF, {}, node)));
  });

  it('keeps its comments and other settings when it gets its first node', () => {
    const text = withOnlyNode(CONF, { crypto_cipher: 'aes256', keyfile: '/opt/authkey' }, node);
    assert.deepEqual(nodesOf(text), [node]);
    const expected = new Map(settingsOf(CONF))
      .set('totem.crypto_cipher', 'aes256')
      .set('totem.keyfile', '/opt/authkey');
    const outsideNodes = (settings: ReadonlyMap<string, string>) =>
      new Map([...settings].filter(([key]) => !key.startsWith('nodelist.')));
    assert.deepEqual(outsideNodes(settingsOf(text)), outsideNodes(expected));
    assert.deepEqual(text.match(/#.*|crypto_cipher/g), CONF.match(/#.*|crypto_cipher/g));
  });
});
