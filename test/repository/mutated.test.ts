import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';

const { MUTATED, testsOf } = (await import(pathToFileURL(join(ROOT, 'scripts/test/mutated.mjs')).href)) as {
  MUTATED: Record<string, readonly string[]>;
  testsOf: (source: string) => string[];
};

describe('The list for mutation testing', () => {
  it('names only sources and tests that exist', () => {
    const paths = Object.keys(MUTATED).flatMap((source) => [source, ...testsOf(source)]);
    assert.deepEqual(
      paths.filter((path) => !existsSync(join(ROOT, path))),
      [],
    );
  });
});
