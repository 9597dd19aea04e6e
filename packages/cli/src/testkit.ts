import { CoterieError } from '@coterie/sdk';

/**
 * Loads the simulated cluster and its checkers. Production nodes do not need them.
 * @throws CoterieError if they are not installed
 */
export async function testkit(): Promise<typeof import('@coterie/testkit')> {
  try {
    return await import('@coterie/testkit');
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ERR_MODULE_NOT_FOUND') throw cause;
    const message = 'this command needs the package @coterie/testkit: install it next to @coterie/cli';
    throw new CoterieError('COTERIE_E_USAGE', message, { cause });
  }
}
