import { chmodSync, existsSync, lstatSync, rmSync } from 'node:fs';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { dirname } from 'node:path';
import { CoterieError, type Peer, type PeerCredentials } from '@coterie/sdk';
import { SYSTEM_RUN_DIR, type StreamSocket } from '@coterie/sdk/client';
import {
  type ByteStream,
  type ByteStreamEvents,
  makeFolderSync,
  type StreamListener,
} from '@coterie/sdk/internal';

/** More than the router accepts, so that it can tell the others why it refuses them. */
const MAX_SOCKETS = 1024 + 128;

/** The address of a Unix socket has room for so many bytes. The system would cut a longer path without an error. */
export const LONGEST_PATH = 107;

/** Without this information the permissions of the socket decide. */
const UNKNOWN_PEER = { pid: -1, uid: -1, gid: -1 };

/**
 * `checked`: the daemon finds out the user of each connection, so every user may open the socket. `unchecked`: only
 * the daemon's user and group may.
 */
const MODE = { checked: 0o666, unchecked: 0o660 };

/** A Unix socket in the file system. */
export class UnixListener implements StreamListener {
  private server: Server | undefined;

  constructor(private readonly path: string) {}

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
      this.server = await listen(this.path, (socket) =>
        serve(socket, credentials?.available ? peerOf(socket, credentials) : UNKNOWN_PEER, accepted),
      );
      chmodSync(this.path, credentials?.available ? MODE.checked : MODE.unchecked);
    } catch (cause) {
      await this.close();
      if (cause instanceof CoterieError) throw cause;
      throw new CoterieError(
        'COTERIE_E_IPC_SOCKET',
        `cannot listen on ${this.path}: ${(cause as Error).message}`,
        {
          cause,
        },
      );
    }
  }

  /** Does not wait for the connections that are still open. */
  async close(): Promise<void> {
    this.server?.close();
    this.server = undefined;
    await Promise.resolve();
  }

  defer(run: () => void): void {
    setImmediate(run);
  }
}

/** Removes the socket that a killed daemon has left. @throws CoterieError COTERIE_E_IPC_IN_USE */
async function makeWay(path: string): Promise<void> {
  const there = lstatSync(path, { throwIfNoEntry: false });
  if (there === undefined) return;
  if (!there.isSocket()) throw new Error('something else has that name');
  if (await answers(path))
    throw new CoterieError('COTERIE_E_IPC_IN_USE', `another daemon answers on ${path}`);
  rmSync(path, { force: true });
}

function answers(path: string): Promise<boolean> {
  return new Promise((resolve, reject) => {
    const probe = connect(path);
    probe.on('connect', () => {
      probe.destroy();
      resolve(true);
    });
    probe.on('error', (error: NodeJS.ErrnoException) => {
      if (error.code === 'ENOENT' || error.code === 'ECONNREFUSED') resolve(false);
      else reject(error);
    });
  });
}

function listen(path: string, serve: (socket: Socket) => void): Promise<Server> {
  return new Promise((resolve, reject) => {
    const server = createServer(serve);
    server.maxConnections = MAX_SOCKETS;
    server.once('error', reject);
    server.listen(path, () => {
      server.off('error', reject);
      server.on('error', () => undefined);
      resolve(server);
    });
  });
}

/** Node has this descriptor in every version, but does not document it. */
function peerOf(socket: Socket, credentials: PeerCredentials): Peer | undefined {
  const descriptor = (socket as unknown as { _handle?: { fd?: number } })._handle?.fd ?? -1;
  return descriptor >= 0 ? credentials.of(descriptor) : undefined;
}

/** @param peer undefined: the system does not tell which user it is, so the stream is refused */
export function serve(
  socket: StreamSocket,
  peer: Peer | undefined,
  accepted: (stream: ByteStream) => ByteStreamEvents,
): void {
  if (peer === undefined) return void socket.destroy();
  const events = accepted({
    peer,
    write: (bytes, written) => void socket.write(bytes, written),
    flow: (on) => void (on ? socket.resume() : socket.pause()),
    close: (now) => {
      if (now) socket.destroy();
      else socket.destroySoon();
    },
  });
  socket.on('data', (chunk: Buffer) => events.data(chunk));
  // The close event follows and is enough.
  socket.on('error', () => undefined);
  socket.on('close', () => events.closed());
}
