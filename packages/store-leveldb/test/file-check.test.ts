import assert from 'node:assert/strict';
import { appendFileSync, renameSync, rmSync, truncateSync, utimesSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { FileCheck } from '../dist/file-check.js';

describe("The check of a store's files", () => {
  let folder: string;
  let tables: string[];
  let isCompacting: boolean;
  let check: FileCheck;

  /** All files get the same time, so that a test can change one of their properties alone. */
  const dated = (name: string): void => utimesSync(join(folder, name), 1000, 1000);
  function create(name: string): void {
    writeFileSync(join(folder, name), 'data');
    dated(name);
  }

  beforeEach(() => {
    folder = temporaryFolder('coterie-file-check-');
    tables = Array.from({ length: 50 }, (_, at) => `0000${10 + at}.ldb`);
    for (const name of [...tables, 'CURRENT', 'MANIFEST-000002', '000099.log']) create(name);
    isCompacting = false;
    // LevelDB removes a table from its list, and then deletes the file, while the check still has the former list.
    check = new FileCheck(folder, () => {
      const listed = [...tables];
      if (isCompacting) rmSync(join(folder, tables.shift()!));
      return listed;
    });
  });
  afterEach(() => rmSync(folder, { recursive: true }));

  it('passes while compactions delete one table after another', () => {
    isCompacting = true;
    assert.ok(check.intact());
    assert.ok(check.beforeWrite());
  });

  for (const name of ['000059.ldb', 'CURRENT', 'MANIFEST-000002'])
    for (const during of [false, true])
      it(`fails if something else deletes ${name}${during ? ' during those compactions' : ''}`, () => {
        isCompacting = during;
        rmSync(join(folder, name));
        assert.ok(!check.intact());
      });

  for (const name of ['000059.ldb', 'MANIFEST-000002']) {
    it(`fails if ${name} is replaced by a file of the same size and time`, () => {
      create('copy');
      assert.ok(check.intact());
      renameSync(join(folder, 'copy'), join(folder, name));
      assert.ok(!check.intact());
    });

    it(`fails if ${name} loses a byte`, () => {
      truncateSync(join(folder, name), 3);
      dated(name);
      assert.ok(!check.intact());
    });
  }

  it('fails if a table is overwritten in place, but not if the manifest grows', () => {
    appendFileSync(join(folder, 'MANIFEST-000002'), 'more');
    assert.ok(check.intact());
    writeFileSync(join(folder, '000059.ldb'), 'junk');
    assert.ok(!check.intact());
  });
});
