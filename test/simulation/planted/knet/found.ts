import { readFileSync, writeFileSync } from 'node:fs';
import { ROOT_URL } from '@coterie/test-support';
import type { Found } from '../programs/search.js';

const file = new URL('test/simulation/planted/knet/found.json', ROOT_URL);

/** What found each bug, by its name. */
export type FoundBugs = Readonly<Record<string, Found>>;

export function readFound(): FoundBugs {
  return JSON.parse(readFileSync(file, 'utf8')) as FoundBugs;
}

export function writeFound(found: FoundBugs): void {
  writeFileSync(file, `${JSON.stringify(found, null, 2)}\n`);
}
