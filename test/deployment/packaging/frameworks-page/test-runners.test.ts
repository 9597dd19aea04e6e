import assert from 'node:assert/strict';
import { describeWith, program, rotate } from '@coterie/test-support';
import { commandsOf, Project } from './project.js';
import { CLASSES, FAKE_TIMERS, HEADERS, PAGE_GLOBALS } from './runner-cases.js';

describeWith([program('setpriv')], "The manual's setups for test runners", function () {
  this.timeout(900_000);
  let project: Project;

  async function setUp(section: string, header: string): Promise<void> {
    project = new Project();
    project.write('package.json', { private: true });
    project.write('tsconfig.json', {
      compilerOptions: {
        module: 'nodenext',
        target: 'es2023',
        strict: true,
        skipLibCheck: true,
        isolatedModules: true,
      },
    });
    await project.addSharedFiles();
    await project.run(`${commandsOf(section, 'npm install').trim()} zod@4 typescript@5 @types/node@24`);
    project.copyListings(section);
    await project.run('npx tsc --noEmit');
    project.write('timers.test.ts', header + FAKE_TIMERS);
    // A worker of Jest loads Coterie once for all its files, each of which has its own classes.
    for (const name of ['classes-1', 'classes-2']) project.write(`${name}.test.ts`, header + CLASSES);
  }

  function inVitest(): void {
    const vitest = (args: string) => project.run(`${commandsOf('Vitest', 'npx').trim()} ${args}`);

    before(() => setUp('Vitest', HEADERS.vitest));
    after(() => project.remove());

    it("passes the page's test", async () => assert.match(await vitest('jobs'), /Tests +1 passed/));

    it('works under fake timers', async () => assert.match(await vitest('timers'), /Tests +4 passed/));

    it('works if a setup file has faked the timers before Coterie loads', async () => {
      project.write('fake.mjs', `import { vi } from 'vitest'; vi.useFakeTimers();`);
      project.write('fake.config.mjs', `export default { test: { setupFiles: ['./fake.mjs'] } };`);
      assert.match(await vitest('timers --config fake.config.mjs'), /Tests +4 passed/);
    });

    for (const [environment, version] of [
      ['jsdom', 29],
      ['happy-dom', 21],
    ])
      it(`passes bytes and signals in the environment ${environment}`, async () => {
        await project.run(`npm install --save-dev ${environment}@${version}`);
        project.write('page.test.ts', HEADERS.vitest + PAGE_GLOBALS);
        assert.match(await vitest(`page --environment ${environment}`), /Tests +5 passed/);
      });
  }

  function inJest(): void {
    const jest = (args: string, variables?: NodeJS.ProcessEnv) =>
      project.run(
        `${commandsOf('Jest', 'npx').trim()} ${args} --runInBand --cacheDirectory=../cache`,
        variables,
      );

    before(() => setUp('Jest', HEADERS.jest));
    after(() => project.remove());

    it("passes the page's test", async () => assert.match(await jest('jobs'), /Tests: +1 passed/));

    it('works under fake timers', async () => assert.match(await jest('timers'), /Tests: +4 passed/));

    it("passes instances of the test's classes, in each of two files", async () => {
      assert.match(await jest('classes'), /Tests: +8 passed/);
    });

    it('works with the flag for ES modules, if the timers are fake before Coterie loads', async () => {
      const variables = { NODE_OPTIONS: '--experimental-vm-modules' };
      const said = await jest(`timers --fakeTimers='{"enableGlobally": true}'`, variables);
      assert.match(said, /Tests: +4 passed/);
    });
  }

  const runners = Object.entries({ Vitest: inVitest, Jest: inJest });
  for (const [name, tests] of rotate('the test runner', runners)) describe(name, tests);
});
