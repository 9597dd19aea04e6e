import { cpSync, mkdirSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { files } from '@coterie/test-support/sources';
import type { User } from '../user.js';

export const DEMONSTRATION = 'npx coterie dev --exit-after-demo';
export const COMMIT = [
  'git init -q',
  'git add -A',
  'git -c user.name=test -c user.email=test@localhost commit -qm All',
];
export const SHOWN = /the same order everywhere/;

/** Returns a repository of this user with the files of this checkout. */
export async function cloneFor(user: User): Promise<string> {
  const clone = user.folder('clone');
  for (const path of files(/./)) {
    mkdirSync(dirname(join(clone, path)), { recursive: true });
    cpSync(join(ROOT, path), join(clone, path), { verbatimSymlinks: true });
  }
  user.own(clone);
  await user.type(clone, ...COMMIT);
  return clone;
}
