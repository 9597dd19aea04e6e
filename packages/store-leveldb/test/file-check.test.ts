import assert from 'node:assert/strict';
import { rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryFolder } from '@coterie/test-support';
import { FileCheck } from '../dist/file-check.js';

describe("The check of a store's files", () => {
  let folder: string;
  let tables: string[];
  let isCompacting: boolean;
  let check: FileCheck;

  beforeEach(() => {
    folder = temporaryFolder('coterie-file-check-');
    tables = Array.from({ length: 50 }, (_, at) => `0000${10 + at}.ldb`);
    for (const name of [...tables, 'CURRENT', 'MANIFEST-000002', '000099.log'])
      writeFileSync(join(folder, name), '');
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
});
