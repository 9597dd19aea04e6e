import { resolve } from 'node:path';
import { Flags } from '@coterie/cli-kit';
import type { PluginPlan } from '@coterie/core';
import { projectAround } from '@coterie/core/project';

export const projectFlag = Flags.custom({
  summary: 'Folder whose package.json lists the plugins',
  helpValue: 'FOLDER',
});

/**
 * The project whose plugins a command is about: that of its option `--project`, otherwise that of the daemon around the
 * current folder.
 */
export function pluginProject(given?: string): string {
  return given === undefined ? projectAround(process.cwd()) : resolve(given);
}

/** Reads the manifests of a project's plugins. None of their code runs. */
export async function planOf(project: string): Promise<PluginPlan> {
  // "--help" imports every command, and would be slow with the executive.
  const { readPlugins } = await import('@coterie/core');
  return readPlugins({ project });
}
