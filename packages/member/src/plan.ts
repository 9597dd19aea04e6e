import { join } from 'node:path';
import {
  findPackage,
  hostSdk,
  packageFiles,
  planPlugins,
  type ListedPackage,
  type PluginPlan,
} from '@coterie/core';
import type { MemberConfiguration } from './configuration.js';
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

/** Finds and checks the plugins of a member. @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export function planOf({ engines, from }: MemberConfiguration): PluginPlan {
  const sdk = hostSdk();
  const packages = [...ENGINES, ...engines].map((packageName): ListedPackage => {
    const directory =
      findPackage(packageName, import.meta.dirname, packageFiles) ??
      findPackage(packageName, from, packageFiles);
    if (directory === undefined) throw refused(`the engine ${packageName} is not installed`);
    return { packageName, directory };
  });
  // The manifest is not in package.json, because the engine is not for daemons.
  const own: ListedPackage = {
    packageName: '@coterie/member',
    directory: join(import.meta.dirname, '..'),
    manifest: {
      manifest: 1,
      kind: 'engine',
      name: 'member',
      entry: './dist/plugin.js',
      sdk: `^${sdk.version}`,
      service: { number: 85 },
    },
  };
  const plan = planPlugins([own, ...packages], sdk, packageFiles);
  const errors = plan.problems.filter(({ severity }) => severity === 'error');
  if (errors.length > 0) throw refused(errors.map(({ message }) => message).join('\n'));
  return plan;
}
