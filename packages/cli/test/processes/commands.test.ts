import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { printable } from '@coterie/cli-kit';
import { claim, runDirOf } from '@coterie/cli-kit/internal';
import { CoterieError } from '@coterie/sdk';
import { defaultRunDir, membersRunDir } from '@coterie/sdk/client';
import { until } from '@coterie/test-support';
import { CommandHelp, Config } from '@oclif/core';
import { discovery } from '../../dist/discovery.js';
import { Coterie } from '../coterie.js';

describe('The command line', function () {
  this.timeout(120_000);
  let folder: string;

  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-test-'))));
  after(() => rmSync(folder, { recursive: true }));

  /** Runs a command, and returns the matches of the pattern in the URLs of the modules that it loads. */
  async function modules(args: readonly string[], pattern: RegExp): Promise<string[]> {
    const [spy, list] = [join(folder, 'spy.cjs'), join(folder, 'modules')];
    writeFileSync(
      spy,
      `const session = new (require('node:inspector').Session)();
      const urls = [];
      session.connect();
      session.on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
      session.post('Debugger.enable');
      process.on('exit', () => require('node:fs').writeFileSync('${list}', urls.join('\\n')));`,
    );
    await new Coterie(args, folder, '', ['--require', spy]).code();
    const urls = readFileSync(list, 'utf8').split('\n');
    return urls.flatMap((url) => pattern.exec(url)?.[0] ?? []);
  }

  it('reports a daemon that does not run, with exit code 1', async () => {
    const status = new Coterie(['status', '--run-dir', folder], folder);
    assert.equal(await status.code(), 1);
    assert.match(status.err, /^COTERIE_E_CLIENT_ABSENT: no daemon listens at .*\n.*"coterie dev"/);
    assert.equal(status.out, '');
  });

  it('reports the same error as JSON', async () => {
    const status = new Coterie(['quorum', 'status', '--json', '--run-dir', folder], folder);
    assert.equal(await status.code(), 1);
    const { error } = JSON.parse(status.out) as { error: { code: string; message: string } };
    assert.equal(error.code, 'COTERIE_E_CLIENT_ABSENT');
    assert.match(error.message, /coteried\.sock/);
  });

  it('checks traces, and exits with 1 after a violation', async () => {
    const start = '1.000 1.9 start 2026-01-01T00:00:00.000Z\n2.000 1.9 regular 1.4 [1]\n';
    const [good, bad] = ['good', 'bad'].map((name) => join(folder, name)) as [string, string];
    writeFileSync(good, `${start}3.000 1.9 fail asked: test\n`);
    writeFileSync(bad, `${start}3.000 1.9 regular 1.8 [1]\n`);
    const held = new Coterie(['check', good], folder);
    assert.equal(await held.code(), 0, held.err);
    assert.match(held.out, /^3 events of node 1, .*\nNo violations\.\n$/);
    const broken = new Coterie(['check', bad, '--window', '1'], folder);
    assert.equal(await broken.code(), 1);
    assert.match(broken.out, /^M3 at 2\.000 ms: .*\n {2}expected: .*\n +2\.000 1\.1 +regular +1\.8 +\[1\]\n/);
    const json = new Coterie(['check', bad, '--json'], folder);
    assert.equal(await json.code(), 1);
    const { violations } = JSON.parse(json.out) as { violations: { property: string }[] };
    assert.equal(violations[0]?.property, 'M3');
    const none = new Coterie(['check', join(folder, 'none')], folder);
    assert.equal(await none.code(), 1);
    assert.match(none.err, /^COTERIE_E_TRACE_FILE: /);
  });

  it('escapes the characters in --json that could control a terminal', async () => {
    const name = 'a\u009b2J\u202eb';
    const refused = new Coterie(['check', join(folder, name), '--json'], folder);
    assert.equal(await refused.code(), 1);
    assert.doesNotMatch(refused.out, /[\u009b\u202e]/);
    assert.ok((JSON.parse(refused.out) as { error: { message: string } }).error.message.includes(name));
  });

  it('refuses an unknown command', async () => {
    const unknown = new Coterie(['frobnicate'], folder);
    assert.equal(await unknown.code(), 1);
    assert.match(unknown.err, /^COTERIE_E_USAGE: .*frobnicate/);
  });

  it('keeps its exit code if the reader of its output leaves', async () => {
    for (const [code, ...args] of [
      [0, '--help'],
      [0, '--version'],
      [0, 'quorum', 'status', '--help'],
      [1, 'quorum', 'status', '--json', '--run-dir', folder],
    ] as const) {
      assert.equal(await new Coterie(args, folder).hangUp().code(), code, args.join(' '));
    }
  });

  it('suggests a command for a mistyped one', async () => {
    for (const [wanted, meant, help] of [
      ['quorum staus', 'quorum status', 'coterie quorum'],
      ['stat', 'status', 'coterie'],
      ['qurum', 'quorum', 'coterie'],
    ] as const) {
      const mistyped = new Coterie(wanted.split(' '), folder);
      assert.equal(await mistyped.code(), 1);
      const hint = `there is no command "${wanted}": did you mean "${meant}"? "${help} --help" lists all commands\n`;
      assert.ok(mistyped.err.endsWith(hint), mistyped.err);
    }
  });

  it('imports only the modules that the command needs', async () => {
    const commands = /(?<=\/dist\/bundle\/(?:cli\/)?commands\/).*/;
    assert.deepEqual(await modules(['status', '--run-dir', folder], commands), ['status.js']);
    assert.deepEqual(await modules(['lock', '--run-dir', folder], commands), ['lock.js']);
    assert.deepEqual(await modules(['--version'], commands), []);
    assert.ok((await modules(['--help'], commands)).length > 20);
    // Only the executive uses the container, which is in its chunk, and Ajv.
    const heavy = /(?<=\/node_modules\/)(tsyringe|ajv)(?=\/)|\/core\.chunk\.js$/;
    assert.deepEqual(await modules(['--help'], heavy), []);
    assert.notDeepEqual(await modules(['config', 'check', 'none'], heavy), []);
  });

  it('works without the testkit, and names it if a command needs it', async () => {
    const absent = join(folder, 'absent.mjs');
    const resolve = `export async function resolve(specifier, context, next) {
      if (!specifier.startsWith('@coterie/testkit')) return next(specifier, context);
      throw Object.assign(new Error('Cannot find package'), { code: 'ERR_MODULE_NOT_FOUND' });
    }`;
    const hooks = `data:text/javascript,${encodeURIComponent(resolve)}`;
    writeFileSync(absent, `import { register } from 'node:module';\nregister(${JSON.stringify(hooks)});`);
    // Node.js 26 deprecates register, and 20 lacks its successor.
    const node = ['--disable-warning=DEP0205', '--import', absent];
    const run = (...args: string[]) => new Coterie(args, folder, '', node);
    assert.equal(await run('--help').code(), 0);
    const command = run('check', absent);
    assert.equal(await command.code(), 1);
    assert.match(
      command.err,
      /^COTERIE_E_USAGE: this command needs the package @coterie\/testkit: install it/,
    );
  });

  it('creates projects without overwriting files', async () => {
    const args = ['generate', 'engine', 'my-engine', '--service', '1027', '--yes'];
    const dry = new Coterie([...args, '--dry-run'], folder);
    assert.equal(await dry.code(), 0, dry.err);
    assert.match(dry.out, /my-engine would contain\n(.*\n)* {2}src\/engine\.ts\n/);
    const written = new Coterie([...args, '--json'], folder);
    assert.equal(await written.code(), 0, written.err);
    const { project, files } = JSON.parse(written.out) as { project: { service: number }; files: string[] };
    assert.deepEqual([project.service, files.includes('test/conformance.test.ts')], [1027, true]);
    const again = new Coterie(args, folder);
    assert.equal(await again.code(), 1);
    assert.match(again.err, /^COTERIE_E_GENERATE_EXISTS: /);
    for (const kind of ['transport', 'daemon']) {
      const other = new Coterie(['generate', kind, `my-${kind}`], folder);
      assert.equal(await other.code(), 0, other.err);
    }
    const nameless = new Coterie(['generate', 'daemon'], folder);
    assert.match((await nameless.code(), nameless.err), /^COTERIE_E_USAGE: specify the name of the daemon/);
  });

  it('prints help for the command line, a topic and a command', async () => {
    const help = new Coterie(['quorum', 'status', '--help'], folder);
    assert.equal(await help.code(), 0);
    assert.match(help.out, /--run-dir/);
    const word = new Coterie(['help', 'quorum', 'status'], folder);
    assert.equal(await word.code(), 0);
    assert.equal(word.out, help.out);
    const topic = new Coterie(['quorum'], folder);
    assert.equal(await topic.code(), 0);
    assert.match(topic.out, /quorum explain/);
    const short = new Coterie(['quorum', 'status', '-h'], folder);
    assert.equal(await short.code(), 0);
    assert.equal(short.out, help.out);
    const [version, letter] = [new Coterie(['--version'], folder), new Coterie(['-v'], folder)];
    assert.deepEqual([await version.code(), await letter.code()], [0, 0]);
    assert.equal(letter.out, version.out);
    const all = new Coterie(['--help'], folder);
    assert.equal(await all.code(), 0);
    assert.match(all.out, /^ {2}quorum +Votes and quorum\n(.*\n)*^ {2}status +Show the state/m);
    assert.match(all.out, /^BACK UP AND RECOVER\n {2}backup /m);
    assert.doesNotMatch(all.out, /FROM YOUR PLUGINS/, 'each command of ours has a task in help.ts');
  });
});

describe('The usage of each command', () => {
  it('has no empty parts', async function () {
    this.timeout(120_000);
    const config = await Config.load(await discovery([]));
    assert.ok(config.commands.length > 20);
    for (const command of config.commands.filter(({ hidden }) => !hidden)) {
      const help = new CommandHelp(command, config, { maxWidth: 1000, stripAnsi: true }).generate();
      const usage = /USAGE\n([^]*?)(\n\n|$)/.exec(help)?.[1] ?? '';
      assert.match(usage, /^ +\$ coterie /);
      assert.doesNotMatch(usage, /\|\s*\||\[\s*\]|\(\s*\)/);
      // A command that takes any number of arguments names them.
      if (command.strict === false)
        assert.match(usage, /-- PROGRAM \[ARGUMENTS\]$|(FILES|NODES|PLUGINS|VALUES)\.\.\.|join \[TOKEN\] /);
    }
  });
});

describe('The manual', () => {
  it('names every command', async function () {
    this.timeout(120_000);
    const path = (name: string) => fileURLToPath(new URL(`../../../../${name}`, import.meta.url));
    const pages = ['docs/reference/commands.md', 'docs/reference/cli.md'];
    const manual = pages.map((page) => readFileSync(path(page), 'utf8')).join('');
    const { commandIDs } = await Config.load(await discovery([]));
    const commands = commandIDs.map((id) => id.replace(':', ' '));
    assert.ok(commands.length > 20);
    assert.deepEqual(
      commands.filter((command) => !new RegExp(`\\b${command}\\b`).test(manual)),
      [],
    );
  });
});

describe('The daemon that a command talks to', () => {
  let project: string;

  before(() => {
    project = mkdtempSync(join(tmpdir(), 'coterie-test-'));
    writeFileSync(join(project, 'package.json'), '{}');
    mkdirSync(join(project, 'runs'));
  });
  after(() => rmSync(project, { recursive: true }));

  it("is the one that the user names, else that of the development cluster, else the machine's", () => {
    assert.equal(runDirOf({ runDir: '/named' }, project), '/named');
    // Other tests may run a member on this machine now.
    const machines = runDirOf({}, project);
    if (!machines.startsWith(`${membersRunDir()}/`)) assert.equal(machines, defaultRunDir());
    const nodes = [1, 2].map((nodeId) => ({ nodeId, runDir: `/runs/${nodeId}` }));
    const runs = join(project, 'runs');
    const release = claim(project, {
      pid: process.pid,
      runs,
      configuration: join(runs, 'corosync.conf'),
      nodes,
    });
    assert.equal(runDirOf({}, project), '/runs/1');
    assert.equal(runDirOf({ node: 2 }, project), '/runs/2');
    assert.throws(() => runDirOf({ node: 3 }, project), usage);
    release();
    assert.throws(() => runDirOf({ node: 1 }, project), usage);
  });

  it('is the first running one of a development cluster', async () => {
    const runs = join(project, 'runs');
    const nodes = [1, 2, 3].map((nodeId) => ({ nodeId, runDir: join(runs, `${nodeId}`) }));
    const gone = spawn(process.execPath, ['-e', '']);
    await once(gone, 'exit');
    // The first was killed, the second is starting.
    for (const [i, pid] of [gone.pid, undefined, process.pid].entries()) {
      mkdirSync(nodes[i]!.runDir);
      if (pid !== undefined) writeFileSync(join(nodes[i]!.runDir, 'coteried.pid'), `${pid}\n`);
    }
    const release = claim(project, {
      pid: process.pid,
      runs,
      configuration: join(runs, 'corosync.conf'),
      nodes,
    });
    let reported: unknown;
    const chosen = runDirOf({}, project, (...skipped) => (reported = skipped));
    assert.deepEqual([chosen, reported], [nodes[2]!.runDir, [[1, 2], 3]]);
    assert.equal(runDirOf({ node: 1 }, project), nodes[0]!.runDir);
    release();
  });

  it('is not a killed node whose parent has yet to collect its exit status', async () => {
    const runs = join(project, 'runs');
    const nodes = [4, 5].map((nodeId) => ({ nodeId, runDir: join(runs, `${nodeId}`) }));
    // The shell becomes a `sleep`, which never waits for its child.
    const parent = spawn('sh', ['-c', 'sleep 600 & echo $!; exec sleep 600']);
    const pid = Number(String(await once(parent.stdout, 'data')));
    for (const [i, each] of [pid, process.pid].entries()) {
      mkdirSync(nodes[i]!.runDir);
      writeFileSync(join(nodes[i]!.runDir, 'coteried.pid'), `${each}\n`);
    }
    const release = claim(project, { pid: process.pid, runs, configuration: 'corosync.conf', nodes });
    const stat = (of: number): string => readFileSync(`/proc/${of}/stat`, 'utf8');
    try {
      await until(() => stat(parent.pid!).includes('(sleep)'), 'the end of the shell');
      assert.equal(runDirOf({}, project), nodes[0]!.runDir);
      process.kill(pid, 'SIGKILL');
      await until(() => stat(pid).includes(') Z '), 'a zombie');
      assert.equal(runDirOf({}, project), nodes[1]!.runDir);
    } finally {
      process.kill(pid, 'SIGKILL');
      parent.kill('SIGKILL');
      release();
    }
  });
});

describe('Text from elsewhere', () => {
  it('reaches the terminal without control characters', () => {
    assert.equal(printable('a\u001b[2Jb\u009bc\n'), 'a\\x1b[2Jb\\x9bc\\x0a');
    assert.equal(printable('Ünïcödé ✓'), 'Ünïcödé ✓');
  });
});

function usage(error: unknown): boolean {
  return error instanceof CoterieError && error.code === 'COTERIE_E_USAGE';
}
