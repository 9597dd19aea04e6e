/* The plugins with services and hooks that a program defines in its own modules. */
import type { Plugin } from '@coterie/sdk';
import type { EngineDefinition } from '@coterie/sdk/define';
import { describeToken } from '@coterie/sdk/host';

/** Whether a value is a plugin that provides services, perhaps beside engines of `defineEngine`. */
export function isServicePlugin(value: unknown): value is Plugin {
  return enginesOf(value) !== undefined && (value as Plugin).provides.length > 0;
}

/**
 * Returns the definitions of a plugin's engines. Returns undefined if the value is no plugin, or needs the manifest of
 * a package, as transports, front-ends and engines of the low-level SDK do.
 */
export function enginesOf(value: unknown): EngineDefinition[] | undefined {
  const plugin = value as Plugin | null | undefined;
  if (plugin?.$type !== '@coterie/plugin') return undefined;
  const { engines, frontEnds, transports } = plugin;
  const definitions = engines.flatMap((type) => (type as { definition?: EngineDefinition }).definition ?? []);
  const others = engines.length - definitions.length + frontEnds.length + Object.keys(transports).length;
  return others === 0 ? definitions : undefined;
}

/** Adds the engines of each plugin to the option `engines`, so that they run as if the program had listed them. */
export function withEnginesOfPlugins<T>(listed: readonly T[]): (T | EngineDefinition)[] {
  return listed.flatMap((each) => {
    const engines = enginesOf(each) ?? [];
    return engines.length === 0 || isServicePlugin(each) ? [each, ...engines] : engines;
  });
}

/** Identifies a plugin among the exports of its module, in any thread. */
export function describePlugin({ local, provides }: Plugin): string {
  if (local?.name !== undefined) return `the plugin ${local.name}`;
  return `the plugin that provides ${provides.map(({ token }) => describeToken(token).name).join(', ')}`;
}

/** Returns the name of each plugin. Without one of its own, it has the name of its first engine. If it has no engine either, the provider of `@acme/tax/Tax` is `tax-service`. */
export function namesOf(plugins: readonly Plugin[]): string[] {
  const counts = new Map<string, number>();
  return plugins.map((plugin) => {
    const { local, provides } = plugin;
    const name = local?.name ?? enginesOf(plugin)?.[0]?.name;
    if (name !== undefined) return name;
    const last = describeToken(provides[0]!.token).name.split('/').at(-1)!;
    const word = (/[a-z][a-z0-9]{0,25}/i.exec(last)?.[0] ?? 'local').toLowerCase();
    const count = (counts.get(word) ?? 0) + 1;
    counts.set(word, count);
    return count === 1 ? `${word}-service` : `${word}-service-${count}`;
  });
}
