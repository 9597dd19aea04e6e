import { join } from 'node:path';
import {
  codeOf,
  findPackage,
  hostSdk,
  isSupervised,
  packageFiles,
  planPlugins,
  type ListedPackage,
  type PluginPackage,
  type PluginPlan,
  type PluginProblem,
} from '@coterie/core';
import { choicesOf } from '@coterie/core/project';
import { importPlugin, recordingImport } from '@coterie/platform/modules';
import type { MemberConfiguration } from './configuration.js';
import { definitionsOf } from './local-engines.js';
import { localPackagesOf } from './local-packages.js';
import { refused } from './refused.js';

/** The engines of every member, besides those that the program names. */
const ENGINES = [
  '@coterie/engine-checkpoints',
  '@coterie/engine-confdb',
  '@coterie/engine-cpg',
  '@coterie/engine-history',
  '@coterie/engine-locks',
  '@coterie/engine-quorum',
  '@coterie/metrics',
  '@coterie/store-leveldb',
  '@coterie/transport-knet',
];

export interface MemberPlan extends PluginPlan {
  /** The problems for the log. */
  readonly warnings: readonly PluginProblem[];
  /** Where the code of the supervised plugins is. */
  readonly code: readonly ReturnType<typeof codeOf>[];
  /** Gives the module of a plugin's entry. */
  readonly importModule: (entry: string) => Promise<unknown>;
}

/** Finds and checks the plugins of a member. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export async function planOf({
  engines,
  localEngines,
  from,
  choices,
}: MemberConfiguration): Promise<MemberPlan> {
  const sdk = hostSdk();
  const packages = [...new Set([...ENGINES, ...engines].map((name) => choices.replace[name] ?? name))].map(
    (packageName): ListedPackage => {
      const directory =
        findPackage(packageName, import.meta.dirname, packageFiles) ??
        findPackage(packageName, from, packageFiles);
      if (directory === undefined) throw refused(`the engine ${packageName} is not installed`);
      return { packageName, directory };
    },
  );
  // The manifest is not in package.json, because the engine is not for daemons.
  const listed = (packageName: string, manifest: object): ListedPackage => ({
    packageName,
    directory: join(import.meta.dirname, '..'),
    manifest: { ...manifest, entry: './dist/plugin.js', sdk: `^${sdk.version}` },
  });
  const own = listed('@coterie/member', {
    manifest: 1,
    kind: 'engine',
    name: 'member',
    service: { number: 85 },
  });
  const urls = localEngines.flatMap((engine) => ('url' in engine ? engine.url : []));
  const imported = await recordingImport(urls, () => definitionsOf(localEngines));
  // Local definitions are validated as if they were packages in this folder. `unmask` then restores their own entries
  // and schemas, and removes the version of this package from them.
  const definitions = localPackagesOf(imported, packages);
  const local = definitions.map(({ packageName, manifest }) => listed(packageName, manifest));
  const plan = planPlugins([own, ...packages, ...local], sdk, packageFiles, choices, from);
  const errors = plan.problems.filter(({ severity }) => severity === 'error');
  // A copy of the SDK only matters once an import fails.
  const warnings = plan.problems.filter(
    ({ severity, code }) => severity === 'warning' && !code.startsWith('COTERIE_W_SDK_'),
  );
  if (errors.length > 0) throw refused([...errors, ...warnings].map(({ message }) => message).join('\n'));
  const defined = new Map(definitions.map((each) => [each.packageName, each]));
  const unmask = (found: PluginPackage): PluginPackage => {
    const definition = defined.get(found.packageName);
    return definition === undefined
      ? found
      : {
          ...found,
          version: '',
          entry: found.packageName,
          schema: definition.schema,
          unusedDependencies: undefined,
        };
  };
  return {
    found: plan.found.map(unmask),
    order: plan.order.map(unmask),
    problems: plan.problems,
    warnings: [...warnings, ...unreplaced(from, plan)],
    choices,
    code: plan.order.filter(isSupervised).map((found) => {
      const definition = defined.get(found.packageName);
      return definition ? { manifest: found.manifest, file: definition.file } : codeOf(found, packageFiles);
    }),
    importModule: async (entry) => defined.get(entry) ?? (await importPlugin(entry, plan.order)),
  };
}

/** Warns of the plugins that run although the program's package.json replaces them. */
function unreplaced(project: string, { order }: PluginPlan): PluginProblem[] {
  const { replace } = choicesOf(project, packageFiles).choices;
  return order
    .filter(({ packageName }) => Object.hasOwn(replace, packageName))
    .map(({ packageName }) => ({
      code: 'COTERIE_W_PACKAGE_JSON',
      severity: 'warning',
      packageName,
      message: `${join(project, 'package.json')}: coterie.replace is only for daemons, so this member runs ${packageName}. Give "replace" to join.`,
    }));
}
