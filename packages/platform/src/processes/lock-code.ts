import { getSystemErrorName } from 'node:util';
import { loadAddon } from './addon.js';

/**
 * Reads the program and its loaded libraries into memory and locks them there. Otherwise the kernel drops their pages
 * when memory is short, and a membership change waits for the disk. ICU's 30 MB of locale data are locked only as far
 * as they are used.
 *
 * `mlockall` is no choice: it would cover V8's reservations, and V8 aborts when it cannot discard a page.
 * @throws Error if the system does not allow it, or the native part does not load
 */
export async function lockCode(): Promise<void> {
  const errno = await loadAddon().lockCode(`icudt${process.versions['icu']?.split('.')[0]}_dat`);
  if (errno !== 0) throw new Error(`mlock fails with ${getSystemErrorName(-errno)}`);
}
