import { isUint8Array } from 'node:util/types';

/** A loop can print gigabytes before its time limit stops it. */
const MAX_HELD_CHARS = 8 * 2 ** 20;
/** Each held write also takes memory of its own, which counts as this many characters. */
const CHARS_OF_WRITE = 64;
/** The ring waits while the output of a stopped loop is written. */
const MAX_CHARS_AFTER_STOP = 16 * 1024;

type Write = Parameters<NodeJS.WriteStream['write']>;

/** The writes of the innermost call of {@link holdingOutput}. */
let current: unknown[] | undefined;

/** Returns a function that drops what has been held back since this call. */
export function markOutput(): () => void {
  const writes = current ?? [];
  const { length } = writes;
  return () => void (writes.length = length);
}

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
  let heldChars = 0;
  // A handler may keep the replacement, so it has to work afterwards too.
  const holder = (stream: NodeJS.WriteStream, write: typeof writeOut) =>
    ((...args: Write) => {
      const [chunk] = args;
      // The stream throws for any other argument, and the handler has to get that error.
      const isValid = typeof chunk === 'string' || isUint8Array(chunk);
      if (!held || !isValid) return write.apply(stream, args);
      if ((heldChars += chunk.length + CHARS_OF_WRITE) > MAX_HELD_CHARS) return true;
      // Without a copy, a short slice would keep the whole of a large string or buffer in memory.
      args[0] = typeof chunk === 'string' ? Buffer.from(chunk).toString() : Buffer.from(chunk);
      return held.push([stream, args]) > 0;
    }) as typeof write;
  stdout.write = holder(stdout, writeOut);
  stderr.write = holder(stderr, writeError);
  const outer = current;
  current = held;
  let finished = true;
  try {
    return (finished = run());
  } finally {
    const writes = held;
    held = undefined;
    current = outer;
    stdout.write = writeOut;
    stderr.write = writeError;
    let room = finished ? Infinity : MAX_CHARS_AFTER_STOP;
    for (const [stream, args] of writes) {
      if ((room -= args[0].length + 1) < 0) break;
      stream.write(...args);
    }
    const cause = finished ? 'has printed over 8 MiB' : 'was stopped by its time limit';
    if (room < 0 || heldChars > MAX_HELD_CHARS)
      stderr.write(`coterie: further output of a handler that ${cause} is dropped\n`);
  }
}
