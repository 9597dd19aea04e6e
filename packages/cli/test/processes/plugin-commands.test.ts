import assert from 'node:assert/strict';
import { chownSync, existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { type Examined } from '@coterie/cli-kit';
import { describeWith, root } from '@coterie/test-support';
import { Coterie } from '../coterie.js';

const KIT = import.meta.resolve('@coterie/cli-kit');

function command(body: string): string {
  return `import { Command } from '${KIT}';
    export default class extends Command { static summary = 'Of a plugin'; async run() { await this.parse(); ${body} } }`;
}

/** The files of each plugin, by its name. */
const plugins: Record<string, Record<string, string>> = {
  broken: {
    'commands/crash.js': "throw new Error('no such luck');",
    'doctor.js': 'export const check = () => [{}];',
  },
  clashing: {
    'commands/lock.js': command("this.log('hijacked');"),
    'commands/fine.js': command('this.exit(7);'),
    'doctor.js': "export const check = () => { throw new Error('out of order'); };",
  },
  sound: {
    'commands/repeat.js': `import { Args, Command } from '${KIT}';
      export default class extends Command {
        static args = { times: Args.integer(), word: Args.string({ parse: async (word) => word.missing() }) };
        async run() { throw new Error('a defect after ' + (await this.parse()).args.times); }
      }`,
    'commands/greet/world.js': command("this.log('hello');"),
    'doctor.js': `import { writeFileSync } from 'node:fs';
      writeFileSync('checked', '');
      setInterval(() => {}, 1000);
      export const check = async () => [{ area: 'sound', findings: [] }];`,
  },
  unbuilt: {},
};

describe('The commands and doctor checks of plugins', function () {
  this.timeout(120_000);
  let project: string;

  before(() => {
    project = mkdtempSync(join(tmpdir(), 'coterie-commands-'));
    const dependencies = Object.fromEntries(Object.keys(plugins).map((name) => [name, '1.0.0']));
    write('package.json', JSON.stringify({ dependencies }));
    for (const [i, [name, files]] of Object.entries(plugins).entries()) {
      const parts = { entry: './plugin.js', commands: './commands', doctor: './doctor.js' };
      const coterie = {
        manifest: 1,
        kind: 'engine',
        name,
        sdk: '^0.1.0',
        service: { number: 2000 + i },
        ...parts,
      };
      const json = JSON.stringify({ name, version: '1.0.0', type: 'module', coterie });
      for (const [path, text] of Object.entries({ 'package.json': json, 'plugin.js': '', ...files }))
        write(join('node_modules', name, path), text);
    }
  });
  after(() => rmSync(project, { recursive: true }));

  function write(path: string, text: string): void {
    mkdirSync(dirname(join(project, path)), { recursive: true });
    writeFileSync(join(project, path), text);
  }

  async function run(...args: string[]): Promise<{ code: number | null; out: string; err: string }> {
    const coterie = new Coterie(args, project);
    return { code: await coterie.code(), out: coterie.out, err: coterie.err };
  }

  async function doctor(): Promise<Examined[]> {
    const { out } = await run('doctor', '--json', '--config', 'none', '--run-dir', project);
    return (JSON.parse(out) as { examined: Examined[] }).examined;
  }

  it('run beside broken ones, without a word about these', async () => {
    assert.deepEqual(await run('greet', 'world'), { code: 0, out: 'hello\n', err: '' });
    assert.deepEqual(await run('fine'), { code: 7, out: '', err: '' });
  });

  it('report a wrong argument as a usage error, and only a defect with its stack', async () => {
    const err = 'COTERIE_E_USAGE: Expected an integer but received: x\n';
    assert.deepEqual(await run('repeat', 'x'), { code: 1, out: '', err });
    assert.match((await run('repeat', '2')).err, /^Error: a defect after 2\n +at /);
    assert.match((await run('repeat', '2', 'word')).err, /^TypeError: .*\n +at /);
  });

  it('are suggested for a mistyped command', async () => {
    assert.match((await run('greet', 'wrld')).err, /did you mean "greet world"\?/);
    assert.match((await run('gret')).err, /did you mean "greet"\?/);
  });

  it('are in the help, which names the plugins that are broken or clash', async () => {
    const { code, out, err } = await run('--help');
    assert.equal(code, 0);
    for (const word of ['greet', 'fine', 'status', 'quorum'])
      assert.match(out, new RegExp(`^  ${word} `, 'm'));
    assert.match(err, /^COTERIE_E_PLUGIN_COMMAND: broken: its commands cannot be loaded: no such luck$/m);
    assert.match(
      err,
      /: clashing: its command "lock" is ignored: @coterie\/engine-locks has one of that name$/m,
    );
    assert.match(err, /: unbuilt: its commands cannot be read: ENOENT/);
  });

  it('do not replace a command that exists', async () => {
    const { code, out, err } = await run('lock', 'a', '--run-dir', project, '--', 'true');
    assert.deepEqual([code, out], [1, '']);
    assert.match(err, /^COTERIE_E_CLIENT_ABSENT: /);
  });

  it('say why they do not load', async () => {
    const err = 'COTERIE_E_PLUGIN_COMMAND: broken: its commands cannot be loaded: no such luck\n';
    assert.deepEqual(await run('crash'), { code: 1, out: '', err });
  });

  it('are all examined by doctor, which ends although a check leaves a timer', async () => {
    const examined = await doctor();
    const found = (name: string) =>
      examined
        .find(({ area }) => area === name)!
        .findings.map(({ what }) => what)
        .join('\n');
    assert.equal(found('sound'), '');
    assert.match(found('broken'), /must return a list of/);
    assert.match(found('clashing'), /out of order/);
    assert.match(found('unbuilt'), /Cannot find module/);
    assert.match(found('plugins'), /"lock" is ignored[^]*no such luck/);
  });

  describeWith([root], 'in the project of another user', () => {
    it('do not run', async () => {
      chownSync(join(project, 'package.json'), 65_534, 65_534);
      rmSync(join(project, 'checked'), { force: true });
      const { code, out, err } = await run('greet', 'world');
      assert.deepEqual([code, out], [1, '']);
      assert.match(err, /sound: its commands are ignored: .*package\.json belongs to another user/);
      assert.doesNotMatch(err, /no such luck/);
      assert.match(JSON.stringify(await doctor()), /belongs to another user; --project runs it anyway/);
      assert.ok(!existsSync(join(project, 'checked')));
    });
  });
});
