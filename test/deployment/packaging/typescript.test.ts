import assert from 'node:assert/strict';
import { execFileSync, spawnSync } from 'node:child_process';
import { mkdirSync, readdirSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { oneIn, oneOf, ROOT } from '@coterie/test-support';
import { ManualProject, projectFiles } from '@coterie/test-support/manual/manual-project';
import { lintPackage } from './package-lint.js';
import { releaseTarball } from '@coterie/test-support/projects/release-tarball';

const EXPORTS = `import { defineEngine, event, identity, join, remote, table, use } from 'coterie';
export const tables = { rows: table<{ id: string }>({ indexes: ['id'] }), any: table<number>() };
export const events = { changed: event<string>() };
export const auth = identity<{ id: string }>();
export const shop = defineEngine({
  name: 'shop', tables, events, settings: { most: 1 }, expose: { auth },
  internal: { forget: ({ rows }, id: string) => rows.delete(id) },
  actions: { mail: async ({ call }) => call('forget', 'a') },
  commands: { put: ({ rows }, id: string) => rows.set(id, { id }) },
  queries: { page: ({ rows }) => rows.page({ limit: 1 }) },
});
export const tally = defineEngine({
  name: 'tally', durable: false, state: () => ({ sum: 0 }), commands: { add: ({ state }) => ++state.sum }, queries: { sum: ({ state }) => state.sum },
});
export const member = await join({ cluster: 'a', members: ['a'], engines: [shop] });
export const clients = { local: use(shop), own: member.use(tally), far: remote<typeof shop>({ engine: 'shop', urls: [] }) };
`;

describe('A project with the tarball and the file of "tsc --init"', function () {
  this.timeout(600_000);
  let project: ManualProject;

  before(() => {
    project = new ManualProject();
    const host = project.path('node_modules/coterie');
    for (const path of ['node_modules/coterie', 'node_modules/@coterie', 'tsconfig.json'])
      rmSync(project.path(path), { recursive: true });
    mkdirSync(host);
    execFileSync('tar', ['xzf', releaseTarball(), '-C', host, '--strip-components=1']);
    project.compile('--init');
  });
  after(() => project.remove());

  /** Alone, because the imports of another file can make a type nameable. */
  function errorsOf(file: string, compilerOptions: object = {}): string {
    const config = project.path('alone.json');
    writeFileSync(config, JSON.stringify({ extends: './tsconfig.json', compilerOptions, files: [file] }));
    const { status, stdout, stderr } = spawnSync(
      join(ROOT, 'node_modules/.bin/tsc'),
      ['--noEmit', '-p', config],
      { cwd: project.folder, encoding: 'utf8' },
    );
    return status === 0 ? '' : `${file}:\n${stdout}${stderr}`;
  }

  it('exports engines, their parts and their clients', () => {
    writeFileSync(project.path('exports.ts'), EXPORTS);
    assert.equal(errorsOf('exports.ts') + errorsOf('src/seats.ts') + errorsOf('prices.ts'), '');
  });

  it('has all declarations that its entry points import', () => {
    const entries = [
      '',
      '/cli-kit',
      '/remote',
      '/objects',
      '/testkit',
      '/testkit/simulation',
      ...readdirSync(join(ROOT, 'src/sdk')).map((file) => `/sdk/${file.replace('.ts', '')}`),
    ];
    writeFileSync(project.path('entries.ts'), entries.map((entry) => `import 'coterie${entry}';`).join('\n'));
    assert.equal(errorsOf('entries.ts', { types: ['node'], skipLibCheck: false }), '');
  });

  oneOf('checks of types', (variant) => {
    variant('compiles listings of the manual alone', () => {
      const all = projectFiles.filter(
        ({ language, page }) => language === 'ts' && !page.endsWith('upgrading.md'),
      );
      assert.ok(all.length > 5);
      const listings = oneIn(3, all);
      const isOfPlugin = ({ code }: { code: string }): boolean => code.includes("from '@coterie/");
      const errors = listings
        .filter((each) => !isOfPlugin(each))
        .map(({ file }) => errorsOf(file!, { types: ['node'] }));
      // A generated project has these packages and this option.
      symlinkSync('coterie/dist/node_modules/@coterie', project.path('node_modules/@coterie'));
      for (const { file } of listings.filter(isOfPlugin))
        errors.push(errorsOf(file!, { types: ['node'], experimentalDecorators: true }));
      assert.equal(errors.join(''), '');
    });

    variant('passes publint and Are the Types Wrong', async () =>
      assert.deepEqual(await lintPackage(releaseTarball()), []),
    );
  });
});
