import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { builtinModules } from 'node:module';
import { tmpdir } from 'node:os';
import { dirname, join, parse } from 'node:path';
import { coreSchemas } from '@coterie/config';
import { validateManifest } from '@coterie/sdk/manifest';
import { askFor, generate } from 'create-coterie';
import { faultOfName } from '../../dist/names.js';
import { decide, type Wishes } from '../../dist/project.js';
import { filesOf, TEMPLATES } from '../../dist/templates.js';

const ROOT = dirname(TEMPLATES);
const PLUGINS = [
  { kind: 'engine' },
  { kind: 'engine', lowLevel: true },
  { kind: 'service' },
  { kind: 'transport' },
] as const;
/** Reserved words of JavaScript and TypeScript, and names that every module or object has. */
const WORDS =
  `abstract any arguments as async await case class const constructor debugger declare default delete enum
  eval exports false function global-this implements in infer interface let module namespace new null object package private
  process prototype public require satisfies static super switch symbol this to-string true type undefined using void with
  yield a- a--b`.split(/\s+/);

type Template = Omit<Wishes, 'packageName'>;
const filesFor = (template: Template, packageName: string) =>
  filesOf(decide({ ...template, packageName }, '/'));
const packages = readdirSync(join(ROOT, 'packages')).map((name) => join(ROOT, 'packages', name));
const jsonOf = (folder: string) => JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8'));

function assertRefused(
  names: readonly string[],
  reason: RegExp,
  templates: readonly Template[] = PLUGINS,
): void {
  assert.ok(names.length > 0);
  for (const template of templates)
    for (const packageName of names)
      assert.throws(
        () => generate({ ...template, packageName, dryRun: true }, tmpdir()),
        { code: 'COTERIE_E_GENERATE_NAME', message: reason },
        packageName,
      );
}

function assertAccepted(names: readonly string[], templates: readonly Template[]): void {
  for (const template of templates)
    for (const packageName of names) assert.equal(faultOfName({ ...template, packageName }), undefined);
}

describe('The name of a generated project', function () {
  this.timeout(300_000);

  it('cannot be that of a module of Node.js, unless it has a scope or nothing imports it', () => {
    const modules = builtinModules.filter((name) => /^[a-z][a-z0-9]+$/.test(name));
    assertRefused(modules, /is the name of/);
    // These three are refused for a reason that a scope would not remove.
    assertRefused(
      modules.filter((name) => !['http', 'cluster', 'events'].includes(name)),
      /module of Node\.js.*@acme\//,
    );
    assertAccepted(['@acme/stream', '@acme/os'], PLUGINS);
    assertAccepted(modules, [{ kind: 'daemon' }]);
  });

  it('cannot be that of one of its dependencies', () => {
    for (const template of [...PLUGINS, { kind: 'daemon' } as const]) {
      const json = JSON.parse(filesFor(template, 'sample').find(({ path }) => path === 'package.json')!.text);
      const names = Object.keys({ ...json.dependencies, ...json.devDependencies });
      assertRefused([...names, 'coterie', 'create-coterie'], /a dependency|a package of Coterie/, [template]);
    }
  });

  it('cannot be that of a built-in plugin, engine, transport or section, even with a scope', () => {
    const builtIn = packages.flatMap((folder) => {
      const result = validateManifest(jsonOf(folder).coterie);
      if (!('manifest' in result)) return [];
      const { name, services, transports } = result.manifest;
      return [name, ...services.map((service) => service.name), ...transports];
    });
    const scoped = (names: Iterable<string>): string[] => Array.from(names, (name) => `@acme/${name}`);
    assertRefused([...builtIn, ...scoped(builtIn)], /built-in/);
    assertRefused(scoped([...coreSchemas.keys(), 'cluster']), /section/);
    assertAccepted(builtIn, [{ kind: 'daemon' }]);
  });

  it('cannot be that of a command if the project has commands', () => {
    const commands = packages
      .flatMap((folder) => [join(folder, 'src/commands'), join(folder, 'src/cli/commands')])
      .filter((folder) => existsSync(folder))
      .flatMap((folder) => readdirSync(folder).map((file) => `@acme/${parse(file).name}`));
    assertRefused([...commands, 'help'], /is the name of/, [{ kind: 'engine', lowLevel: true }]);
    assertAccepted(
      ['@acme/events', 'logs'],
      PLUGINS.filter((template) => !('lowLevel' in template)),
    );
  });

  it('cannot be that of a system unit if the project has a unit', () => {
    assertRefused(['corosync', '@acme/coterie'], /systemd unit/, [{ kind: 'daemon' }]);
  });

  it('is asked for again, with the reason', async () => {
    const answers = ['events', '@acme/events'];
    const questions: string[] = [];
    const ask = (question: string): Promise<string> => (
      questions.push(question),
      Promise.resolve(answers.shift()!)
    );
    assert.equal((await askFor({ kind: 'service' }, ask)).packageName, '@acme/events');
    assert.match(questions[1]!, /module of Node\.js/);
  });

  it('can be a reserved word, or any identifier of the templates', () => {
    const folder = mkdtempSync(join(tmpdir(), 'coterie-names-'));
    try {
      symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
      for (const [index, template] of PLUGINS.entries())
        for (const name of riskyNames(template))
          writeSources(join(folder, `${index}`, name), template, `@acme/${name}`);
      const { compilerOptions } = JSON.parse(readFileSync(join(TEMPLATES, 'engine/tsconfig.json'), 'utf8'));
      const options = {
        ...compilerOptions,
        rootDir: '.',
        composite: false,
        tsBuildInfoFile: undefined,
        noEmit: true,
        types: ['node', 'mocha'],
      };
      writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions: options }));
      writeFileSync(join(folder, 'package.json'), '{ "type": "module" }');
      const { status, stdout } = spawnSync(join(ROOT, 'node_modules/.bin/tsc'), {
        cwd: folder,
        encoding: 'utf8',
      });
      assert.deepEqual({ status, stdout }, { status: 0, stdout: '' });
    } finally {
      rmSync(folder, { recursive: true });
    }
  });
});

/** The short form of an engine declares the name itself. The other templates append a word to it. */
function riskyNames(template: Template): Set<string> {
  const code = filesFor(template, 'sample')
    .filter(({ path }) => path.endsWith('.ts'))
    .map(({ text }) => text.replaceAll(/\/\*[^]*?\*\/|\/\/.*|'.*?'/g, ''))
    .join('\n');
  const isShort = template.kind === 'engine' && !template.lowLevel;
  const identifiers = code.match(isShort ? /\w+/g : /\w+(?=(Engine|Client|Service|Transport)\b)/g)!;
  const names = identifiers.map((each) => each.replaceAll(/(?<=.)[A-Z]/g, '-$&').toLowerCase());
  return new Set(
    [...names, ...(isShort ? [...WORDS, 'c-'] : ['class'])].filter(
      (name) => faultOfName({ ...template, packageName: `@acme/${name}` }) === undefined,
    ),
  );
}

/** All projects are compiled as one program, so their tests import the sources by path. */
function writeSources(folder: string, template: Template, packageName: string): void {
  const files = filesFor(template, packageName).filter(({ path }) => path.endsWith('.ts'));
  const entry = files.some(({ path }) => path === 'src/index.ts') ? 'index' : 'engine';
  for (const { path, text } of files) {
    mkdirSync(dirname(join(folder, path)), { recursive: true });
    writeFileSync(join(folder, path), text.replaceAll(`from '${packageName}'`, `from '../src/${entry}.js'`));
  }
}
