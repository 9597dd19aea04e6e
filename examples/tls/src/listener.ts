import { once } from 'node:events';
import type { Socket } from 'node:net';
import { createServer, type Server, type TLSSocket } from 'node:tls';
import type { NodeId } from '@coterie/sdk';
import { TLS, type Keys } from './keys.js';

const MAX_PACKET = 65_536;
const HEADER = 4;
const HEARTBEAT = Uint8Array.of(0);

/** Returns a frame that contains the length of the packet, followed by a copy of the packet. */
export function frameOf(packet: Uint8Array): Buffer {
  const frame = Buffer.allocUnsafe(HEADER + packet.length);
  frame.writeUInt32BE(packet.length);
  frame.set(packet, HEADER);
  return frame;
}

/** Accepts the connections over which the other nodes send packets to this node. */
export class Listener {
  readonly server: Server;
  /** All incoming connections, including connections that have not finished their handshake. */
  private readonly sockets = new Set<Socket>();
  private readonly sessions = new Map<TLSSocket, string | undefined>();

  constructor(
    own: NodeId,
    private readonly keys: Keys,
    private readonly received: (packet: Uint8Array, sender: NodeId) => void,
  ) {
    const identities = new WeakMap<TLSSocket, string[]>();
    const pskCallback = (socket: TLSSocket, identity: string): Buffer | null => {
      const [, to, keyId] = identities.set(socket, identity.split(' ')).get(socket)!;
      // This node may have taken over another node's address, so refuse connections that are meant for that node.
      return (Number(to) === own && keys.find(keyId)?.psk) || null;
    };
    this.server = createServer({ ...TLS, pskCallback, handshakeTimeout: 5000 }, (socket) => {
      const [from, , keyId] = identities.get(socket) ?? [];
      this.sessions.set(socket, keyId);
      socket.on('error', () => undefined).on('close', () => this.sessions.delete(socket));
      this.read(socket, Number(from));
      this.tick();
    });
    this.server.maxConnections = 1024;
    this.server.on('tlsClientError', (_, socket) => socket.destroy());
    this.server.on('connection', (socket: Socket) => {
      this.sockets.add(socket.on('close', () => this.sockets.delete(socket)));
    });
  }

  /** Sends a heartbeat on each connection, and closes connections whose key is no longer accepted. */
  tick(): void {
    for (const [socket, keyId] of this.sessions) {
      if (this.keys.find(keyId) === undefined) socket.destroy();
      else if (socket.writable) socket.write(HEARTBEAT);
    }
  }

  async close(): Promise<void> {
    for (const socket of [...this.sessions.keys(), ...this.sockets]) socket.destroy();
    if (this.server.listening) await once(this.server.close(), 'close');
  }

  private read(socket: TLSSocket, sender: NodeId): void {
    let bytes: Buffer = Buffer.alloc(0);
    socket.on('data', (chunk: Buffer) => {
      bytes = bytes.length === 0 ? chunk : Buffer.concat([bytes, chunk]);
      while (bytes.length >= HEADER && !socket.destroyed) {
        const end = HEADER + bytes.readUInt32BE(0);
        if (end > HEADER + MAX_PACKET) return void socket.destroy();
        if (end > bytes.length) return;
        this.received(bytes.subarray(HEADER, end), sender);
        bytes = bytes.subarray(end);
      }
    });
  }
}
