import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { setTimeout } from 'node:timers/promises';
import { fileURLToPath } from 'node:url';
import type { OpenSocket } from './socket.js';

/** Milliseconds that the companion of a dead daemon may need to send and exit on a busy machine, and between two binds. */
const PATIENCE = 500;
const RETRY = 10;

let program: string | undefined;

/**
 * The path of the program that says goodbye for this process; it is next to the addon. Undefined if this process is to have no
 * companion: the kernel kills all processes of a container with the first one, and the permission model may forbid children.
 */
export function companionProgram(): string | undefined {
  if (process.pid === 1 || process.permission?.has('child') === false) return undefined;
  if (program !== undefined) return program;
  const build = createRequire(import.meta.url)('node-gyp-build') as { resolve(folder: string): string };
  const addon = build.resolve(fileURLToPath(new URL('../native', import.meta.url)));
  return (program = join(dirname(addon), 'coterie-goodbye'));
}

/** The companion of the last daemon holds the port until its goodbye has left, so the goodbye cannot evict the next daemon. */
export function afterCompanion(open: OpenSocket): OpenSocket {
  return async (options) => {
    const deadline = performance.now() + PATIENCE + (options.goodbyeDelay ?? 0);
    for (;;) {
      const last = performance.now() >= deadline;
      try {
        return await open(options);
      } catch (error) {
        if (last || (error as NodeJS.ErrnoException).code !== 'EADDRINUSE') throw error;
      }
      await setTimeout(RETRY);
    }
  };
}
