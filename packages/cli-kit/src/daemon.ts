import { existsSync, readFileSync, readdirSync, statSync } from 'node:fs';
import { basename, join } from 'node:path';
import { SOCKET_NAME, SYSTEM_RUN_DIR, defaultRunDir, membersRunDir } from '@coterie/sdk/client';
import { CoterieError } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';
import { runningCluster, type RunningCluster, isAlive } from './running-cluster.js';
import { paint } from './paint.js';
import { machineService } from './service.js';

/** Called if the first nodes of a development cluster do not run: with these nodes, and the node that answers instead. */
export type OnSkipped = (nodes: readonly number[], instead: number) => void;

export interface DaemonChoice {
  readonly runDir?: string | undefined;
  /** Node id in the development cluster. */
  readonly node?: number | undefined;
}

/**
 * Finds the run folder of the daemon that a command talks to. It is the first of: `runDir`; $COTERIE_RUN_DIR; that of the
 * first running node in the development cluster of the project at or above `from`; that of this user's daemon; that of a
 * program of this user that is a member; that of the system's daemon.
 * @throws CoterieError COTERIE_E_USAGE
 */
export function runDirOf({ runDir, node }: DaemonChoice, from: string, skipped?: OnSkipped): string {
  if (runDir !== undefined) return runDir;
  if (node === undefined && process.env['COTERIE_RUN_DIR']) return daemonOrMember();
  const cluster = runningCluster(from);
  if (node === undefined) return cluster === undefined ? daemonOrMember() : firstRunning(cluster, skipped);
  const chosen = cluster?.nodes.find(({ nodeId }) => nodeId === node);
  if (chosen) return chosen.runDir;
  throw new CoterieError(
    'COTERIE_E_USAGE',
    cluster
      ? `the development cluster has no node ${node}, only ${cluster.nodes.map(({ nodeId }) => nodeId).join(', ')}`
      : `--node chooses a node of a development cluster, but ${from} has none running: start one with "coterie dev"`,
  );
}

function daemonOrMember(): string {
  const daemon = defaultRunDir();
  const system =
    !process.env['COTERIE_RUN_DIR'] &&
    daemon !== SYSTEM_RUN_DIR &&
    existsSync(join(SYSTEM_RUN_DIR, SOCKET_NAME));
  // Neither the socket of a killed daemon nor one that another user has put into /tmp may hide the system's daemon.
  const usable = (runDir: string): boolean => !system || (isRunning(runDir) && isOwn(runDir));
  if (existsSync(join(daemon, SOCKET_NAME)) && usable(daemon)) return daemon;
  const [first, ...others] = runningMembers().filter(usable);
  if (others.length > 0) {
    const choices = others.map((runDir) => `--run-dir ${runDir}`).join(', ');
    process.stderr.write(
      `${paint.quiet(`Several members are running here; using the newest. The others: ${choices}`)}\n`,
    );
  }
  return first ?? (system ? SYSTEM_RUN_DIR : (movedRunDir() ?? daemon));
}

/** An administrator may have given the system's daemon another run folder in its unit. */
function movedRunDir(): string | undefined {
  const runDir = process.env['COTERIE_RUN_DIR'] ? undefined : machineService()?.runDir;
  return runDir === SYSTEM_RUN_DIR ? undefined : runDir;
}

function isOwn(runDir: string): boolean {
  const owner = statSync(join(runDir, SOCKET_NAME), { throwIfNoEntry: false })?.uid;
  return owner === 0 || owner === process.getuid?.();
}

function startOf(runDir: string): number {
  return statSync(join(runDir, 'coteried.pid')).mtimeMs;
}

/** The newest first. */
function runningMembers(): readonly string[] {
  const folder = membersRunDir();
  try {
    return readdirSync(folder)
      .map((name) => join(folder, name))
      .filter((runDir) => isRunning(runDir) && listensIn(runDir))
      .sort((a, b) => startOf(b) - startOf(a));
  } catch {
    return [];
  }
}

/** If no node runs, this is the first node's run folder: the attempt to connect there reports what is wrong. */
function firstRunning({ nodes }: RunningCluster, skipped: OnSkipped | undefined): string {
  const first = nodes.findIndex(({ runDir }) => isRunning(runDir));
  const chosen = nodes[Math.max(0, first)];
  if (chosen === undefined) return defaultRunDir();
  const stopped = nodes.slice(0, Math.max(0, first)).map(({ nodeId }) => nodeId);
  if (stopped.length > 0) skipped?.(stopped, chosen.nodeId);
  return chosen.runDir;
}

/**
 * A killed member leaves its pid, which may be that of a zombie, or of the next process of a container. So a socket in its folder
 * has to be open, in the network namespace of that process.
 */
function listensIn(runDir: string): boolean {
  if (!existsSync('/proc/self/net/unix')) return true;
  const sockets = attempt(() => readFileSync(`/proc/${pidOf(runDir)}/net/unix`, 'latin1'));
  return sockets?.includes(`/${basename(runDir)}/`) ?? false;
}

function pidOf(runDir: string): number {
  return Number(attempt(() => readFileSync(join(runDir, 'coteried.pid'), 'utf8')));
}

/** The pid file alone does not tell: a killed daemon leaves it behind, and a starting one has not written it yet. */
export function isRunning(runDir: string): boolean {
  const pid = pidOf(runDir);
  return pid > 0 && isAlive(pid);
}
