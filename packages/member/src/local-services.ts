/* The plugins with services and hooks that a program defines in its own modules. */
import type { Plugin } from '@coterie/sdk';
import { describeToken } from '@coterie/sdk/host';

/** Engines, transports and front-ends of `definePlugin` need the manifest of a package. */
export function isServicePlugin(value: unknown): value is Plugin {
  const plugin = value as Plugin | null | undefined;
  if (plugin?.$type !== '@coterie/plugin') return false;
  const { provides, engines, frontEnds, transports } = plugin;
  return provides.length > 0 && engines.length + frontEnds.length + Object.keys(transports).length === 0;
}

/** Identifies a plugin among the exports of its module, in any thread. */
export function describePlugin({ local, provides }: Plugin): string {
  if (local?.name !== undefined) return `the plugin ${local.name}`;
  return `the plugin that provides ${provides.map(({ token }) => describeToken(token).name).join(', ')}`;
}

/** Returns the name of each plugin. Without one of its own, the provider of `@acme/tax/Tax` is `tax-service`. */
export function namesOf(plugins: readonly Plugin[]): string[] {
  const counts = new Map<string, number>();
  return plugins.map(({ local, provides }) => {
    if (local?.name !== undefined) return local.name;
    const last = describeToken(provides[0]!.token).name.split('/').at(-1)!;
    const word = (/[a-z][a-z0-9]{0,25}/i.exec(last)?.[0] ?? 'local').toLowerCase();
    const count = (counts.get(word) ?? 0) + 1;
    counts.set(word, count);
    return count === 1 ? `${word}-service` : `${word}-service-${count}`;
  });
}
