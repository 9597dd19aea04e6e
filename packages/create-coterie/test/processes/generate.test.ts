import assert from 'node:assert/strict';
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  realpathSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CoterieError } from '@coterie/sdk';
import { validateManifest } from '@coterie/sdk/manifest';
import { KINDS, askFor, generate, installCommand, type Asker } from 'create-coterie';
import { withLocalPackages } from '../../dist/local-packages.js';
import { decide, type Wishes } from '../../dist/project.js';
import { filesOf } from '../../dist/templates.js';

const PROGRAM = fileURLToPath(new URL('../../bin/create-coterie.js', import.meta.url));

describe('generate', () => {
  let folder: string;
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-generate-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  /** One file of a project, without the cost of packing its tarballs. */
  const textOf = (file: string, wishes: Wishes): string =>
    filesOf(decide(wishes, folder)).find(({ path }) => path === file)!.text;

  it('writes a project without placeholders of the template, and with a manifest that a daemon accepts', () => {
    for (const kind of KINDS) {
      const { project, files } = generate({ kind, packageName: `@acme/my-${kind}` }, folder);
      assert.equal(project.directory, join(folder, `my-${kind}`));
      assert.ok(files.includes('.gitignore'), 'npm would leave it out under that name');
      for (const path of files.filter((each) => !each.endsWith('.tgz'))) {
        const text = readFileSync(join(project.directory, path), 'utf8');
        assert.doesNotMatch(path + text, /__[A-Za-z]+__/, path);
      }
      if (kind === 'daemon') continue;
      const result = validateManifest(
        JSON.parse(readFileSync(join(project.directory, 'package.json'), 'utf8')).coterie,
      );
      assert.ok('manifest' in result, JSON.stringify(result));
      assert.equal(result.manifest.name, `my-${kind}`);
    }
  });

  it('gives a daemon the plugins that the manual shows', () => {
    const namesIn = (json: string) => Object.keys(JSON.parse(json).dependencies).sort();
    const page = readFileSync(new URL('../../../../docs/reference/daemon.md', import.meta.url), 'utf8');
    assert.deepEqual(
      namesIn(textOf('package.json', { kind: 'daemon', packageName: 'my-daemon' })),
      namesIn(/```json\n([^]*?)```/.exec(page)![1]!),
    );
  });

  it('makes the nodes of a daemon encrypt their packets, with a new key', () => {
    const write = (directory: string) => {
      const { project, files } = generate({ kind: 'daemon', packageName: 'my-daemon', directory }, folder);
      const conf = readFileSync(join(project.directory, 'corosync.conf'), 'utf8');
      assert.match(conf, /^ {2}transport: knet$/m);
      return { key: join(project.directory, 'authkey'), conf, listed: files.includes('authkey') };
    };
    const [one, other] = [write('one'), write('other')];
    assert.match(
      one.conf,
      new RegExp(`^  crypto_cipher: aes256\n  crypto_hash: sha256\n  keyfile: ${one.key}$`, 'm'),
    );
    assert.ok(one.listed);
    assert.notDeepEqual(readFileSync(one.key), readFileSync(other.key));
  });

  it('derives a service number for third parties from the name, always the same one', () => {
    const numbers = ['a1', 'b1', 'my-engine', '@acme/my-engine'].map(
      (packageName) => generate({ kind: 'engine', packageName, dryRun: true }, folder).project.service,
    );
    assert.equal(new Set(numbers).size, 4);
    assert.ok(numbers.every((number) => number >= 1024 && number <= 65535));
    const again = generate({ kind: 'engine', packageName: 'a1', dryRun: true }, folder);
    assert.equal(again.project.service, numbers[0]);
  });

  it('names the definition after the engine, unless that name cannot be declared', () => {
    const declared = ['rate-limiter', 'class', 'plugin', 'await'].map(
      (packageName) =>
        /const (\w+) = defineEngine/.exec(textOf('src/engine.ts', { kind: 'engine', packageName }))?.[1],
    );
    assert.deepEqual(declared, ['rateLimiter', 'classEngine', 'pluginEngine', 'awaitEngine']);
  });

  it('leaves the choice of the package manager to the lock file or the workspace', () => {
    const installer = (directory: string) => {
      const { root, command } = installCommand(join(folder, directory));
      return [root, command[0]];
    };
    const { directory } = generate({ kind: 'service', packageName: 'alone' }, folder).project;
    assert.deepEqual(installer('alone'), [directory, 'npm']);
    writeFileSync(join(directory, 'pnpm-lock.yaml'), '');
    assert.deepEqual(installer('alone'), [directory, 'pnpm']);
    writeFileSync(join(folder, 'pnpm-workspace.yaml'), 'packages: [apps/*]');
    assert.deepEqual(installer('apps/one'), [folder, 'pnpm']);
  });

  it('only lists the files on a dry run', () => {
    const { files } = generate({ kind: 'engine', packageName: 'my-engine', dryRun: true }, folder);
    assert.ok(files.includes('src/engine.ts'));
    assert.deepEqual(readdirSync(folder), []);
  });

  it('never overwrites a file, and then writes none at all', () => {
    const directory = join(folder, 'my-daemon');
    mkdirSync(directory);
    writeFileSync(join(directory, 'corosync.conf'), 'mine');
    assert.throws(
      () => generate({ kind: 'daemon', packageName: 'my-daemon' }, folder),
      (error) =>
        error instanceof CoterieError &&
        error.code === 'COTERIE_E_GENERATE_EXISTS' &&
        /corosync\.conf/.test(error.message),
    );
    assert.equal(readFileSync(join(directory, 'corosync.conf'), 'utf8'), 'mine');
    assert.deepEqual(readdirSync(directory), ['corosync.conf']);
  });

  it('writes a unit that systemd accepts, whatever the name of the folder is', () => {
    for (const directory of ['plain', 'with space', `100%n "odd" 'one' $HOME`]) {
      const unit = textOf('my-daemon.service', { kind: 'daemon', packageName: 'my-daemon', directory });
      const path = join(folder, directory, 'my-daemon.service');
      mkdirSync(dirname(path));
      writeFileSync(path, unit);
      const place = /^WorkingDirectory=(.*)$/m.exec(unit)?.[1];
      assert.equal(place?.replaceAll('%%', '%'), dirname(path));
      assert.doesNotMatch(place.replaceAll('%%', ''), /%/);
      // The path of the program must not contain quotes, and needs quotes around blanks, see systemd.service(5).
      assert.match(
        unit,
        /^ExecStart=\/usr\/bin\/env \.\/node_modules\/\.bin\/coteried -f -c corosync\.conf$/m,
      );
      const [, command = ''] = /^# systemctl enable --now (.*)$/m.exec(unit) ?? [];
      assert.equal(spawnSync('sh', ['-c', `printf %s ${command}`], { encoding: 'utf8' }).stdout, path);
      const { error, status, stderr } = spawnSync('systemd-analyze', ['verify', path], { encoding: 'utf8' });
      // Without systemd, the test relies on the rules above.
      if (error === undefined) assert.deepEqual([status, stderr], [0, '']);
    }
  });

  it('refuses invalid names and numbers', () => {
    const refused = (wishes: { packageName: string; service?: number }): void =>
      assert.throws(
        () => generate({ kind: 'engine', ...wishes }, folder),
        (error) => error instanceof CoterieError && error.code === 'COTERIE_E_GENERATE_NAME',
        JSON.stringify(wishes),
      );
    for (const packageName of ['', 'x', 'X1', '../up', 'a b', '@acme/', '1st', 'a'.repeat(41)])
      refused({ packageName });
    for (const service of [1023, 65_536, 1.5, NaN]) refused({ packageName: 'my-engine', service });
    assert.deepEqual(readdirSync(folder), []);
  });
});

describe('The dependencies of a new project', () => {
  let folder: string;
  beforeEach(() => (folder = join(mkdtempSync(join(tmpdir(), 'coterie-install-')), 'node_modules')));
  afterEach(() => rmSync(dirname(folder), { recursive: true }));

  const PROJECT = { dependencies: { '@coterie/core': '^0.1.0', other: '^1.0.0' } };

  function generated(): Record<string, string> {
    for (const [name, dependencies] of Object.entries({
      core: { '@coterie/totem': '0.1.0' },
      totem: {},
      cli: {},
    })) {
      mkdirSync(join(folder, '@coterie', name), { recursive: true });
      const json = JSON.stringify({ name: `@coterie/${name}`, version: '0.1.0', dependencies });
      writeFileSync(join(folder, '@coterie', name, 'package.json'), json);
    }
    const files = [{ path: 'package.json', text: JSON.stringify(PROJECT) }];
    const written = withLocalPackages(files, folder).files;
    return Object.fromEntries(written.map(({ path, text }) => [path, text]));
  }

  it('are tarballs of the packages beside the generator unless it was published, with what they need', () => {
    const files = generated();
    assert.match(files['.npmrc']!, /^install-links=true$/m);
    assert.match(files['.npmrc']!, /^@coterie:registry=:\/\/none$/m);
    assert.deepEqual(JSON.parse(files['package.json']!), {
      dependencies: { '@coterie/core': 'file:vendor/coterie-core-0.1.0.tgz', other: '^1.0.0' },
      devDependencies: { '@coterie/totem': 'file:vendor/coterie-totem-0.1.0.tgz' },
      resolutions: {
        '@coterie/core': 'file:vendor/coterie-core-0.1.0.tgz',
        '@coterie/totem': 'file:vendor/coterie-totem-0.1.0.tgz',
      },
    });
  });
});

describe('askFor', () => {
  const answering = (...answers: string[]): Asker & { asked: string[] } => {
    const asked: string[] = [];
    const ask: Asker = (question, suggestion) => {
      asked.push(question);
      return Promise.resolve(answers.shift() || suggestion);
    };
    return Object.assign(ask, { asked });
  };

  it('asks for missing choices until the answers are valid', async () => {
    const ask = answering('castle', 'transport', 'No Name', 'my-loop');
    const wishes = await askFor({}, ask);
    assert.deepEqual([wishes.kind, wishes.packageName], ['transport', 'my-loop']);
    assert.equal(ask.asked.length, 4);
    const engine = await askFor({ kind: 'engine' }, answering('', '80', '2000'));
    assert.deepEqual([engine.packageName, engine.service], ['my-engine', 2000]);
  });

  it('does not ask for choices that were made, or without a terminal', async () => {
    const none = answering();
    await askFor({ kind: 'engine', packageName: 'my-engine', service: 2000 }, none);
    await askFor({ kind: 'engine', packageName: 'my-engine', yes: true }, none);
    await askFor({ kind: 'engine', packageName: 'my-engine' }, none);
    assert.deepEqual(none.asked, []);
    await assert.rejects(askFor({ kind: 'engine', yes: true }, none), /the name of the engine/);
  });
});

describe('The program create-coterie', () => {
  let folder: string;
  before(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-create-'))));
  after(() => rmSync(folder, { recursive: true }));

  function create(...args: string[]): { status: number | null; stdout: string; stderr: string } {
    return spawnSync(process.execPath, [PROGRAM, ...args], { cwd: folder, encoding: 'utf8' });
  }

  it('writes a project and prints the next commands', () => {
    const dry = create('engine', 'my-engine', '--dry-run', '--service', '1027');
    assert.match(dry.stdout, /my-engine would contain\n(.*\n)* {2}src\/engine\.ts\n/);
    assert.deepEqual(readdirSync(folder), []);
    const { status, stdout } = create('engine', 'my-engine', '--yes', '--service', '1027');
    assert.equal(status, 0);
    const next = ['cd my-engine', 'npm install', 'npm test'];
    assert.ok(stdout.endsWith(`\nNext:\n${next.map((line) => `  ${line}\n`).join('')}`), stdout);
    assert.match(
      readFileSync(join(folder, 'my-engine/src/engine.ts'), 'utf8'),
      /myEngine = defineEngine[^]*service: 1027,/,
    );
  });

  it('writes the low-level form on request, and prints a cd command that works for every folder', () => {
    const directory = "it's here";
    const { stdout } = create(
      'engine',
      'board',
      '--low-level',
      '--service',
      '1028',
      '--directory',
      directory,
    );
    assert.match(readFileSync(join(folder, directory, 'src/messages.ts'), 'utf8'), /SERVICE = 1028;/);
    const [, cd = ''] = /^ {2}(cd .*)$/m.exec(stdout) ?? [];
    const there = spawnSync('sh', ['-c', `${cd} && pwd -P`], { cwd: folder, encoding: 'utf8' });
    assert.equal(there.stdout, `${realpathSync(join(folder, directory))}\n`, there.stderr);
  });

  it('ends without an error if its reader goes away', async () => {
    for (const args of [['--help'], ...KINDS.map((kind) => [kind, `unread-${kind}`, '--dry-run'])]) {
      const program = spawn(process.execPath, [PROGRAM, ...args], { cwd: folder });
      program.stdout.destroy();
      let complaint = '';
      program.stderr.on('data', (chunk: Buffer) => (complaint += chunk.toString()));
      assert.deepEqual([await once(program, 'close'), complaint], [[0, null], ''], args.join(' '));
    }
  });

  it('reports errors with their codes', () => {
    assert.match(create('engine', 'my-engine').stderr, /^COTERIE_E_GENERATE_EXISTS: /);
    assert.match(create('castle').stderr, /^COTERIE_E_USAGE: "castle" is not one of engine/);
    assert.match(create('engine', 'a1', 'b1').stderr, /^COTERIE_E_USAGE: unexpected argument "b1"/);
    assert.match(create('--fast').stderr, /^COTERIE_E_USAGE: /);
    const { status, stderr } = create('engine');
    assert.equal(status, 1);
    assert.match(stderr, /the name of the engine/);
    assert.match(create('--help').stdout, /^Usage: create-coterie/);
  });

  it('writes a project without encryption on request', () => {
    assert.equal(create('daemon', 'plain', '--yes', '--no-encrypt').status, 0);
    assert.match(readFileSync(join(folder, 'plain/corosync.conf'), 'utf8'), /^ {2}crypto_cipher: none$/m);
    assert.ok(!existsSync(join(folder, 'plain', 'authkey')));
  });
});
