import assert from 'node:assert/strict';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';
import { files, text } from '@coterie/test-support/sources';

/** The exports of scripts/docs/pages.mjs, which writes the generated pages. */
interface PagesScript {
  pages(): Record<string, string>;
  allErrors(): Promise<Record<string, unknown>>;
}

describe('The repository', function () {
  this.timeout(60_000);

  it('explains every error code that the sources use', async () => {
    const { allErrors } = await pagesScript();
    assert.deepEqual(difference(codesInUse(), Object.keys(await allErrors())), []);
  });

  it('uses every error code of the tables', async () => {
    const { allErrors } = await pagesScript();
    assert.deepEqual(difference(Object.keys(await allErrors()), [...codesInUse()]), []);
  });

  it('has up-to-date generated pages', async () => {
    const { pages } = await pagesScript();
    const stale = Object.entries(pages()).filter(([path, page]) => text(path) !== page);
    assert.deepEqual(
      stale.map(([path]) => path),
      [],
      'npm run docs writes them',
    );
  });
});

function pagesScript(): Promise<PagesScript> {
  return import(pathToFileURL(join(ROOT, 'scripts/docs/pages.mjs')).href) as Promise<PagesScript>;
}

/** Finds the codes in the strings of the sources, without the tables of errors. */
function codesInUse(): string[] {
  const sources = files(/^packages\/[^/]+\/(src|bin)\/.*\.(ts|js)$/).filter(
    (path) => !/^packages\/[^/]+\/src\/errors\.ts$/.test(path),
  );
  return sources.flatMap((path) => text(path).match(/(?<=['"`])COTERIE_[EW]_[A-Z_]*[A-Z]\b(?!_)/g) ?? []);
}

function difference(these: readonly string[], those: readonly string[]): string[] {
  return [...new Set(these)].filter((one) => !those.includes(one)).sort();
}
