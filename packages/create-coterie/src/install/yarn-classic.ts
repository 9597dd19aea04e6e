import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { editPackageJson, pathOf, readPackageJson, specOf } from '../package-json.js';
import type { Workspace } from './workspace.js';

const LISTS = ['dependencies', 'devDependencies', 'optionalDependencies'] as const;

/**
 * Yarn 1 finds the tarballs of a workspace only if it runs in the root. So it adds the packages there, and this moves
 * their entries to the project. An installation has to follow.
 */
export function addThroughRoot(
  { root, project }: Workspace,
  args: readonly string[],
  add: (args: readonly string[]) => void,
): void {
  const file = join(root, 'package.json');
  const original = readFileSync(file);
  const isAdded = (name: string): boolean => args.some((arg) => `${arg}@`.startsWith(`${name}@`));
  for (const folder of [root, project]) unlist(folder, isAdded);
  const before = readPackageJson(root).dependencies ?? {};
  add(args.map((arg) => arg.replace(/(?<=@)file:.*/, (spec) => rebased(spec, project, root))));
  editPackageJson(project, (json) => {
    for (const [name, spec] of Object.entries(readPackageJson(root).dependencies ?? {}))
      if (spec !== before[name]) (json.dependencies ??= {})[name] = rebased(spec, root, project);
  });
  writeFileSync(file, original);
}

export function unlist(folder: string, matches: (name: string) => boolean): void {
  editPackageJson(folder, (json) => {
    for (const list of LISTS)
      for (const name of Object.keys(json[list] ?? {})) if (matches(name)) delete json[list]![name];
  });
}

function rebased(spec: string, from: string, to: string): string {
  return spec.startsWith('file:') ? specOf(pathOf(spec, from)!, to) : spec;
}
