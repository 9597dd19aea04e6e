import { existsSync, readFileSync, readdirSync, readlinkSync, realpathSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { membersRunDir } from '@coterie/sdk/client';
import { attempt, processRuns } from '@coterie/sdk/internal';
import { projectAt } from './running-cluster.js';

/** A daemon or a member that runs on this machine. */
export interface LocalNode {
  readonly runDir: string;
  /** Equal for the nodes of one cluster. */
  readonly clusterId: string;
  /** Describes the cluster to a user. */
  readonly title: string;
  /** The projects of its working directory and of its main module. */
  readonly projects: readonly string[];
}

/** The file `origin.json`, which a member writes into its run folder. */
interface Origin {
  readonly cluster: string;
  readonly clusterId: string;
  readonly folders: readonly string[];
}

export function daemonIn(runDir: string): LocalNode {
  return { runDir, clusterId: runDir, title: 'a daemon', projects: projectsOf(cwdOf(runDir)) };
}

/** The newest first. */
export function runningMembers(): readonly LocalNode[] {
  const folder = membersRunDir();
  const members = attempt(() =>
    readdirSync(folder)
      .map((name) => join(folder, name))
      .filter((runDir) => isRunning(runDir) && listensIn(runDir))
      .sort((a, b) => startOf(b) - startOf(a))
      .map(memberIn),
  );
  return members ?? [];
}

/**
 * Returns whether the process of the node that uses this run folder is alive. The existence of the pid file does not
 * prove that, because a killed daemon leaves the file behind, and a starting daemon has not written it yet.
 */
export function isRunning(runDir: string): boolean {
  const pid = pidOf(runDir);
  return pid > 0 && processRuns(pid);
}

export function realProjectAt(folder: string): string {
  return projectAt(attempt(() => realpathSync(folder)) ?? folder);
}

/** If a member could not write its origin, its project has to stand for its cluster. */
function memberIn(runDir: string): LocalNode {
  const origin = attempt(() => JSON.parse(readFileSync(join(runDir, 'origin.json'), 'utf8')) as Origin);
  const projects = projectsOf(origin?.folders ?? cwdOf(runDir));
  const name = origin === undefined ? 'a member' : JSON.stringify(origin.cluster);
  const title = projects.length === 0 ? name : `${name} of ${projects[0]}`;
  return { runDir, clusterId: origin?.clusterId ?? projects.join(), title, projects };
}

function projectsOf(folders: readonly string[]): string[] {
  // Services run in the root folder, which is nobody's project.
  return folders.map(realProjectAt).filter((project) => project !== '/');
}

function cwdOf(runDir: string): string[] {
  return attempt(() => [readlinkSync(`/proc/${pidOf(runDir)}/cwd`)]) ?? [];
}

function startOf(runDir: string): number {
  return statSync(join(runDir, 'coteried.pid')).mtimeMs;
}

/**
 * A killed member leaves its pid, which may be that of a zombie, or of the next process of a container. So a socket in
 * its folder has to be open, in the network namespace of that process.
 */
function listensIn(runDir: string): boolean {
  if (!existsSync('/proc/self/net/unix')) return true;
  const sockets = attempt(() => readFileSync(`/proc/${pidOf(runDir)}/net/unix`, 'latin1'));
  return sockets?.includes(`/${basename(runDir)}/`) ?? false;
}

function pidOf(runDir: string): number {
  return Number(attempt(() => readFileSync(join(runDir, 'coteried.pid'), 'utf8')));
}
