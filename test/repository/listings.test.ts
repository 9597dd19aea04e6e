import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';
import { guide, type Listing, listings, listingsOf } from '@coterie/test-support/manual/manual';
import { ManualProject, projectFiles } from '@coterie/test-support/manual/manual-project';
import { text } from '@coterie/test-support/sources';
import { Config, Parser, settings, type Interfaces } from '@oclif/core';

/** What a section of corosync.conf needs around it. */
const TWO_NODES = `totem {\nversion: 2\ncluster_name: manual\ncrypto_cipher: none\ncrypto_hash: none\n}\nnodelist {
node {\nnodeid: 1\nring0_addr: 127.0.0.1\n}\nnode {\nnodeid: 2\nring0_addr: 127.0.0.2\n}\n}\n`;

function written(language: string): readonly Listing[] {
  const found = listings.filter((listing) => listing.language === language);
  assert.notEqual(found.length, 0, language);
  return found;
}

describe('The listings of the manual', function () {
  this.timeout(120_000);
  let project: ManualProject;
  let cli: Config;

  before(async () => {
    project = new ManualProject();
    settings.enableAutoTranspile = false;
    const module = (await import(pathToFileURL(join(ROOT, 'packages/cli/dist/discovery.js')).href)) as {
      discovery(args: readonly string[]): Promise<Interfaces.Options>;
    };
    cli = await Config.load(await module.discovery([]));
  });
  after(() => project.remove());

  /** Parses what follows `coterie`, without running it. @param whole false: a mention, which may omit the arguments */
  async function parse(line: string, whole = true): Promise<void> {
    const words = line.match(/(?:'[^']*'|\S)+/g) ?? [''];
    // The guide for operators adds this command, and its own test runs it.
    if (words[0] === 'reboots' && words[1] === 'request') return;
    const found = cli.findCommand(words.slice(0, 2).join(':')) ?? cli.findCommand(words[0]!);
    if (found === undefined)
      return assert.ok(!whole && words.length === 1 && cli.findTopic(words[0]!), `coterie ${line}`);
    const argv = words.slice(found.id.split(':').length);
    if (!whole && argv.length === 0) return;
    const { flags, baseFlags, args, strict } = await found.load();
    // oclif would wait for a missing argument on the standard input.
    const given = Object.entries(args).map(([name, arg]) => [name, { ...arg, ignoreStdin: true }]);
    const parsed = Parser.parse(argv, {
      flags: { ...baseFlags, ...flags },
      args: Object.fromEntries(given),
      strict,
    });
    await assert.doesNotReject(parsed, `coterie ${line}`);
  }

  it('are all checked by a test, or are diagrams', () => {
    const checked = new Set([
      ...projectFiles,
      ...written('sh'),
      ...written('conf'),
      ...written('mermaid').filter(({ code }) => /^(flowchart|sequenceDiagram)\b/.test(code)),
      // test/e2e/tutorial.test.ts and http.test.ts run these.
      ...listings.filter(
        ({ page, language }) => page === 'docs/start/tutorial.md' && /^[jt]s$/.test(language),
      ),
      // The tests in test/deployment/packaging/frameworks-page write each of these files into a project, and run it.
      ...listings.filter(({ page, file }) => page === 'docs/building/frameworks.md' && file !== undefined),
      written('python').find(({ page }) => page === 'docs/building/http.md'),
      // test/e2e/author/plugins-page.test.ts runs these.
      written('json').find(({ page }) => page === 'docs/building/plugins.md'),
      listings.find(({ file }) => file === 'test/service.test.ts'),
      // test/e2e/author/operators-page.test.ts runs these.
      ...written('ts').filter(({ page }) => page === 'docs/building/operators.md'),
    ]);
    assert.deepEqual(
      listings.filter((listing) => !checked.has(listing)),
      [],
    );
  });

  it('compile, before and after the upgrade', () => {
    const compilerOptions = { noEmit: true, allowJs: true, checkJs: true, rootDir: '.' };
    writeFileSync(
      project.path('all.json'),
      JSON.stringify({ extends: './tsconfig.json', compilerOptions, include: ['.'] }),
    );
    project.compile('--project', 'all.json');
    project.upgrade();
    project.compile();
  });

  it('have commands that the shell, npm and the CLI accept', async () => {
    const { scripts } = JSON.parse(text('package.json')) as { scripts: object };
    const ofSdk = listingsOf('docs/reference/sdk.md').filter(({ language }) => language === 'sh');
    for (const { code } of [...written('sh'), ...ofSdk]) {
      execFileSync('bash', ['-n'], { input: code });
      for (const [, script] of code.matchAll(/^npm run (\S+)/gm)) assert.ok(script! in scripts, script);
      for (const [, line] of code.matchAll(/^(?:npx |docker compose exec \S+ )?coterie ([^#\n]+)/gm))
        await parse(line!);
    }
  });

  it('stand in a text that names only commands and flags that exist', async () => {
    for (const page of guide)
      for (const [, line] of text(page).matchAll(/`(?:npx )?coterie\s([^`]+)`/g)) await parse(line!, false);
  });

  it('would be refused with a wrong command, flag or number of arguments', async () => {
    for (const line of ['stats', 'cluster', 'status --wach', 'backup', 'backup a b'])
      await assert.rejects(parse(line), line);
  });

  it('have settings in which a daemon finds no problem', () => {
    writeFileSync(
      project.path('corosync.conf'),
      TWO_NODES +
        written('conf')
          .map(({ code }) => code)
          .join(''),
    );
    assert.equal(
      project.coterie('config', 'check', 'corosync.conf', '--node', '1', '--project', ROOT),
      'corosync.conf: no problems\n',
    );
  });
});
