/* Runs the commands of `coterie` in this process. */
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { ROOT } from '@coterie/test-support';
import { Config, type Command } from '@oclif/core';

let loading: Promise<Config> | undefined;

/**
 * Parses the words and runs the command.
 * @param module the path of the command's module below `packages`, without its extension
 * @param said receives the lines that the command prints
 * @param cli the folder in which the package of the command seems to be installed
 */
export async function runCommand(
  module: string,
  words: readonly string[],
  said: string[],
  cli?: string,
): Promise<unknown> {
  const config = await (loading ??= Config.load(import.meta.dirname));
  const { default: Type } = (await import(pathToFileURL(join(ROOT, 'packages', `${module}.js`)).href)) as {
    default: new (argv: string[], config: Config) => Command;
  };
  const installed = Object.assign(Object.create(config) as Config, { root: cli ?? config.root });
  const command = new Type([...words], installed);
  command.log = command.logToStderr = (line = '') => void said.push(line);
  return command.run();
}
