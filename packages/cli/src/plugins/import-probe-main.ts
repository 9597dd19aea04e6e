/** Imports the plugins of the project in the first argument as a daemon does, and writes the result to descriptor 3. */
import { writeFileSync } from 'node:fs';
import { packageFiles, planPlugins, type HostSdk } from '@coterie/core';
import { loadForRehearsal } from '@coterie/core/internal';
import { installedPlugins } from './installed.js';
import type { Probed } from './start-check.js';

const [project, sdk] = process.argv.slice(2) as [string, string];
// A daemon survives the errors of work that a plugin's import has started.
process.on('uncaughtException', (error) => console.error(error));
const plan = planPlugins(project, JSON.parse(sdk) as HostSdk, packageFiles);
const loaded = await loadForRehearsal(plan.order.length > 0 ? plan : { order: [] });
const { problems } = await installedPlugins({
  ...plan,
  problems: [...plan.problems, ...loaded.problems, ...loaded.warnings],
});
const plugins = plan.found.map(({ packageName, manifest }) => ({ packageName, provides: manifest.provides }));
writeFileSync(3, JSON.stringify({ problems, plugins } satisfies Probed));
// A plugin may have left a timer or a socket, and process.exit can hang (nodejs/node#54918).
process.kill(process.pid, 'SIGKILL');
