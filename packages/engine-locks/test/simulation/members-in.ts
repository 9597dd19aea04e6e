import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as testkit from '@coterie/testkit';

/** The settings in which members differ from daemons. Release 0.1.8 ignores `token_linger`. */
const TOTEM = { token: 400, token_coefficient: 0, token_max: 6400, token_linger: 0, quarantine: 'yes' };

/** Returns a function that simulates a cluster of members with locks, using the code of any built checkout. */
export async function membersIn(
  checkout: string,
): Promise<(nodes: number, seed: number) => testkit.SimulatedCluster> {
  const entry = createRequire(join(checkout, 'package.json')).resolve('@coterie/testkit');
  const { cluster, pluginIn } = (await import(pathToFileURL(entry).href)) as typeof testkit;
  const plugins = [await pluginIn(pathToFileURL(join(checkout, 'packages/engine-locks/')))];
  return (nodes, seed) => cluster({ nodes, seed, plugins, config: { totem: TOTEM } });
}
