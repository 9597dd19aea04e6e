import { join } from 'node:path';
import { ROOT } from '../index.js';

/** Lets all later child processes share Node.js's compile cache, which shortens the start of each daemon and member. */
export function shareCompileCache(): void {
  process.env['NODE_COMPILE_CACHE'] ??= join(ROOT, 'build/compile-cache');
}
