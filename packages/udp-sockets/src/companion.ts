import { openSync, statSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import { attempt } from '@coterie/sdk';
import type { OpenSocket } from './socket.js';

/**
 * How long the companion of a dead daemon may need to send and exit on a busy machine, and the delay between two
 * attempts to bind.
 */
const EXIT_TIMEOUT_MS = 500;
const RETRY_MS = 10;

/** `kept` names a descriptor of the file, which outlives an installation that removes or replaces it. */
let program: { readonly path: string; readonly kept: string } | undefined;

/**
 * Returns the path of the program that sends this process's LEAVE if it dies. It is next to the addon. Returns
 * undefined if there can be no companion: the kernel kills all processes of a container with the first one, and the
 * permission model may forbid child processes.
 */
export function companionProgram(): string | undefined {
  if (process.pid === 1 || process.permission?.has('child') === false) return undefined;
  const { path, kept } = (program ??= openProgram());
  // The path is preferred, because it gives the process its name.
  const [present, original] = [path, kept].map((file) => attempt(() => statSync(file).ino));
  return original === undefined || original === present ? path : kept;
}

function openProgram(): NonNullable<typeof program> {
  const build = createRequire(import.meta.url)('node-gyp-build') as { resolve(folder: string): string };
  const addon = build.resolve(fileURLToPath(new URL('../native', import.meta.url)));
  const path = join(dirname(addon), 'coterie-goodbye');
  return { path, kept: attempt(() => `/proc/self/fd/${openSync(path, 'r')}`) ?? path };
}

/**
 * The last daemon's companion holds the port until its LEAVE has been sent, so that the LEAVE cannot evict the next
 * daemon.
 */
export function afterCompanion(open: OpenSocket): OpenSocket {
  return async (options) => {
    const deadline = performance.now() + EXIT_TIMEOUT_MS + (options.goodbyeDelay ?? 0);
    for (;;) {
      const last = performance.now() >= deadline;
      try {
        return await open(options);
      } catch (error) {
        if (last || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      }
      await setTimeout(RETRY_MS);
    }
  };
}
