const closed = new AbortController();

/**
 * A signal that aborts when the reader of standard output has closed the pipe, as in `coterie events | head -1`. The
 * closed pipe is detected only on the next write.
 */
export const readerGone: AbortSignal = closed.signal;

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
