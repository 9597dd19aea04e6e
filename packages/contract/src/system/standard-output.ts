import { writeFileSync } from 'node:fs';
import { Socket } from 'node:net';
import { getSystemErrorMap } from 'node:util';

/**
 * Makes a command report once that it cannot write to the file that its output is redirected to, as on a full disk,
 * and exit with a code other than 0. Later output is dropped, so that the file has no gap. The command itself
 * continues, because it may be in the middle of a change.
 *
 * This replaces the way in which Node.js writes to such a file, which ignores that only a part of a chunk was written.
 * A listener for errors would not suffice either, because oclif's listener throws.
 * @param failed called when the standard output has failed
 */
export function guardOutput(failed?: () => void): void {
  guard(process.stderr);
  guard(process.stdout, ({ errno = 0, message }) => {
    const reason = getSystemErrorMap().get(errno)?.[1] ?? message;
    process.stderr.write(
      `COTERIE_E_USAGE: cannot write the standard output, which is incomplete: ${reason}\n`,
    );
    failed?.();
  });
}

/** Returns the message for an error that says that there is no room for a file. It indicates no bug in a command. */
export function describeFullDisk(error: unknown): string | undefined {
  const { code = '', message } = Object(error) as NodeJS.ErrnoException;
  const isFull = ['ENOSPC', 'EDQUOT', 'EFBIG'].includes(code);
  return isFull ? `COTERIE_E_USAGE: cannot write a file: ${message}` : undefined;
}

function guard(
  stream: NodeJS.WritableStream & { readonly fd?: number },
  failed?: (error: NodeJS.ErrnoException) => void,
): void {
  const { fd } = stream;
  // Pipes and terminals are sockets, and the streams of a worker thread have no descriptor.
  if (stream instanceof Socket || fd === undefined) return;
  let hasFailed = false;
  const write = (chunk: Buffer, _encoding: string, done: () => void): void => {
    try {
      if (!hasFailed) writeFileSync(fd, chunk);
    } catch (error) {
      hasFailed = true;
      process.once('exit', (code) => (process.exitCode = code || 1));
      failed?.(error as NodeJS.ErrnoException);
    }
    done();
  };
  Object.assign(stream, { _write: write });
}
