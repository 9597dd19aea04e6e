import { existsSync, realpathSync } from 'node:fs';
import { join } from 'node:path';
import { machineService, runningCluster } from '@coterie/cli-kit/internal';
import { attempt } from '@coterie/sdk/internal';
import { text, type Keys } from '../status/keys.js';

/** Where `coterie cluster` writes the file, also on a machine without a unit. */
const FORMED = '/etc/coterie/corosync.conf';
const FILE_KEY = 'runtime.daemon.config_file';
const PROJECT_KEY = 'runtime.daemon.project';

/**
 * The corosync.conf of a project's daemon, and which of its nodes that is.
 * All nodes of a development cluster have the address of this machine, so `node` has to choose one.
 * @param daemon the keys of the daemon, if it runs
 */
export function configurationOf(
  project: string,
  node = 1,
  daemon?: Keys,
): { file: string; node?: string | undefined } {
  const own = join(project, 'corosync.conf');
  const cluster = runningCluster(project);
  if (existsSync(own) && (cluster || !runsProject(daemon, project))) return { file: realpathSync(own) };
  if (cluster) return { file: cluster.configuration, node: `${node}` };
  const file = daemon && text(daemon, FILE_KEY);
  if (file !== undefined) return { file, node: text(daemon!, 'runtime.daemon.node') };
  const usual = existsSync(FORMED) ? FORMED : '/etc/corosync/corosync.conf';
  return { file: machineService()?.configuration ?? usual };
}

/**
 * The files with which a project's daemon may start next. Only a running daemon can say which one it uses.
 * @param daemon the keys of this machine's daemon, if one runs
 */
export function startConfigurations(project: string, daemon: Keys | undefined): string[] {
  const file = daemon && text(daemon, FILE_KEY);
  if (file !== undefined && runsProject(daemon, project)) return [file];
  // `coterie cluster` starts the project that it belongs to, unless the system package has a unit for its file.
  const isOfOther =
    machineService()?.configuration === FORMED || (daemon?.has(PROJECT_KEY) && file === FORMED);
  return [...new Set([configurationOf(project).file, ...(isOfOther ? [] : [FORMED])])];
}

export function runsProject(daemon: Keys | undefined, project: string): boolean {
  const folder = daemon && text(daemon, PROJECT_KEY);
  return folder !== undefined && attempt(() => realpathSync(folder) === realpathSync(project)) === true;
}
