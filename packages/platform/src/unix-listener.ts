import { once } from 'node:events';
import { type BigIntStats, chmodSync, existsSync, lstatSync, mkdirSync, rmSync, statSync } from 'node:fs';
import { connect, createServer, type Server, Socket, type SocketConstructorOpts } from 'node:net';
import { dirname } from 'node:path';
import { CoterieError, type Logger, type Peer, type PeerCredentials } from '@coterie/contract';
import { SYSTEM_RUN_DIR, type StreamSocket } from '@coterie/contract/client';
import {
  attempt,
  type ByteStream,
  type ByteStreamEvents,
  type Inflow,
  makeFolderSync,
  SocketInflow,
  SPECIAL_FILE,
  streamInflow,
  type StreamListener,
} from '@coterie/contract/internal';

/** More than the router accepts with its reserve, so that it can tell the others why it refuses them. */
const MAX_SOCKETS = 1024 + 32 + 128;

/** The address of a Unix socket has room for this many bytes. The system would cut a longer path without an error. */
export const LONGEST_PATH = 107;

/** Without this information the permissions of the socket decide. */
const UNKNOWN_PEER = { pid: -1, uid: -1, gid: -1 };

/**
 * `checked`: the daemon finds out the user of each connection, so every user may open the socket. `unchecked`: only
 * the daemon's user and group may.
 */
const MODE = { checked: 0o666, unchecked: 0o660 };

/** Milliseconds between two looks whether the socket is still there. */
const CHECK_INTERVAL = 1000;

/** A Unix socket in the file system. If it is deleted, it comes back. */
export class UnixListener implements StreamListener {
  private server: Server | undefined;
  private timer: NodeJS.Timeout | undefined;
  /** Why the deleted socket is not back yet. */
  private failure: string | undefined;

  constructor(
    private readonly path: string,
    private readonly log?: Pick<Logger, 'warn' | 'error'>,
  ) {}

  async open(
    accepted: (stream: ByteStream) => ByteStreamEvents,
    credentials?: PeerCredentials,
  ): Promise<void> {
    try {
      if (Buffer.byteLength(this.path) > LONGEST_PATH)
        throw new Error(`the path is over ${LONGEST_PATH} bytes long`);
      const folder = dirname(this.path);
      const isNew = !existsSync(folder);
      makeFolderSync(folder);
      // Whatever the umask, the users of `readers` and `uidgid` must reach the system's daemon.
      if (isNew && folder === SYSTEM_RUN_DIR) chmodSync(folder, 0o755);
      await makeWay(this.path);
      const bind = async (): Promise<void> => {
        this.server = createServer({ pauseOnConnect: true }, (socket) => {
          const peer = credentials?.available ? peerOf(socket, credentials) : UNKNOWN_PEER;
          attach(inflowOf(socket), peer, accepted);
        });
        await listen(this.server, this.path);
        chmodSync(this.path, credentials?.available ? MODE.checked : MODE.unchecked);
      };
      await bind();
      const { mode } = statSync(folder);
      this.timer = setInterval(() => void this.restore(bind, mode), CHECK_INTERVAL).unref();
    } catch (cause) {
      await this.close();
      if (cause instanceof CoterieError) throw cause;
      const message = `cannot listen on ${this.path}: ${(cause as Error).message}`;
      throw new CoterieError('COTERIE_E_IPC_SOCKET', message, { cause });
    }
  }

  /** Does not wait for the connections that are still open. */
  async close(): Promise<void> {
    clearInterval(this.timer);
    this.server?.close();
    this.server = undefined;
  }

  defer(run: () => void): void {
    setImmediate(run);
  }

  private async restore(bind: () => Promise<void>, folderMode: number): Promise<void> {
    if (attempt(() => entryAt(this.path) === undefined) !== true) return;
    const deleted = `the socket ${this.path} was deleted`;
    try {
      const folder = dirname(this.path);
      if (!existsSync(folder)) {
        mkdirSync(folder, folderMode);
        chmodSync(folder, folderMode);
      }
      // The connections of the old server stay.
      this.server?.close();
      await bind();
      this.failure = undefined;
      this.log?.warn(`${deleted}, so programs could not connect: listening on a new one`);
    } catch (error) {
      const { message } = error as Error;
      if (message !== this.failure)
        this.log?.error(`${deleted}, and programs cannot connect: ${message} [COTERIE_E_IPC_SOCKET]`);
      this.failure = message;
    }
  }
}

function entryAt(path: string): BigIntStats | undefined {
  return lstatSync(path, { ...SPECIAL_FILE, throwIfNoEntry: false });
}

/** Removes the socket that a killed daemon has left. @throws CoterieError COTERIE_E_IPC_IN_USE */
async function makeWay(path: string): Promise<void> {
  const there = entryAt(path);
  if (there === undefined) return;
  if (!there.isSocket()) throw new Error('something else has that name');
  if (await answers(path))
    throw new CoterieError('COTERIE_E_IPC_IN_USE', `another daemon answers on ${path}`);
  rmSync(path, { force: true });
}

async function answers(path: string): Promise<boolean> {
  const probe = connect(path);
  try {
    await once(probe, 'connect');
    probe.destroy();
    return true;
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === 'ENOENT' || code === 'ECONNREFUSED') return false;
    throw error;
  }
}

async function listen(server: Server, path: string): Promise<void> {
  server.maxConnections = MAX_SOCKETS;
  await once(server.listen({ path, backlog: MAX_SOCKETS }), 'listening');
  server.on('error', () => undefined);
}

/** Node has this handle in every version, but does not document it. */
interface WithHandle {
  _handle?: { fd?: number } | null;
}

function peerOf(socket: Socket, credentials: PeerCredentials): Peer | undefined {
  const descriptor = (socket as WithHandle)._handle?.fd ?? -1;
  return descriptor >= 0 ? credentials.of(descriptor) : undefined;
}

/** A server has no option `onread`, so a second socket takes over the handle. The first keeps the server's count. */
function inflowOf(counted: Socket): Inflow {
  const { _handle: handle } = counted as WithHandle;
  (counted as WithHandle)._handle = null;
  return new SocketInflow((onread) => {
    const options = { handle, onread } as SocketConstructorOpts;
    return new Socket(options).on('close', () => counted.destroy());
  });
}

/** Serves a stream that is no socket. */
export function serve(
  stream: StreamSocket,
  peer: Peer | undefined,
  accepted: (stream: ByteStream) => ByteStreamEvents,
): void {
  attach(streamInflow(stream), peer, accepted);
}

/** @param peer undefined: the system does not tell which user it is, so the stream is refused */
function attach(
  inflow: Inflow,
  peer: Peer | undefined,
  accepted: (stream: ByteStream) => ByteStreamEvents,
): void {
  const { socket } = inflow;
  if (peer === undefined) return void socket.destroy();
  const events = accepted({
    peer,
    write: (bytes, written) => void socket.write(bytes, written),
    flow: (on) => inflow.flow(on),
    close: (now) => {
      if (now) socket.destroy();
      else socket.destroySoon();
    },
  });
  inflow.data = (chunk) => events.data(chunk);
  // The close event follows and is enough.
  socket.on('error', () => undefined);
  socket.on('close', () => events.closed());
}
