import { existsSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { CoterieError } from '@coterie/sdk';
import { attempt, makeFolderSync, processRuns } from '@coterie/sdk/internal';

/** A running development cluster. Other commands read this description from the cluster's file `cluster.json`. */
export interface RunningCluster {
  /** The process id of `coterie dev`. */
  readonly pid: number;
  /** The folder that contains the run folders of the daemons. It exists while the cluster is running. */
  readonly runs: string;
  /** The path of the corosync.conf that all nodes share. */
  readonly configuration: string;
  readonly nodes: readonly { readonly nodeId: number; readonly runDir: string }[];
}

/** The folder in a project for the configuration, logs, state and `cluster.json` of its development cluster. */
export function workFolder(project: string): string {
  return join(project, '.coterie', 'dev');
}

/** The nearest folder at or above `from` that has a package.json; `from` itself if there is none. */
export function projectAt(from: string): string {
  for (let folder = from; ; folder = dirname(folder)) {
    if (existsSync(join(folder, 'package.json'))) return folder;
    if (folder === dirname(folder)) return from;
  }
}

/**
 * Returns the running development cluster of the project in the folder `from` or in one of its parent folders. Returns
 * undefined if there is none.
 */
export function runningCluster(from: string): RunningCluster | undefined {
  for (let folder = from; ; folder = dirname(folder)) {
    const cluster = read(join(workFolder(folder), 'cluster.json'));
    if (cluster && isRunning(cluster)) return cluster;
    if (folder === dirname(folder)) return undefined;
  }
}

/**
 * Claims the project for a cluster, and removes what a killed cluster has left behind.
 * @returns a function that ends the claim
 * @throws CoterieError COTERIE_E_DEV_RUNNING
 */
export function claim(project: string, cluster: RunningCluster): () => void {
  const path = join(workFolder(project), 'cluster.json');
  const left = read(path);
  if (left && isRunning(left)) {
    throw new CoterieError(
      'COTERIE_E_DEV_RUNNING',
      `a development cluster is already running for ${project} (process ${left.pid}): use it, or stop it first. If that process is something else, delete ${path}`,
    );
  }
  if (left) rmSync(left.runs, { recursive: true, force: true });
  rmSync(path, { force: true });
  makeFolderSync(dirname(path));
  try {
    writeFileSync(path, `${JSON.stringify(cluster, undefined, 2)}\n`, { flag: 'wx' });
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'EEXIST') throw cause;
    throw new CoterieError('COTERIE_E_DEV_RUNNING', `another "coterie dev" has just started for ${project}`, {
      cause,
    });
  }
  return () => rmSync(path, { force: true });
}

function isRunning({ pid, runs }: RunningCluster): boolean {
  return existsSync(runs) && processRuns(pid);
}

function read(path: string): RunningCluster | undefined {
  return attempt(() => JSON.parse(readFileSync(path, 'utf8')) as RunningCluster);
}
