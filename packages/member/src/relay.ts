import { connect, type Socket } from 'node:net';
import type { Readable } from 'node:stream';
import { setImmediate } from 'node:timers/promises';
import type { PortStream } from './port-stream.js';

/** The time that a program has to notice the loss of its locks, as when its node ends. It equals the lock engine's delay. */
export const LOCK_DELAY_MS = 200;

/** The clients that use a node in another process. */
export class Relays {
  private readonly streams = new Set<PortStream>();
  /** The connections of the clients that have leases. */
  private readonly leased = new Set<Socket>();
  private isHangingUp = false;

  constructor(private readonly path: string) {}

  /** Connects a client to the node. Returns false if that gives no answer: the client can then try the next node. */
  async add(stream: PortStream, leases: boolean): Promise<boolean> {
    const hello = stream.destroyed ? undefined : await firstChunk(stream);
    if (hello === undefined) return false;
    const socket = connect(this.path).on('error', () => undefined);
    const hangUp = (): void => {
      if (!this.isHangingUp || !this.leased.has(socket)) socket.destroy();
    };
    stream.once('close', hangUp);
    socket.write(hello);
    const welcome = await firstChunk(socket);
    // Once the primary has gone, the socket in its folder may belong to another cluster.
    if (welcome === undefined || this.isHangingUp) {
      socket.destroy();
      stream.off('close', hangUp).unshift(hello);
      return false;
    }
    if (!stream.destroyed) this.streams.add(stream);
    if (leases) this.leased.add(socket);
    stream.once('close', () => this.streams.delete(stream));
    socket.once('close', () => {
      this.leased.delete(socket);
      stream.destroySoon();
    });
    stream.on('error', hangUp).write(welcome);
    stream.pipe(socket).pipe(stream);
    return true;
  }

  /**
   * Ends all connections, because the node has gone or is no longer used. A node that still runs passes a lock on as soon
   * as its connection ends, so connections with locks stay open until the program has had time to notice.
   */
  async hangUp(): Promise<void> {
    // What the node has sent last may still be unread.
    await setImmediate();
    this.isHangingUp = true;
    await Promise.all(Array.from(this.streams, (stream) => stream.hangUp()));
    await Promise.all(Array.from(this.leased, closeAfterDelay));
  }
}

function closeAfterDelay(socket: Socket): Promise<void> {
  const timer = setTimeout(() => socket.destroy(), LOCK_DELAY_MS);
  return new Promise((resolve) => socket.resume().once('close', () => resolve(clearTimeout(timer))));
}

/** Leaves the stream paused. Returns undefined if it has closed. */
function firstChunk(stream: Readable): Promise<Buffer | undefined> {
  return new Promise((resolve) => {
    const closed = (): void => resolve(undefined);
    stream.once('close', closed).once('data', (chunk: Buffer) => {
      stream.pause().off('close', closed);
      resolve(chunk);
    });
    stream.resume();
  });
}
