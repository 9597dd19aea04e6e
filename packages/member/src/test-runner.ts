/* Vitest and Jest compile and resolve modules in loaders of their own, which no other thread has. */
import { CoterieError } from '@coterie/sdk';
import type { JoinOptions } from './options.js';

/** Whether a member that has failed in its own thread may work in that of a test, which has its definitions already. */
export function mayRunInTestThread(
  error: unknown,
  { thread, engines = [] }: Partial<JoinOptions>,
): error is CoterieError {
  const { VITEST, JEST_WORKER_ID } = process.env;
  return (
    Boolean(VITEST || JEST_WORKER_ID) &&
    thread === undefined &&
    error instanceof CoterieError &&
    error.code === 'COTERIE_E_MEMBER_OPTIONS' &&
    engines.some((engine) => typeof engine !== 'string' && !(engine instanceof URL))
  );
}

export function testThreadWarning({ message }: CoterieError): string {
  const [cause] = message.split('\n');
  return `COTERIE_W_MEMBER_THREAD: the member runs in the thread of the test, as with thread: 'program'. In its own thread, ${cause}`;
}
