import { guardOutput } from '@coterie/sdk/internal';

const closed = new AbortController();
const failed = new AbortController();

/** A signal that aborts when standard output cannot be written, as on a full disk. The user has been told by then. */
export const outputFailed: AbortSignal = failed.signal;

/**
 * A signal that aborts when the reader of standard output has closed the pipe, as in `coterie events | head -1`. The
 * closed pipe is detected only on the next write. The signal also aborts when the output is redirected to a file that
 * cannot be written.
 */
export const readerGone: AbortSignal = closed.signal;

guardOutput(() => {
  failed.abort();
  closed.abort();
});
process.stdout.on('error', ({ code }: NodeJS.ErrnoException) => {
  // oclif also listens, and throws any other error.
  if (code === 'EPIPE') closed.abort();
});
process.stderr.on('error', (error: NodeJS.ErrnoException) => {
  if (error.code !== 'EPIPE') throw error;
});

/**
 * Resolves when the reader has taken the whole output, or has gone. oclif's own `flush` waits even for a reader that
 * has gone.
 */
export function outputWritten(): Promise<void> {
  return new Promise((resolve) => process.stdout.write('', () => resolve()));
}
