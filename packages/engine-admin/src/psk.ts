/** TLS with a pre-shared key, for what has to reach a machine outside the ring. */
import { constants } from 'node:crypto';
import type { Socket } from 'node:net';
import type { Server, TLSSocket } from 'node:tls';

/** Lazy, because most daemons never need it. */
const tls = (): typeof import('node:tls') => process.getBuiltinModule('node:tls');

/**
 * One cipher suite, which has forward secrecy and no certificates. In TLS 1.3 a server may ignore the pre-shared key
 * and show a certificate, and a resumed session would skip the check of the key.
 */
export const TLS = {
  ciphers: 'ECDHE-PSK-CHACHA20-POLY1305',
  minVersion: 'TLSv1.2',
  maxVersion: 'TLSv1.2',
  secureOptions: constants.SSL_OP_NO_TICKET | constants.SSL_OP_NO_RENEGOTIATION,
} as const;

export const HANDSHAKE_TIMEOUT = 20_000;
/** Connections that have not shown a key yet. */
const MAX_PENDING = 64;

export function connectWithPsk(host: string, port: number, identity: string, psk: Buffer): TLSSocket {
  // There is no certificate: the handshake proves that the server has the key.
  const checkServerIdentity = (): undefined => undefined;
  return tls().connect({ ...TLS, host, port, pskCallback: () => ({ identity, psk }), checkServerIdentity });
}

/** A server that connections without a key can neither block nor keep from closing. */
export class PskServer {
  readonly server: Server;
  /** By the address and port of the peer, oldest first. */
  private readonly pending = new Map<string, Socket>();

  constructor(
    pskCallback: (socket: TLSSocket, identity: string) => Buffer | null,
    serve: (socket: TLSSocket) => void,
  ) {
    this.server = tls().createServer(
      { ...TLS, handshakeTimeout: HANDSHAKE_TIMEOUT, pskCallback },
      (socket) => {
        this.pending.delete(peerOf(socket));
        serve(socket);
      },
    );
    this.server.on('connection', (socket: Socket) => this.admit(socket));
    this.server.on('tlsClientError', (_error, socket) => socket.destroy());
  }

  /** Connections that have shown a key continue. */
  close(): void {
    if (this.server.listening) this.server.close();
    for (const socket of this.pending.values()) socket.destroy();
  }

  private admit(socket: Socket): void {
    const { pending } = this;
    const peer = peerOf(socket);
    pending.set(peer, socket);
    socket.once('close', () => pending.get(peer) === socket && pending.delete(peer));
    if (pending.size <= MAX_PENDING) return;
    // The oldest of the address that has the most, so that one host cannot displace the handshakes of another.
    const all = [...pending];
    const counts = all.map(
      ([, one]) => all.filter(([, each]) => each.remoteAddress === one.remoteAddress).length,
    );
    const [oldest, victim] = all[counts.indexOf(Math.max(...counts))]!;
    pending.delete(oldest);
    victim.destroy();
  }
}

function peerOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress} ${remotePort}`;
}
