import { paint, printable } from '@coterie/cli-kit';
import type { CoterieError } from '@coterie/sdk';
import { Plugin, type Interfaces } from '@oclif/core';
import { commandSources, unusable, type CommandSource } from './plugins/commands.js';

/**
 * Loads the CLI and the plugins with commands for oclif. oclif imports every command that it finds, which takes longer
 * than most commands run. So it finds only those that the first argument can mean; all of them to list them or to
 * suggest one.
 * @param folder where to look for a project; undefined: only the CLI's defaults
 * @throws CoterieError COTERIE_E_PLUGIN_COMMAND if the command that is asked for does not load
 */
export async function discovery(
  [first = '']: readonly string[],
  folder?: string,
): Promise<Interfaces.Options> {
  const isVersion = first === '--version' || first === '-v';
  const { sources, problems } = commandSources(isVersion ? undefined : folder, first);
  const [cli, ...others] = sources as [CommandSource, ...CommandSource[]];
  const owner = isVersion ? cli : sources.find(({ words }) => words.includes(first));
  const wordsOf = (source: CommandSource) => source.words.filter((word) => !owner || word === first);
  const plugins = [await load(cli, wordsOf(cli), true)];
  if (owner === undefined) {
    const loaded = await Promise.all(others.map((source) => load(source, source.words).catch(warn)));
    plugins.push(...loaded.filter((plugin) => plugin !== undefined));
    problems.forEach(warn);
  } else if (owner !== cli) plugins.push(await load(owner, [first]));
  return { root: cli.root, plugins: new Map(plugins.map((plugin) => [plugin.name, plugin])) };
}

/** Imports the commands that begin with these words. @throws CoterieError COTERIE_E_PLUGIN_COMMAND */
export async function load(
  { name, root, pjson, target }: CommandSource,
  words: readonly string[],
  isRoot = false,
): Promise<Plugin> {
  const globPatterns = words.flatMap((word) => [`${word}.{js,mjs,cjs}`, `${word}/**/*.{js,mjs,cjs}`]);
  const topics = Object.entries(pjson.oclif?.topics ?? {}).filter(([topic]) => words.includes(topic));
  const oclif = {
    // Hooks of a plugin would run for the commands of others.
    ...(isRoot && { ...pjson.oclif, helpClass: './dist/help.js' }),
    topics: Object.fromEntries(topics),
    commands: { strategy: 'pattern' as const, target, globPatterns },
  };
  const options = { root, isRoot, pjson: { ...pjson, name, oclif }, ignoreManifest: true };
  const plugin = new Plugin({ ...options, errorOnManifestCreate: true });
  await plugin.load().catch((error: unknown) => {
    throw unusable(name, 'its commands cannot be loaded', error);
  });
  return plugin;
}

function warn({ code, message }: CoterieError): undefined {
  process.stderr.write(`${paint.warn(code)}: ${printable(message)}\n`);
}
