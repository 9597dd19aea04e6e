import assert from 'node:assert/strict';
import { Project } from './project.js';

const PLUGIN = `export const plugin = sdk.definePlugin({ provides: [sdk.provide(sdk.token('db/Url'), { useValue: 1 })] });`;
const THROWS = `new URL(process.env.DATABASE_URL_OF_THE_DAEMON);\n${PLUGIN}`;
const EXITS = `if (!process.env.DATABASE_URL_OF_THE_DAEMON) process.exit(1);\n${PLUGIN}`;

describe('config check without the variables of the daemon', function () {
  this.timeout(120_000);
  let project: Project;

  async function check(code: string, sections = ''): Promise<string> {
    project.plugin('db', code);
    const file = await project.configure(sections, ['db']);
    const { end, said } = await project.coterie('config', 'check', file, '--project', project.folder);
    return `${end} ${said}`;
  }

  before(() => void (project = new Project()));
  after(() => project.remove());

  it('passes although a plugin throws at its import', async () => assert.match(await check(THROWS), /^0 /));

  it('passes although a plugin exits at its import', async () => assert.match(await check(EXITS), /^0 /));

  it('warns of that plugin, and lets the others find their errors', async () => {
    const said = await check(THROWS, 'sam {\nprocess {\nname: web\ncommand: true\nafter: typo\n}\n}\n');
    assert.match(said, /^1 warning: .*db.*Invalid URL.*COTERIE_E_SAM_ORDER/s);
  });

  it('passes although a plugin parses a variable that is not set', async () =>
    assert.match(await check(`JSON.parse(process.env.OPTIONS_OF_THE_DAEMON);\n${PLUGIN}`), /^0 warning: /));

  for (const [what, code] of Object.entries({
    'has a syntax error': 'const const = 1;',
    'has a syntax error in CommonJS': `import './broken.cjs';`,
    'imports a name that is not exported': `import { absent } from '@coterie/sdk';`,
    'lacks a package': `import 'absent-package';`,
    'lacks a package that it requires': `import './requires.cjs';`,
    'defines an engine wrongly': `(await import('coterie')).defineEngine({ name: 'db', tables: {}, commands: { add: 1 } });`,
  }))
    it(`fails for a plugin that ${what}`, async () => {
      project.write('node_modules/db/broken.cjs', 'const const = 1;');
      project.write('node_modules/db/requires.cjs', `require('absent-package');`);
      assert.match(await check(`${code}\n${PLUGIN}`), /^1 .*error: .*COTERIE_E_PLUGIN_IMPORT/s);
    });

  it('fails for a module that exports no plugin', async () =>
    assert.match(await check(''), /^1 error: .*COTERIE_E_PLUGIN_EXPORT/));
});
