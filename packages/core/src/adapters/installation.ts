import { readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, resolve } from 'node:path';
import type { Place } from '@coterie/config';
import type { HostSdk } from '../plugins/compatibility.js';
import { addedProject, findProject } from '../plugins/discover.js';
import { planPlugins, type PluginPlan } from '../plugins/plan.js';
import { packageFiles } from './package-files.js';

export type { Place };

/**
 * The project of a program: the one around the path with which it was called, otherwise the one to which that path
 * leads.
 */
export function projectOf(program: string): string | undefined {
  const called = resolve(program);
  return (
    findProject(dirname(called), packageFiles) ??
    findProject(dirname(packageFiles.realpath(called) ?? called), packageFiles)
  );
}

/**
 * The project of the daemon that a command in `folder` is about: the nearest one at or above it, otherwise the one that has this
 * package. A project that is added to the latter has no daemon of its own.
 */
export function projectAround(folder: string): string {
  const near = findProject(resolve(folder), packageFiles);
  const own = findProject(import.meta.dirname, packageFiles) ?? folder;
  return near === undefined || near === addedProject(own, packageFiles) ? own : near;
}

/** Finds the installed plugins. None of their code runs. */
export function readPlugins({ project }: Pick<Place, 'project'>): PluginPlan {
  return planPlugins(project, hostSdk(), packageFiles);
}

/** The SDK that this daemon shares with its plugins. */
export function hostSdk(): HostSdk {
  const file = createRequire(import.meta.url).resolve('@coterie/sdk/package.json');
  const { version } = JSON.parse(readFileSync(file, 'utf8')) as { version: string };
  return { version, directory: realpathSync(dirname(file)) };
}
