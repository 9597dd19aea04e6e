import assert from 'node:assert/strict';
import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { pathToFileURL } from 'node:url';
import { codeChange, loadedCode, type LoadedCode } from '../dist/definition/code-files.js';

const USED = {
  'engine.js': `import{a}from'./é.js';export * from "#rates";import 'dual/sub/x';import('old');import t from './typed.js';import 'node:fs'`,
  'package.json': JSON.stringify({ imports: { '#rates': { node: './rates.json' } } }),
  'é.js': `import './engine.js'; import 'linked';`,
  'typed.ts': '',
  'rates.json': '{}',
  'node_modules/dual/package.json': JSON.stringify({
    exports: { './sub/*': { types: './x.d.ts', import: './*.mjs' } },
  }),
  'node_modules/dual/x.mjs': '',
  'node_modules/old/package.json': JSON.stringify({ main: 'lib/main' }),
  'node_modules/old/lib/main.js': `require ( '../util' )`,
  'node_modules/old/util/index.js': '',
};
const UNUSED = {
  'server.js': '',
  'node_modules/dual/x.d.ts': '',
  'versions/1/package.json': '{}',
  'versions/1/index.js': '1',
  'versions/2/package.json': '{}',
  'versions/2/index.js': '2',
};

describe('the files of an engine', () => {
  let folder: string;
  let code: LoadedCode;
  const link = (version: number): void => {
    rmSync(join(folder, 'node_modules/linked'), { force: true });
    symlinkSync(join(folder, `versions/${version}`), join(folder, 'node_modules/linked'));
  };

  beforeEach(() => {
    folder = realpathSync(mkdtempSync(join(tmpdir(), 'coterie-code-')));
    for (const [name, text] of Object.entries({ ...USED, ...UNUSED })) {
      mkdirSync(dirname(join(folder, name)), { recursive: true });
      writeFileSync(join(folder, name), text);
    }
    link(1);
    code = loadedCode({ name: 'app', version: 1, modules: [pathToFileURL(join(folder, 'engine.js')).href] });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('are all that its module can import', () => {
    const linked = ['node_modules/linked/index.js', 'node_modules/linked/package.json'];
    assert.deepEqual(
      code.files.map(({ path }) => relative(folder, path)).sort(),
      [...Object.keys(USED), ...linked].sort(),
    );
  });

  it('count as changed while one is missing or differs, and not once it is back', () => {
    for (const name of Object.keys(USED)) {
      const path = join(folder, name);
      const text = readFileSync(path);
      rmSync(path);
      assert.equal(codeChange(code), `${path} has changed since this node started`);
      writeFileSync(path, `${text.toString()} `);
      assert.notEqual(codeChange(code), undefined);
      writeFileSync(path, text);
      assert.equal(codeChange(code), undefined);
    }
  });

  it('count as changed if a link leads to another version', () => {
    link(2);
    assert.match(codeChange(code)!, /linked\/index\.js/);
  });
});
