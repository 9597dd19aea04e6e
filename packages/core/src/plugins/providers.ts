/* Chooses among the providers of a token, refuses those without effect, and explains a token without one. */
import { CoterieError } from '@coterie/contract';
import { describeToken, injectedParameters, type Provision } from '@coterie/contract/host';
import { classesOf } from './parameters.js';
import type { LoadedPlugin, PluginProblem } from './plugin-package.js';
import { problemOf } from './problems.js';

/**
 * Leaves one provider for each token that all plugins share: the chosen one. Several providers without a choice are
 * reported as a problem.
 * @param chosen packages by the names of tokens
 */
export function chooseProviders(
  plugins: readonly LoadedPlugin[],
  chosen: Readonly<Record<string, string>>,
): { plugins: readonly LoadedPlugin[]; problems: readonly PluginProblem[] } {
  const candidates = new Map<string, Set<string>>(Object.keys(chosen).map((name) => [name, new Set()]));
  for (const { plugin, packageName } of plugins)
    for (const name of plugin.provides.flatMap(sharedNameOf))
      candidates.set(name, (candidates.get(name) ?? new Set<string>()).add(packageName));

  const problems: PluginProblem[] = [];
  const winners = new Map<string, string>();
  for (const [name, packages] of candidates) {
    const all = [...packages];
    const choice = Object.hasOwn(chosen, name) ? chosen[name] : undefined;
    const winner = choice ?? all.at(-1)!;
    winners.set(name, winner);
    if (!packages.has(winner)) {
      const instead =
        all.length === 0 ? 'no plugin provides that' : `only ${all.join(' and ')} can provide that`;
      problems.push(
        problemOf(winner, 'COTERIE_E_PLUGIN_CHOICE', `"providers" chooses it for ${name}, but ${instead}`),
      );
    } else if (choice === undefined && all.length > 1) {
      const message = `it provides ${name}, as does ${all.slice(0, -1).join(' and ')}; choose one with "providers": ${JSON.stringify({ [name]: winner })}`;
      problems.push(problemOf(winner, 'COTERIE_E_PLUGIN_PROVIDERS', message));
    }
  }
  const withoutLosers = (loaded: LoadedPlugin): LoadedPlugin => {
    const { plugin, packageName } = loaded;
    const provides = plugin.provides.filter((each) =>
      sharedNameOf(each).every((name) => winners.get(name) === packageName),
    );
    return provides.length === plugin.provides.length
      ? loaded
      : { ...loaded, plugin: { ...plugin, provides } };
  };
  return { plugins: plugins.map(withoutLosers), problems };
}

/** The name of the provision's token, unless that is private or may have many providers. */
function sharedNameOf({ token, scope }: Provision): string[] {
  const { name, isExtensionPoint } = describeToken(token);
  return scope === 'daemon' && !isExtensionPoint ? [name] : [];
}

/**
 * Refuses a provider that `ports` would hide.
 * @param asker the plugin whose private providers they would hide too
 */
export function refuseHidden(
  plugins: readonly LoadedPlugin[],
  ports: ReadonlyMap<symbol, unknown>,
  asker?: LoadedPlugin,
): void {
  for (const loaded of plugins)
    for (const { token, scope } of loaded.plugin.provides)
      if (ports.has(token) && (scope === 'daemon' || loaded === asker))
        throw ignored(loaded, token, ', but the node supplies that itself');
}

export function refuseRepeated(loaded: LoadedPlugin): void {
  const single = loaded.plugin.provides.filter(({ token }) => !describeToken(token).isExtensionPoint);
  for (const { token, scope } of single)
    if (single.filter((each) => each.token === token && each.scope === scope).length > 1)
      throw ignored(loaded, token, ' twice');
}

function ignored({ manifest, packageName }: LoadedPlugin, token: symbol, why: string): CoterieError {
  const message = `plugin ${manifest.name} (${packageName}) provides ${describeToken(token).name}${why}.`;
  return new CoterieError('COTERIE_E_PLUGIN_UNUSED_PROVIDER', message);
}

/** Returns the end of the error message for a token that `asker` injects, but that no plugin provides. */
export function whyMissing(token: symbol, asker: LoadedPlugin, plugins: readonly LoadedPlugin[]): string {
  const owner = plugins.find(({ plugin }) => plugin.provides.some((each) => each.token === token));
  if (owner !== undefined) return `which ${owner.packageName} provides only for itself (scope: plugin)`;
  const { providedBy } = describeToken(token);
  const unused = (asker.unusedDependencies ?? []).filter(
    (name) => providedBy === undefined || name === providedBy,
  );
  const none = 'which no plugin of this node provides';
  if (unused.length > 0)
    return `${none}. Its dependency ${unused.join(', ')} is a plugin that does not run: install it beside ${asker.packageName}, or name its capability in "requires"`;
  if (providedBy !== undefined && !plugins.some(({ packageName }) => packageName === providedBy))
    return `${none}. Add the plugin ${providedBy}`;
  return `${none} for it. A plugin can: definePlugin({ provides: [provide(token, { useClass })] }). A member takes it in "engines" of join`;
}

/** The names of the tokens that a plugin provides for all, and of those that it injects from other plugins. */
export function tokensOf(
  { plugin }: LoadedPlugin,
  all: readonly LoadedPlugin[],
): { services: string[]; injects: string[] } {
  const sharedBy = ({ provides }: LoadedPlugin['plugin']): symbol[] =>
    provides.flatMap(({ token, scope }) => (scope === 'daemon' ? token : []));
  const ofOthers = new Set(all.flatMap((other) => (other.plugin === plugin ? [] : sharedBy(other.plugin))));
  const injected = classesOf(plugin).flatMap((type) =>
    injectedParameters(type).flatMap((each) => each?.token ?? []),
  );
  const names = (tokens: readonly symbol[]): string[] => [
    ...new Set(tokens.map((each) => describeToken(each).name)),
  ];
  return { services: names(sharedBy(plugin)), injects: names(injected.filter((each) => ofOthers.has(each))) };
}
