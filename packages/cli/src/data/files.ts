import { randomUUID } from 'node:crypto';
import { open, rm, stat, type FileHandle } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { getSystemErrorMap } from 'node:util';
import { usage } from '../engines/defined-engine.js';

export const STANDARD_STREAM = '-';

export interface Input extends AsyncDisposable {
  readonly name: string;
  readonly chunks: AsyncIterable<Buffer>;
  /** The share that has been read. Undefined for a pipe. */
  share(): number | undefined;
}

/** @throws CoterieError COTERIE_E_USAGE, also while it is read */
export async function openInput(path: string): Promise<Input> {
  const name = path === STANDARD_STREAM ? 'the standard input' : path;
  if (path === STANDARD_STREAM && process.stdin.isTTY) throw usage('name a file, or pipe one in');
  const file = path === STANDARD_STREAM ? undefined : await open(path).catch(failing('read', name));
  const size = (await file?.stat())?.size ?? 0;
  const stream = file?.createReadStream() ?? process.stdin;
  let bytes = 0;
  async function* read(): AsyncGenerator<Buffer, void> {
    try {
      for await (const chunk of stream as AsyncIterable<Buffer>) {
        bytes += chunk.length;
        yield chunk;
      }
    } catch (error) {
      failing('read', name)(error);
    }
  }
  return {
    name,
    chunks: read(),
    share: () => (size > 0 ? bytes / size : undefined),
    [Symbol.asyncDispose]: async () => void stream.destroy(),
  };
}

/** A file that can be read more than once. A pipe is copied to one without a name, which so cannot be left behind. */
export async function openSeekable(path: string): Promise<FileHandle> {
  const isFile = path !== STANDARD_STREAM && (await stat(path).catch(failing('read', path))).isFile();
  if (isFile) return open(path).catch(failing('read', path));
  await using input = await openInput(path);
  const place = join(tmpdir(), `coterie-${randomUUID()}`);
  const copy = await open(place, 'wx+', 0o600).catch(failing('write', place));
  try {
    await rm(place);
    for await (const chunk of input.chunks) await copy.appendFile(chunk).catch(failing('write', place));
    return copy;
  } catch (error) {
    await copy.close();
    throw error;
  }
}

/** Returns a handler for `catch` that turns a system error into one for the user. */
export function failing(what: 'read' | 'write', name: string): (error: unknown) => never {
  return (error) => {
    const { errno = 0, message } = error as NodeJS.ErrnoException;
    throw usage(`cannot ${what} ${name}: ${getSystemErrorMap().get(errno)?.[1] ?? message}`);
  };
}
