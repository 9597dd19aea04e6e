import { join } from 'node:path';
import { isChoice } from '@coterie/contract/internal';
import { addedProject, readPackageJson } from './installed.js';
import { objectOrEmpty } from './json.js';
import type { PackageFiles, PluginProblem } from './plugin-package.js';
import { errorOf } from './problems.js';

/** What only the owner of a daemon may decide. A project has it in the key `coterie` of its package.json. */
export interface PluginChoices {
  /** Maps a plugin that must not run to the package that replaces it, and inherits its reserved service numbers. */
  readonly replace: Readonly<Record<string, string>>;
  /** Maps the name of a token that several plugins provide to the chosen package. */
  readonly providers: Readonly<Record<string, string>>;
}

export const NO_CHOICES: PluginChoices = { replace: {}, providers: {} };

/** Reads the choices of a project, and those of the project that is added to it, which take precedence. */
export function choicesOf(
  project: string,
  files: PackageFiles,
): { choices: PluginChoices; problems: PluginProblem[] } {
  const choices = { replace: {}, providers: {} };
  const problems: PluginProblem[] = [];
  for (const folder of [project, addedProject(project, files)]) {
    if (folder === undefined) continue;
    const written = objectOrEmpty(readPackageJson(folder, files)?.coterie);
    for (const key of ['replace', 'providers'] as const) {
      if (isChoice(written[key])) choices[key] = { ...choices[key], ...written[key] };
      else if (written[key] !== undefined) {
        const message = `${join(folder, 'package.json')}: coterie.${key} must be an object whose values are names of packages.`;
        problems.push(errorOf('COTERIE_E_PLUGIN_CHOICE', message));
      }
    }
  }
  return { choices, problems };
}
