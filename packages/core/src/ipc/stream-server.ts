import type {
  ClientRouter,
  Clock,
  FrontEnd,
  Logger,
  NodeId,
  Peer,
  PeerCredentials,
  Timer,
  Timers,
} from '@coterie/contract';
import { BlockPool, type ByteStream, type StreamListener } from '@coterie/contract/internal';
import { MAX_CONNECTIONS, MAX_CONNECTIONS_OF_A_USER, RESERVED_CONNECTIONS } from '../routing/admission.js';
import { StreamConnection, type ConnectionHost } from './stream-connection.js';

/** The time that a program has for its handshake. */
const HANDSHAKE_TIMEOUT_MS = 5000;
/**
 * At either limit the oldest handshake is closed, so that silent connections keep nobody out. Both are above the
 * router's limits, because all programs may connect at once.
 */
const MAX_SOCKETS = MAX_CONNECTIONS + RESERVED_CONNECTIONS + 64;
const MAX_HANDSHAKES_OF_A_USER = 2 * MAX_CONNECTIONS_OF_A_USER;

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

  constructor(readonly ports: StreamServerPorts) {
    this.handshakes = ports.timers.timer(() => this.endHandshakes());
  }

  start(): Promise<void> {
    return this.ports.listener.open((stream) => this.accepted(stream), this.ports.credentials);
  }

  async stop(): Promise<void> {
    for (const connection of [...this.connections]) connection.close('the node is leaving');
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
    this.displacedBy(stream.peer)?.close('too many handshakes at a time');
    const connection = new StreamConnection(stream, this);
    this.connections.add(connection);
    this.unsettled.set(connection, this.ports.clock.now() + HANDSHAKE_TIMEOUT_MS);
    if (!this.handshakes.running) this.handshakes.start(HANDSHAKE_TIMEOUT_MS);
    return connection;
  }

  private displacedBy({ uid }: Peer): StreamConnection | undefined {
    const ofUser = uid > 0 ? [...this.unsettled.keys()].filter(({ peer }) => peer.uid === uid) : [];
    if (ofUser.length >= MAX_HANDSHAKES_OF_A_USER) return ofUser[0];
    return this.connections.size >= MAX_SOCKETS ? this.unsettled.keys().next().value : undefined;
  }

  private endHandshakes(): void {
    const now = this.ports.clock.now();
    for (const [connection, end] of this.unsettled) {
      if (end > now) return this.handshakes.start(end - now);
      connection.close('no handshake');
    }
  }
}
