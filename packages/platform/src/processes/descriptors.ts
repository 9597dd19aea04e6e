import { getSystemErrorName } from 'node:util';
import type { Logger } from '@coterie/contract';
import { loadAddon } from './addon.js';

/**
 * From now on, a child of this process gets only the descriptors that its `stdio` names, whoever starts it. Node.js
 * opens all files with O_CLOEXEC, but LevelDB does not, and it opens them on threads of its own at any time.
 */
export function closeOnExec(log: Pick<Logger, 'warn'>): void {
  try {
    const errno = loadAddon().closeOnExec();
    if (errno !== 0) throw new Error(`pthread_atfork fails with ${getSystemErrorName(-errno)}`);
  } catch (error) {
    const loss = 'child processes inherit the open files of durable state';
    log.warn(`COTERIE_W_NATIVE_PART: ${loss}, because ${(error as Error).message}`);
  }
}
