import type {
  ClientRouter,
  Clock,
  FrontEnd,
  Logger,
  NodeId,
  PeerCredentials,
  Timer,
  Timers,
} from '@coterie/contract';
import { BlockPool, type ByteStream, type StreamListener } from '@coterie/contract/internal';
import { StreamConnection, type ConnectionHost } from './stream-connection.js';

/** The time that a program has for its handshake. */
const HANDSHAKE_TIMEOUT_MS = 5000;
/**
 * Beyond this many concurrent handshakes the oldest is closed, because it has had the most time. The listener admits
 * this many connections above the router's limit.
 */
const MAX_HANDSHAKES = 128;

export interface StreamServerPorts {
  readonly listener: StreamListener;
  readonly router: ClientRouter;
  readonly timers: Timers;
  readonly clock: Clock;
  readonly nodeId: NodeId;
  readonly credentials: PeerCredentials | undefined;
  readonly log: Logger;
}

/** The built-in front-end: programs reach the engines through one stream socket of this node. */
export class StreamServer implements FrontEnd, ConnectionHost {
  readonly router: ClientRouter;
  readonly nodeId: NodeId;
  readonly log: Logger;
  readonly pool = new BlockPool();
  private readonly connections = new Set<StreamConnection>();
  /** The connections that have not completed their handshake, oldest first, with their deadlines. */
  private readonly unsettled = new Map<StreamConnection, number>();
  /** Expires at the oldest deadline. A timer for each connection would outlive a short handshake by five seconds. */
  private readonly handshakes: Timer;
  private unflushed = new Set<StreamConnection>();
  private readonly flushAll = () => {
    const connections = this.unflushed;
    this.unflushed = new Set();
    for (const connection of connections) connection.flush();
  };

  constructor(private readonly ports: StreamServerPorts) {
    this.router = ports.router;
    this.nodeId = ports.nodeId;
    this.log = ports.log;
    this.handshakes = ports.timers.timer(() => this.endHandshakes());
  }

  start(): Promise<void> {
    return this.ports.listener.open((stream) => this.accepted(stream), this.ports.credentials);
  }

  async stop(): Promise<void> {
    for (const connection of [...this.connections]) connection.close('the daemon is leaving');
    this.handshakes.stop();
    await this.ports.listener.close();
  }

  dirty(connection: StreamConnection): void {
    if (this.unflushed.size === 0) this.ports.listener.defer(this.flushAll);
    this.unflushed.add(connection);
  }

  settled(connection: StreamConnection): void {
    this.unsettled.delete(connection);
  }

  ended(connection: StreamConnection): void {
    this.settled(connection);
    this.connections.delete(connection);
    this.unflushed.delete(connection);
  }

  private accepted(stream: ByteStream): StreamConnection {
    if (this.unsettled.size >= MAX_HANDSHAKES) {
      const [oldest] = this.unsettled.keys();
      oldest?.close('too many handshakes at a time');
    }
    const connection = new StreamConnection(stream, this);
    this.connections.add(connection);
    this.unsettled.set(connection, this.ports.clock.now() + HANDSHAKE_TIMEOUT_MS);
    if (!this.handshakes.running) this.handshakes.start(HANDSHAKE_TIMEOUT_MS);
    return connection;
  }

  private endHandshakes(): void {
    const now = this.ports.clock.now();
    for (const [connection, end] of this.unsettled) {
      if (end > now) return this.handshakes.start(end - now);
      connection.close('no handshake');
    }
  }
}
