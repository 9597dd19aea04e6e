import { existsSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/internal';
import { writeKey } from './key-file.js';
import { withLocalPackages } from './local-packages.js';
import { pack } from './pack.js';
import { KEY, decide, type Project, type Wishes } from './project.js';
import { shellWord } from './shell-word.js';
import { filesOf } from './templates.js';

export interface Choices extends Wishes {
  /** Only list the files, and write nothing. */
  readonly dryRun?: boolean | undefined;
}

export interface Generated {
  readonly project: Project;
  /** The paths of the files in the folder of the project, sorted. */
  readonly files: readonly string[];
  /** The next commands for the user, in order. */
  readonly next: readonly string[];
}

/**
 * Writes a project.
 * @param from the folder for relative paths
 * @throws CoterieError COTERIE_E_GENERATE_NAME, or COTERIE_E_GENERATE_EXISTS with the files that would be overwritten.
 * Nothing has been written in either case
 */
export function generate(choices: Choices, from: string): Generated {
  const project = decide(choices, from);
  const { files, tarballs } = withLocalPackages(filesOf(project));
  const { directory, encrypt } = project;
  const paths = [...files.map(({ path }) => path), ...tarballs.keys(), ...(encrypt ? [KEY] : [])].sort();
  const there = paths.filter((path) => existsSync(join(directory, path)));
  if (there.length > 0) {
    throw new CoterieError(
      'COTERIE_E_GENERATE_EXISTS',
      `${directory} already contains ${there.join(', ')}: nothing was written`,
    );
  }
  if (!choices.dryRun) {
    const write = (path: string, content: string | Buffer): void => {
      makeFolderSync(dirname(join(directory, path)));
      // Files that have appeared in the meantime are not overwritten.
      writeFileSync(join(directory, path), content, { flag: 'wx' });
    };
    for (const { path, text } of files) write(path, text);
    for (const [path, local] of tarballs) write(path, pack(local));
    if (encrypt) writeKey(join(directory, KEY));
  }
  return { project, files: paths, next: next(choices, project) };
}

function next({ directory }: Wishes, { kind, name }: Project): string[] {
  const last = kind === 'daemon' ? 'npm run dev' : 'npm test';
  return [`cd ${shellWord(directory ?? name)}`, 'npm install', last];
}

/** Lists the files that were written, and the next commands for the user. */
export function describe({ project, files, next }: Generated, dryRun: boolean): string {
  const shown = new Set(
    files.map((path) =>
      path.startsWith('vendor/') ? 'vendor/ (the packages of Coterie: commit them too)' : path,
    ),
  );
  const list = [...shown].map((path) => `  ${path}`).join('\n');
  if (dryRun) return `${project.directory} would contain\n${list}`;
  return `${project.directory} contains\n${list}\n\nNext:\n${next.map((line) => `  ${line}`).join('\n')}`;
}
