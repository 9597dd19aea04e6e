import assert from 'node:assert/strict';
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inspect } from 'node:util';
import { editPackageJson, readPackageJson } from '../dist/package-json.js';

describe("A project's package.json", () => {
  let folder: string;
  const file = (): string => join(folder, 'package.json');
  const edit = (): void => editPackageJson(folder, (json) => (json.dependencies = {}));
  beforeEach(() => (folder = mkdtempSync(join(tmpdir(), 'coterie-package-'))));
  afterEach(() => rmSync(folder, { recursive: true }));

  it('may begin with a byte order mark, and keeps its line ends in an edit', () => {
    writeFileSync(file(), '\ufeff{\r\n\t"name": "z\u00e4hler"\r\n}');
    edit();
    assert.equal(
      readFileSync(file(), 'utf8'),
      '{\r\n\t"name": "z\u00e4hler",\r\n\t"dependencies": {}\r\n}\r\n',
    );
  });

  it('is read, but not edited, if a string is in Latin-1', () => {
    const bytes = Buffer.from('{"name":"shop","author":"J\u00fcrgen"}', 'latin1');
    writeFileSync(file(), bytes);
    assert.equal(readPackageJson(folder).name, 'shop');
    assert.throws(edit, /package.json is not text in UTF-8/);
    assert.deepEqual(readFileSync(file()), bytes);
  });

  it('is not quoted in the error if it is not JSON', () => {
    writeFileSync(file(), '{"token":hunter2}');
    assert.throws(
      edit,
      (error: Error) => /not valid JSON/.test(error.message) && !inspect(error).includes('hunter'),
    );
  });

  it('is not written if an edit changes nothing, and loses only empty overrides', () => {
    writeFileSync(file(), '{ "name": "a b" }');
    editPackageJson(folder, (json) => (json.overrides = json.resolutions = {}));
    assert.equal(readFileSync(file(), 'utf8'), '{ "name": "a b" }');
    editPackageJson(folder, (json) => (json.overrides = { b: '1' }));
    assert.equal(
      readFileSync(file(), 'utf8'),
      '{\n  "name": "a b",\n  "overrides": {\n    "b": "1"\n  }\n}\n',
    );
    writeFileSync(file(), '{\n   "name": "a"\n}');
    edit();
    assert.match(readFileSync(file(), 'utf8'), /^ {3}"dependencies"/m);
  });
});
