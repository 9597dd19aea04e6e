import { spawn, type ChildProcess, type IOType } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import type { Socket } from 'node:net';
import { setPriority } from 'node:os';
import { fileURLToPath } from 'node:url';
import { serialize } from 'node:v8';
import { Worker } from 'node:worker_threads';
import { attempt } from '@coterie/contract';
import { LAUNCHER, type LoadedCode } from './launch.js';
import { inheritedByProcess } from './node-flags.js';

/** The nice value of a child process, so that the ring gets the CPU first. */
const NICE = 5;
const ORPHAN_CHECK_MS = 500;
/** Reads the launcher's argument from standard input. Libraries must not see what `--eval` adds to a process. */
const BOOTSTRAP = [
  "require('node:stream/consumers').buffer(process.stdin).then(require('node:v8').deserialize).then((launch) => {",
  "for (const name of ['module', 'exports', 'require', '__dirname', '__filename']) delete globalThis[name];",
  'process.execArgv.splice(-2);',
  `return (${LAUNCHER.replaceAll(/\s+/g, ' ')})(launch); });`,
].join(' ');

/**
 * Starts a process that imports an engine's code. It keeps no program running, and is the first that the kernel ends
 * for lack of memory. It leads a process group: so signals to the node's group miss it, and {@link killGroup} reaches
 * what it has started.
 * @param stdio the descriptors from 1 on
 * @throws Error if the system or the permission model refuses
 */
export function spawnChild(
  role: 'actions' | 'trials',
  { source, modules, mains }: LoadedCode,
  stdio: readonly IOType[],
  flags: readonly string[] = [],
): ChildProcess {
  const { execArgv, env } = inheritedByProcess(role);
  const main = mains[role];
  const args = [...execArgv, ...flags, '--eval', BOOTSTRAP, fileURLToPath(main)];
  const child = spawn(process.execPath, args, {
    stdio: ['pipe', ...stdio],
    env,
    detached: true,
  });
  const { pid } = child;
  child.unref();
  if (pid === undefined) return child;
  const copy = modules && {
    ...modules,
    logs: modules.logs.map((log) => Buffer.from(log, 0, log.byteLength)),
  };
  // In Bun it is no socket.
  (child.stdin as Partial<Socket>).unref?.();
  // The exit status says more than the pipe's error.
  child.stdin!.on('error', () => undefined).end(serialize({ main, source, modules: copy }));
  attempt(() => setPriority(pid, NICE));
  attempt(() => writeFileSync(`/proc/${pid}/oom_score_adj`, '1000'));
  return child;
}

/** Kills a process from {@link spawnChild}, and the programs that it has started. */
export function killGroup({ pid }: { readonly pid?: number | undefined }): void {
  if (pid !== undefined) attempt(() => process.kill(-pid, 'SIGKILL'));
}

/**
 * Kills this child's group when its node has ended. A thread checks that, because the author's code may be in an
 * endless loop.
 */
export function endWithParent(): void {
  const code = `setInterval(() => {
      if (process.ppid !== ${process.ppid}) process.kill(-process.pid, 'SIGKILL');
    }, ${ORPHAN_CHECK_MS});`;
  attempt(() => new Worker(code, { eval: true, execArgv: [], env: {} }).on('error', () => undefined).unref());
}
