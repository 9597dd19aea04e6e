import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freeUdpPort, ROOT } from '@coterie/test-support';
import { minimalConf } from '@coterie/test-support/cluster/corosync-conf';
import { MemberProgram } from '@coterie/test-support/members/member-program';
import { listedDaemon } from '@coterie/test-support/projects/listed-daemon';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { pluginIn } from '@coterie/testkit';
import { writePlugin } from './small-plugins.js';

const SCHEMA = {
  type: 'object',
  properties: { word: { type: 'string', default: 'none' } },
  additionalProperties: false,
};

describe('The tools, for a daemon of your own', function () {
  this.timeout(120_000);
  let workshop: Workshop;
  let project: string;
  let projects = 0;
  const running: MemberProgram[] = [];

  before(() => (workshop = new Workshop()));
  after(() => workshop.remove());

  afterEach(async () => {
    for (const { child } of running) child.kill('SIGINT');
    await Promise.all(running.splice(0).map((each) => each.ended()));
  });

  /** @param provides the code of each service plugin's provision, by the plugin's name */
  async function compose(
    ours: readonly string[],
    provides: Record<string, string> = {},
    sections = '',
  ): Promise<void> {
    project = join(workshop.folder, `daemon-${++projects}`);
    const own = Object.entries(provides).map(([name, provision]) => {
      const code = `export const plugin = sdk.definePlugin({ provides: [${provision}] });`;
      return writePlugin(workshop.folder, { name, code, schema: SCHEMA });
    });
    listedDaemon(project, ['core', 'transport-udp', ...ours], own);
    writeFileSync(join(project, 'corosync.conf'), minimalConf(await freeUdpPort()) + sections);
  }

  function start(program: string, ...args: string[]): MemberProgram {
    const started = new MemberProgram(
      spawn(join(ROOT, 'node_modules/.bin', program), args, { cwd: project }),
    );
    running.push(started);
    return started;
  }

  async function run(program: string, ...args: string[]): Promise<string> {
    const command = start(program, ...args);
    const code = await command.ended();
    return `${command.said}exit ${code}`;
  }

  const daemonFlags = ['-c', 'corosync.conf', '--project', '.', '--run-dir', 'run', '--state-dir', 'state'];

  it('run with only cpg and udp, and a command that needs more names the plugin', async () => {
    await compose(['engine-cpg']);
    const dev = start('coterie', 'dev');
    await dev.says(/the same order everywhere[^]*Ctrl-C/);
    assert.match(
      await run('coterie', 'status'),
      /^ring \S+ of 1 2 3, quorate\n.*@coterie\/engine-confdb[^]*exit 0$/,
    );
    assert.match(
      await run('coterie', 'doctor', '--node', '1'),
      /does not run the plugin @coterie\/engine-confdb[^]*exit 0$/,
    );
    assert.match(
      await run('coterie', 'lock', 'a', '--', 'true'),
      /does not run the plugin @coterie\/engine-locks[^]*exit 1$/,
    );
  });

  it("give a plugin its section of the project's corosync.conf under dev, and show a ring without quorum", async () => {
    const speaker = `sdk.provide(sdk.token('Speaker'), { inject: { config: sdk.Config, database: sdk.Database },
      useFactory: ({ config, database }) => database.set('speaker.said', sdk.value.string(config.section.word)) })`;
    await compose(['engine-cpg', 'engine-confdb'], { speaker }, 'speaker {\n  word: ahoy\n}\n');
    await start('coterie', 'dev', '--no-demo', '--nodes', '2').says(/Ctrl-C/);
    assert.equal(await run('coterie', 'db', 'get', 'speaker.said', '--node', '2'), 'ahoy\nexit 0');
    assert.match(await run('coterie', 'status'), /^All is well[^]*2 of 2 nodes[^]*exit 0$/);
  });

  it('offer under -t what the daemon injects, and refuse two providers unless one is chosen', async () => {
    const mail = `sdk.provide(sdk.token('Mail'), { useFactory: () => 1,
      inject: { a: sdk.ConfigurationFile, b: sdk.ConfigurationEditor, c: sdk.RecentLog, d: sdk.LocalSocket } })`;
    const refusal = /smtp.* provides Mail, as does ses[^]*COTERIE_E_PLUGIN_PROVIDERS[^]*exit [1-9]\d*$/;
    await compose([], { smtp: mail, ses: mail });
    for (const mode of ['-t', '-f']) assert.match(await run('coteried', mode, ...daemonFlags), refusal);
    const file = join(project, 'package.json');
    const json = JSON.parse(readFileSync(file, 'utf8')) as object;
    writeFileSync(file, JSON.stringify({ ...json, coterie: { providers: { Mail: 'ses' } } }));
    assert.match(await run('coteried', '-t', ...daemonFlags), /no errors\nexit 0$/);
    await start('coteried', '-f', ...daemonFlags).says(/members 1/);
  });

  it('refuse a misspelt section of a plugin, and keep the section of another program', async () => {
    await compose(['engine-confdb'], { singer: `sdk.provide(sdk.token('Singer'), { useValue: 1 })` });
    const file = join(project, 'corosync.conf');
    const bare = readFileSync(file, 'utf8');
    for (const name of ['singers', 'voice']) {
      writeFileSync(file, `${bare}${name} {\n  word: ahoy\n}\n`);
      const refusal = /Rename the section to "singer"[^]*exit [1-9]\d*$/;
      assert.match(await run('coteried', '-f', ...daemonFlags), refusal);
    }
    writeFileSync(file, `${bare}voice {\n  pitch: low\n}\n`);
    await start('coteried', '-f', ...daemonFlags).says(/members 1/);
    assert.equal(await run('coterie', 'db', 'get', 'voice.pitch', '--run-dir', 'run'), 'low\nexit 0');
  });

  it('refuse a file that asks for encryption in vain, and start with one that chooses plaintext', async () => {
    await compose(['transport-knet']);
    const file = join(project, 'corosync.conf');
    const plain = readFileSync(file, 'utf8').replace('udpu', 'knet');
    for (const line of ['secauth: yes', 'keyfile: /etc/corosync/authkey']) {
      writeFileSync(file, plain.replace('crypto_cipher: none', line));
      const refusal = /"crypto_cipher: aes256".*"crypto_cipher: none"[^]*exit [1-9]\d*$/;
      assert.match(await run('coteried', '-f', ...daemonFlags), refusal);
    }
    writeFileSync(file, plain.replace('crypto_cipher: none', '$&\nkeyfile: /etc/corosync/authkey'));
    await start('coteried', '-f', ...daemonFlags).says(/members 1/);
  });

  it('test a fork as a daemon would take it', async () => {
    const fork = join(workshop.folder, 'fork');
    cpSync(join(ROOT, 'packages/engine-quorum'), fork, { recursive: true });
    const renamed = workshop.spoil(fork, 'package.json', '"@coterie/engine-quorum"', '"@acme/quorum"');
    await assert.rejects(pluginIn(renamed), /COTERIE_E_PLUGIN_RESERVED/);
    assert.equal((await pluginIn(renamed, { replaces: '@coterie/engine-quorum' })).name, 'quorum');
  });

  it('stop a call hook that never returns, and continue without it', async () => {
    const spinner = `sdk.extend(sdk.CallHooks, { useValue: { observe() { for (;;); } } })`;
    await compose(['engine-confdb'], { spinner });
    const daemon = start('coteried', '-f', ...daemonFlags);
    await daemon.says(/members 1/);
    const get = (): Promise<string> => run('coterie', 'db', 'get', 'totem.transport', '--run-dir', 'run');
    assert.deepEqual([await get(), await get()], ['udpu\nexit 0', 'udpu\nexit 0']);
    assert.equal(daemon.all(/(SPINNER.*COTERIE_E_ENGINE_LOOP)/g).length, 1, daemon.said);
  });
});
