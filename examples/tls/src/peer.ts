import { connect, type TLSSocket } from 'node:tls';
import type { NodeId, PeerStatus } from '@coterie/sdk';
import { TLS, type Psk } from './keys.js';

/** Packets are dropped while this many bytes or more are waiting to be sent. */
const MAX_BACKLOG = 4 * 1024 * 1024;
/**
 * A connection counts as dead after this many ticks without a heartbeat. The timeout is needed because a machine that
 * loses power does not close its connections.
 */
const MAX_SILENT_TICKS = 20;

/** The connection over which this node sends packets to one other node. That node sends back only heartbeats. */
export class Peer {
  private socket: TLSSocket | undefined;
  private key: Psk | undefined;
  private up = false;
  private error: NodeJS.ErrnoException | undefined;
  private silentTicks = 0;
  private queued: Uint8Array[] = [];

  constructor(
    readonly nodeId: NodeId,
    readonly address: string,
    readonly port: number,
  ) {}

  /** Opens a new connection, unless the current connection is alive and uses this key. */
  tick(own: NodeId, key: Psk): void {
    if (this.socket?.destroyed === false && this.key === key && ++this.silentTicks < MAX_SILENT_TICKS) return;
    this.socket?.destroy();
    [this.key, this.up, this.silentTicks] = [key, false, 0];
    const pskCallback = () => ({ psk: key.psk, identity: `${own} ${this.nodeId} ${key.id}` });
    // Trust no certificate authority, so that a server cannot authenticate with a certificate instead of the key.
    const socket = connect({ ...TLS, host: this.address, port: this.port, ca: [], pskCallback });
    this.socket = socket.setNoDelay();
    socket.on('error', (error) => (this.error = error));
    socket.on('data', () => ([this.up, this.error, this.silentTicks] = [true, undefined, 0]));
  }

  /** Queues a frame until the next flush. Returns false if the frame was dropped instead. */
  push(frame: Uint8Array): boolean {
    return (
      this.up &&
      this.socket!.writable &&
      this.socket!.writableLength < MAX_BACKLOG &&
      this.queued.push(frame) > 0
    );
  }

  flush(): void {
    if (this.queued.length > 0) this.socket!.write(Buffer.concat(this.queued.splice(0)));
  }

  status(): PeerStatus {
    const { nodeId, address, error } = this;
    if (this.up && this.socket!.writable) return { nodeId, address, up: true, reason: undefined };
    const code = error?.code?.includes('HANDSHAKE_FAILURE') ? 'keyMismatch' : 'noResponse';
    return { nodeId, address, up: false, reason: error?.code ?? 'no answer', code };
  }

  /** Closes the connection. Waits up to `timeout` milliseconds for the other node to read all flushed data. */
  async close(timeout: number): Promise<void> {
    const { socket } = this;
    if (socket === undefined || socket.destroyed) return;
    const timer = setTimeout(() => socket.destroy(), this.up ? timeout : 0);
    await new Promise((resolve) => socket.end().once('close', resolve));
    clearTimeout(timer);
  }
}
