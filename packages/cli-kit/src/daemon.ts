import { existsSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { SOCKET_NAME, SYSTEM_RUN_DIR, defaultRunDir } from '@coterie/sdk/client';
import { CoterieError } from '@coterie/sdk';
import { SPECIAL_FILE } from '@coterie/sdk/internal';
import { printable } from '@coterie/sdk/portable';
import { daemonIn, isRunning, realProjectAt, runningMembers, type LocalNode } from './local-nodes.js';
import { runningCluster, type RunningCluster } from './running-cluster.js';
import { paint } from './paint.js';
import { machineService } from './service.js';

/**
 * Called when a command skips nodes of a development cluster because they are not running. It receives the ids of the
 * skipped nodes and the id of the node that the command uses instead.
 */
export type OnSkipped = (nodes: readonly number[], instead: number) => void;

export interface DaemonChoice {
  readonly runDir?: string | undefined;
  /** Node id in the development cluster. */
  readonly node?: number | undefined;
  /** Whether the command may change something, and so must not guess between clusters. */
  readonly writes?: boolean;
}

/**
 * Finds the run folder of the daemon that a command talks to. It is the first of: `runDir`; $COTERIE_RUN_DIR; that of
 * the first running node in the development cluster of the project at or above `from`; that of another node of that
 * project; that of this user's daemon; that of a program of this user that is a member; that of the system's daemon.
 * @throws CoterieError COTERIE_E_USAGE
 */
export function runDirOf(
  { runDir, node, writes = false }: DaemonChoice,
  from: string,
  skipped?: OnSkipped,
): string {
  if (runDir !== undefined) return runDir;
  if (node === undefined && process.env['COTERIE_RUN_DIR']) return daemonOrMember(from, writes);
  const cluster = runningCluster(from);
  if (node === undefined)
    return cluster === undefined ? daemonOrMember(from, writes) : firstRunning(cluster, skipped);
  const chosen = cluster?.nodes.find(({ nodeId }) => nodeId === node);
  if (chosen) return chosen.runDir;
  const members = runningMembers();
  const remedy =
    members.length > 0 ? `choose a member with ${named(members)}` : 'start one with "coterie dev"';
  throw new CoterieError(
    'COTERIE_E_USAGE',
    cluster
      ? `the development cluster has no node ${node}, only ${cluster.nodes.map(({ nodeId }) => nodeId).join(', ')}`
      : `--node chooses a node of a development cluster, but ${from} has none running: ${remedy}`,
  );
}

function daemonOrMember(from: string, writes: boolean): string {
  const daemon = defaultRunDir();
  const system =
    !process.env['COTERIE_RUN_DIR'] &&
    daemon !== SYSTEM_RUN_DIR &&
    existsSync(join(SYSTEM_RUN_DIR, SOCKET_NAME));
  // Neither the socket of a killed daemon nor one that another user has put into /tmp may hide the system's daemon.
  const usable = (runDir: string): boolean => !system || (isRunning(runDir) && isOwn(runDir));
  const hasDaemon = existsSync(join(daemon, SOCKET_NAME)) && usable(daemon);
  if (hasDaemon && process.env['COTERIE_RUN_DIR']) return daemon;
  const members = runningMembers().filter(({ runDir }) => usable(runDir));
  const fallback = hasDaemon ? daemon : system ? SYSTEM_RUN_DIR : (movedRunDir() ?? daemon);
  const daemons = isRunning(fallback) ? [daemonIn(fallback)] : [];
  const all = hasDaemon ? [...daemons, ...members] : [...members, ...daemons];
  const project = realProjectAt(from);
  const own = all.filter(({ projects }) => projects.includes(project));
  return choose(own.length > 0 ? own : all, writes) ?? fallback;
}

/** @throws CoterieError COTERIE_E_USAGE if the command writes, and the nodes belong to several clusters */
function choose(nodes: readonly LocalNode[], writes: boolean): string | undefined {
  const clusters = nodes.filter(
    (node, at) => nodes.findIndex(({ clusterId }) => clusterId === node.clusterId) === at,
  );
  const [first, ...others] = clusters;
  if (first === undefined || others.length === 0) return first?.runDir;
  if (writes)
    throw new CoterieError(
      'COTERIE_E_USAGE',
      `several clusters are running here, so this command has changed nothing. Choose one: ${named(clusters)}`,
    );
  const note = `Several clusters are running here; using ${printable(first.title)}. The others: ${named(others)}`;
  process.stderr.write(`${paint.quiet(note)}\n`);
  return first.runDir;
}

function named(nodes: readonly LocalNode[]): string {
  return printable(nodes.map(({ runDir, title }) => `--run-dir ${runDir} (${title})`).join(', '));
}

/** An administrator may have given the system's daemon another run folder in its unit. */
function movedRunDir(): string | undefined {
  const runDir = process.env['COTERIE_RUN_DIR'] ? undefined : machineService()?.runDir;
  return runDir === SYSTEM_RUN_DIR ? undefined : runDir;
}

function isOwn(runDir: string): boolean {
  const socket = statSync(join(runDir, SOCKET_NAME), { ...SPECIAL_FILE, throwIfNoEntry: false });
  return socket !== undefined && [0, process.getuid?.()].includes(Number(socket.uid));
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
