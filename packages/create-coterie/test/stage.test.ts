import assert from 'node:assert/strict';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { Stage } from '../dist/install/stage.js';
import { workspaceOf } from '../dist/install/workspace.js';
import { editPackageJson } from '../dist/package-json.js';

describe('A change of a project', () => {
  let folder: string;
  beforeEach(() => {
    folder = mkdtempSync(join(tmpdir(), 'coterie-stage-'));
    writeFileSync(join(folder, 'package.json'), '{\r\n\t"name": "a"\r\n}\r\n');
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  /** What becomes of a file that the package manager writes. */
  function relocated(path: string, text: string): string {
    const stage = new Stage(workspaceOf(folder), []);
    stage.fill();
    const file = join(stage.workspace.root, path);
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    stage.relocate();
    return readFileSync(file, 'utf8');
  }

  it('keeps CRLF, whoever edits package.json', () => {
    editPackageJson(folder, (json) => (json.dependencies = {}));
    assert.equal(
      readFileSync(join(folder, 'package.json'), 'utf8'),
      '{\r\n\t"name": "a",\r\n\t"dependencies": {}\r\n}\r\n',
    );
    assert.equal(relocated('package.json', '{\n}\n'), '{\r\n}\r\n');
  });

  it("keeps the paths in pnpm's deepest shims", () => {
    const shim = `exec node "$basedir/${'../'.repeat(8)}tools/cli.js"`;
    assert.equal(relocated('node_modules/.pnpm/id/node_modules/@acme/a/node_modules/.bin/cli', shim), shim);
  });
});
