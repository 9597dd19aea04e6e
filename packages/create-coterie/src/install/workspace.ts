import { existsSync } from 'node:fs';
import { dirname, join, normalize, relative } from 'node:path';
import { attempt } from '@coterie/sdk/internal';
import picomatch from 'picomatch';
import { globSync } from 'tinyglobby';
import { readPackageJson } from '../package-json.js';
import { ancestors, textOf } from './files.js';
import { yamlLibrary } from './yaml.js';

/** What a package manager installs together. A project that stands alone is its own root. */
export interface Workspace {
  /** The folder of the lock file. */
  readonly root: string;
  /** The folder that the command is about. */
  readonly project: string;
  /** The folders of all existing packages, with the root. The project comes first. */
  readonly packages: readonly string[];
}

/** @param project an absolute path, which need not exist yet */
export function workspaceOf(project: string): Workspace {
  const root = [...ancestors(project)].find((folder) => includes(folder, project)) ?? project;
  const members = globSync(
    patternsOf(root).map((pattern) => `${pattern}/package.json`),
    { cwd: root, ignore: ['**/node_modules/**'] },
  ).map((file) => dirname(join(root, file)));
  const packages = [...new Set([project, root, ...members.sort()])];
  return { root, project, packages: packages.filter((folder) => existsSync(join(folder, 'package.json'))) };
}

function includes(root: string, project: string): boolean {
  const path = relative(root, project);
  const matching = patternsOf(root).filter((pattern) =>
    picomatch(normalize(`${pattern.replace(/^!/, '')}/package.json`))(`${path}/package.json`),
  );
  return matching.length > 0 && !matching.some((pattern) => pattern.startsWith('!'));
}

function patternsOf(root: string): string[] {
  const lists: unknown[] = [
    yamlLibrary().parse(textOf(join(root, 'pnpm-workspace.yaml'))),
    attempt(() => readPackageJson(root).workspaces),
  ];
  const patterns = lists
    .map((list) => (Array.isArray(list) ? list : (Object(list) as { packages?: unknown }).packages))
    .find((list): list is unknown[] => Array.isArray(list) && list.length > 0);
  return patterns?.filter((pattern) => typeof pattern === 'string') ?? [];
}
