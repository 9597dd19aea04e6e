import { execFileSync } from 'node:child_process';
import { once } from 'node:events';
import { fileURLToPath } from 'node:url';
import { setTimeout } from 'node:timers/promises';
import { LocksClient } from '@coterie/engine-locks/client';
import { launch } from '@coterie/test-support';
import { NODES, type LockService } from './service.js';

const root = fileURLToPath(new URL('../../..', import.meta.url));
const command = fileURLToPath(new URL('../../../packages/cli/bin/coterie.js', import.meta.url));
/** Milliseconds for the nodes to form a ring. */
const TIMEOUT_MS = 30_000;

/** Three daemons with the plugins of this repository. */
export async function startCoterie(): Promise<LockService> {
  const args = [command, 'dev', '--no-demo', '--nodes', `${NODES.length}`];
  const child = launch([process.execPath, ...args], { cwd: root });
  const gone = once(child, 'exit');
  const runDirs = new Map<number, string>();
  const deadline = performance.now() + TIMEOUT_MS;
  for (const node of NODES) runDirs.set(node, await runDirOf(node, deadline));
  return {
    name: 'Coterie',
    connect: async (node) => {
      const locks = await LocksClient.connect({ runDir: runDirs.get(node)!, wait: TIMEOUT_MS });
      return {
        lock: async (name) => {
          const lock = await locks.acquire(name);
          return () => lock.release();
        },
        close: () => locks.close(),
      };
    },
    close: async () => {
      child.kill('SIGTERM');
      await gone;
    },
  };
}

async function runDirOf(node: number, deadline: number): Promise<string> {
  for (;;) {
    try {
      const args = [command, 'exec', '--node', `${node}`, '--', 'printenv', 'COTERIE_RUN_DIR'];
      return execFileSync(process.execPath, args, { cwd: root, encoding: 'utf8', stdio: 'pipe' }).trim();
    } catch (error) {
      if (performance.now() > deadline) throw error;
      await setTimeout(200);
    }
  }
}
