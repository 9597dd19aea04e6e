import { readFileSync, realpathSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import type { Place } from '@coterie/config';
import { value, type Database } from '@coterie/contract';
import type { HostSdk } from '../plugins/compatibility.js';
import { planPlugins, type PluginPlan } from '../plugins/plan.js';
import { OWN_VERSION } from '../sync/token-keys.js';
import { packageFiles } from './package-files.js';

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

/** Publishes this node's release to the others. All packages of a release have the same version. */
export function publishVersion(database: Pick<Database, 'set'>): void {
  database.set(OWN_VERSION, value.string(hostSdk().version));
}
