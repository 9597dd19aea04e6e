import { existsSync, rmSync, writeFileSync } from 'node:fs';
import { basename, dirname, join, relative } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { makeFolderSync } from '@coterie/sdk/internal';
import { ALIAS, pinOwnPackages, sourcesOf, usesRegistry } from './install/own-packages.js';
import { PackageManager } from './install/package-manager.js';
import { PNPM_SETTINGS, pnpmSettings } from './install/pnpm-settings.js';
import { workspaceOf, type Workspace } from './install/workspace.js';
import { writeKey } from './key-file.js';
import { withLocalPackages, type LocalPackage } from './local-packages.js';
import { pack } from './pack.js';
import type { PackageJson } from './package-json.js';
import { KEY, decide, type Project, type Wishes } from './project.js';
import { shellWord } from './shell-word.js';
import { filesOf, type File } from './templates.js';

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
  const { directory, encrypt } = project;
  const workspace = workspaceOf(directory);
  const manager = new PackageManager(workspace.root);
  const root = relative(directory, workspace.root);
  const isShared = root !== '' && !usesRegistry(workspace);
  const vendored = withLocalPackages(filesOf(project), undefined, isShared ? root : '');
  const files = vendored.files.map((file) => (manager.name === 'pnpm' ? file : hoisted(file, root)));
  if (root === '' && !existsSync(join(directory, PNPM_SETTINGS))) {
    const json = JSON.parse(files.find(({ path }) => path === 'package.json')!.text) as PackageJson;
    files.push({ path: PNPM_SETTINGS, text: pnpmSettings(json) });
  }
  const tarballs = isShared ? missingIn(workspace, vendored.tarballs) : vendored.tarballs;
  const paths = [...files.map(({ path }) => path), ...tarballs.keys(), ...(encrypt ? [KEY] : [])].sort();
  const there = paths.filter((path) => existsSync(join(directory, path)));
  if (there.length > 0) {
    throw new CoterieError(
      'COTERIE_E_GENERATE_EXISTS',
      `${directory} already contains ${there.join(', ')}: nothing was written`,
    );
  }
  if (!choices.dryRun) {
    const created: string[] = [];
    const write = (path: string, content: string | Buffer): void => {
      makeFolderSync(dirname(join(directory, path)));
      // Files that have appeared in the meantime are not overwritten.
      writeFileSync(join(directory, path), '', { flag: 'wx' });
      created.push(join(directory, path));
      writeFileSync(join(directory, path), content);
    };
    try {
      for (const { path, text } of files) write(path, text);
      for (const [path, local] of tarballs) write(path, pack(local));
      if (encrypt) writeKey(join(directory, KEY));
    } catch (error) {
      // Half a project, as a full disk leaves it, would look complete and make a second attempt fail.
      for (const path of created) rmSync(path, { force: true });
      throw error;
    }
    if (isShared || manager.name !== 'npm') pinOwnPackages(workspaceOf(directory), manager);
  }
  return { project, files: paths, next: next(choices, project, manager.name, root) };
}

/** In a workspace, npm and yarn install programs in the root. */
function hoisted(file: File, root: string): File {
  if (root === '' || !file.path.endsWith('.service')) return file;
  return { ...file, text: file.text.replaceAll(' ./node_modules/', ` ${root}/node_modules/`) };
}

/** The projects of a workspace share their tarballs. @throws CoterieError COTERIE_E_PROJECT if it has other ones */
function missingIn(
  workspace: Workspace,
  tarballs: ReadonlyMap<string, LocalPackage>,
): ReadonlyMap<string, LocalPackage> {
  const sources = sourcesOf(workspace);
  for (const [path, { json }] of tarballs) {
    const other = sources.get(json.name);
    if (other === undefined || ALIAS.test(other) || basename(other) === basename(path)) continue;
    const message = `this workspace has another release of Coterie (${other}): run "coterie generate upgrade" in its project first`;
    throw new CoterieError('COTERIE_E_PROJECT', message);
  }
  return new Map([...tarballs].filter(([path]) => !existsSync(join(workspace.project, path))));
}

function next({ directory }: Wishes, { kind, name }: Project, manager: string, root: string): string[] {
  const last = kind === 'daemon' ? 'run dev' : 'test';
  // Yarn 1 finds the tarballs of a workspace only from its root.
  const install = manager === 'yarn' && root !== '' ? `yarn --cwd ${root} install` : `${manager} install`;
  return [`cd ${shellWord(directory ?? name)}`, install, `${manager} ${last}`];
}

/** Lists the files that were written, and the next commands for the user. */
export function describe({ project, files, next }: Generated, dryRun: boolean): string {
  const shown = new Set(
    files.map((path) =>
      path.endsWith('.tgz') ? `${dirname(path)}/ (the packages of Coterie: commit them too)` : path,
    ),
  );
  const list = [...shown].map((path) => `  ${path}`).join('\n');
  if (dryRun) return `${project.directory} would contain\n${list}`;
  return `${project.directory} contains\n${list}\n\nNext:\n${next.map((line) => `  ${line}`).join('\n')}`;
}
