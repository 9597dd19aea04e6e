import type { PackageJson } from '../package-json.js';
import { yamlLibrary } from './yaml.js';

export const PNPM_SETTINGS = 'pnpm-workspace.yaml';
/** Every generated project has that file, so with this line it does not show that the user has chosen pnpm. */
export const GENERATED = '# In case you use pnpm. Other package managers ignore this file.';
/** pnpm 11 fails on an install script that is neither allowed nor denied. This package has prebuilt binaries. */
export const PREBUILT = 'classic-level';

/** The file for a project outside a workspace. pnpm 11 ignores `resolutions`, and pnpm 10.0 demands `packages`. */
export function pnpmSettings({ resolutions }: PackageJson): string {
  const settings = { packages: [], allowBuilds: { [PREBUILT]: false }, overrides: resolutions };
  return `${GENERATED}\n${yamlLibrary().stringify(settings)}`;
}
