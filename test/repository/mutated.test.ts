import assert from 'node:assert/strict';
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

const script = (name: string): Promise<unknown> =>
  import(pathToFileURL(join(ROOT, 'scripts/test', name)).href);
const { MUTATED, partsOf, testsOf } = (await script('mutated.mjs')) as {
  MUTATED: Record<string, readonly string[]>;
  partsOf: (source: string) => { file: string; names: string[] };
  testsOf: (source: string) => string[];
};
const { linesOfDeclarations } = (await script('declarations.mjs')) as {
  linesOfDeclarations: (file: string, code: string, names: readonly string[]) => [number, number][];
};

describe('The list for mutation testing', () => {
  it('names only sources and tests that exist', () => {
    const paths = Object.keys(MUTATED).flatMap((source) => [partsOf(source).file, ...testsOf(source)]);
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(ROOT, path))),
      [],
    );
  });

  it('names only declarations that exist', () => {
    for (const { file, names } of Object.keys(MUTATED).map(partsOf)) {
      if (names.length === 0) continue;
      const lines = linesOfDeclarations(file, readFileSync(join(ROOT, file), 'utf8'), names);
      assert.ok(lines.length >= names.length, file);
    }
  });
});

describe('The selection of declarations for mutation testing', () => {
  const code = [
    `const limit = '${'€'.repeat(40)}';`,
    'function check(value) {',
    '  return value < limit;',
    '}',
    'class Gate {',
    '  #open = false;',
    '  admit() {',
    '    return this.#open && check(1);',
    '  }',
    '}',
  ].join('\n');

  it('finds the lines of constants, functions, fields and methods, and ignores their uses', () => {
    assert.deepEqual(linesOfDeclarations('gate.js', code, ['limit', 'check', 'open', 'admit']), [
      [1, 1],
      [2, 4],
      [6, 6],
      [7, 9],
    ]);
    assert.deepEqual(linesOfDeclarations('gate.js', code, ['admit']), [[7, 9]]);
  });

  it('fails for a name that the file does not declare', () => {
    assert.throws(() => linesOfDeclarations('gate.js', code, ['check', 'refuse']), {
      message: 'gate.js does not declare refuse.',
    });
  });
});
