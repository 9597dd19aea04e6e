/** A stopped loop may have printed gigabytes, and the ring waits while they are written. */
const MAX_CHARS_AFTER_STOP = 16 * 1024;

type Write = Parameters<NodeJS.WriteStream['write']>;

/**
 * Holds back what `run` writes to standard output and standard error, and writes it afterwards. A termination in the
 * middle of a write would leave the stream waiting for the end of that write forever. `cork` would prevent that too, but
 * a corked stream cannot drop the output of an endless loop.
 *
 * @param run returns false if it was terminated. Only the beginning of its output is written then.
 */
export function holdingOutput(run: () => boolean): boolean {
  const { stdout, stderr } = process;
  // oxlint-disable-next-line typescript/unbound-method -- They are only saved and restored.
  const [writeOut, writeError] = [stdout.write, stderr.write];
  let held: [NodeJS.WriteStream, Write][] | undefined = [];
  // A handler may keep the replacement, so it has to work afterwards too.
  const holder = (stream: NodeJS.WriteStream, write: typeof writeOut) =>
    ((...args: Write) => {
      // The stream throws for any other argument, and the handler has to get that error.
      const isValid = typeof args[0] === 'string' || args[0] instanceof Uint8Array;
      return held && isValid ? held.push([stream, args]) > 0 : write.apply(stream, args);
    }) as typeof write;
  stdout.write = holder(stdout, writeOut);
  stderr.write = holder(stderr, writeError);
  let finished = true;
  try {
    return (finished = run());
  } finally {
    const writes = held;
    held = undefined;
    stdout.write = writeOut;
    stderr.write = writeError;
    let room = finished ? Infinity : MAX_CHARS_AFTER_STOP;
    for (const [stream, args] of writes) {
      if ((room -= args[0].length + 1) < 0) {
        stderr.write('coterie: further output of a handler that was stopped by its time limit is dropped\n');
        break;
      }
      stream.write(...args);
    }
  }
}
