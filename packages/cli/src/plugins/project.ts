import { resolve } from 'node:path';
import { projectAround } from '@coterie/core/project';

/**
 * The project whose plugins a command is about: that of its option `--project`, otherwise that of the daemon around the
 * current folder.
 */
export async function pluginProject(given?: string): Promise<string> {
  return given === undefined ? projectAround(process.cwd()) : resolve(given);
}
