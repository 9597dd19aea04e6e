import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { describePart } from './describe-part.js';

/** The pages with the manual's engine and its own tests. Unless their listings have changed, today's suite runs the same. */
const PAGES = ['docs/building/engines.md', 'docs/building/testing.md', 'docs/operating/upgrading.md'];

const listingsIn = (folder: string): string =>
  PAGES.flatMap((page) =>
    readFileSync(join(folder, page), 'utf8').match(/^```(ts|jsonc|diff)$[^]*?^```$/gm),
  ).join();

describePart(
  'the manual',
  ['test/e2e/manual.', 'test/simulation/manual.', 'test/repository/listings.'],
  (folder) => (listingsIn(folder) === listingsIn(ROOT) ? 'passes its own tests' : undefined),
);
