import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '../index.js';

export const LIST = join(ROOT, 'test/released/releases.json');

export interface Release {
  readonly name: string;
  /** Absent if `npm version` made the release: then it is the commit that added its pins. */
  readonly commit?: string;
  readonly isPrevious?: boolean;
}

/** All releases, the oldest first. */
export const releases = JSON.parse(readFileSync(LIST, 'utf8')) as readonly Release[];

/**
 * The release from which today's code upgrades. It is not always the last one, because the commit of a release would
 * then be tested only against itself.
 */
export const previousRelease = releases.find(({ isPrevious }) => isPrevious)!;

/** The folder with what a release stored. Never change its files. */
export function pinsOf({ name }: Release): string {
  return join(ROOT, 'test/released/pins', name);
}

export function readPin<T>(release: Release, file: string): T {
  return JSON.parse(readFileSync(join(pinsOf(release), file), 'utf8')) as T;
}
