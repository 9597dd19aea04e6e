import { createHmac } from 'node:crypto';
import type { TLSSocket } from 'node:tls';
import {
  attempt,
  type Cluster,
  type Database,
  type KeyFileEditor,
  type Logger,
  type Timer,
  type Timers,
} from '@coterie/sdk';
import { endpointsOf, formerEndpointsOf, type Endpoint } from './conf-text.js';
import type { Peers } from './peers.js';
import { HANDSHAKE_TIMEOUT, PskServer, connectWithPsk } from './psk.js';
import type { Replica } from './replica.js';
import { stampOf } from './stamp.js';
import { MAX_LENGTH } from './wire.js';

/** Milliseconds between two offers, and for one. */
const INTERVAL = 2000;
const OFFER_TIMEOUT = 5000;
/** Intervals after its start in which a node listens even with quorum, which it may have with other removed nodes. */
const FIRST_INTERVALS = 5;
const IDENTITY = 'coterie configuration 1';
const STRANGERS = 'stats.transport.rx_dropped.unlisted';
const PROTOCOL = 'runtime.config.transport.protocol';

export interface OfferPorts {
  readonly cluster: Cluster;
  readonly database: Database;
  readonly timers: Timers;
  readonly log: Logger;
  readonly peers: Peers;
  readonly replica: Replica;
  /** Gets a whole file with a stamp, which may be older than that of this node. */
  received(text: string): void;
}

/**
 * Brings the newest file to a node that cannot get it on the ring, because its nodelist lacks a member or the members
 * no longer list it. A node that may be outside listens on TCP, and one member of a ring with quorum connects to the
 * absent nodes. Invitations use the same port, but only with quorum.
 */
export class Offers {
  private readonly timer: Timer;
  private listener: PskServer | undefined;
  private readonly sending = new Map<number, TLSSocket>();
  private strangers: unknown;
  private intervals = 0;
  private unwatch: (() => void) | undefined;

  constructor(private readonly ports: OfferPorts) {
    this.timer = ports.timers.timer(() => this.tick());
  }

  start(): void {
    // Offers are off over TCP: they use the transport's port, which the transport could then not open.
    if (this.ports.database.get(PROTOCOL)?.value === 'tcp') return;
    this.unwatch = this.ports.cluster.onQuorum(() => this.mayBeOutside || this.stopListening());
    this.timer.start(INTERVAL);
  }

  stop(): void {
    this.unwatch?.();
    this.timer.stop();
    this.stopListening();
    for (const socket of this.sending.values()) socket.destroy();
  }

  private tick(): void {
    const { cluster, peers } = this.ports;
    this.timer.start(INTERVAL);
    this.intervals++;
    if (cluster.synchronising) return;
    if (this.mayBeOutside) this.listen();
    else this.stopListening();
    if (cluster.quorate && peers.newest?.node === cluster.nodeId) this.offer();
  }

  private get mayBeOutside(): boolean {
    return !this.ports.cluster.quorate || (this.intervals <= FIRST_INTERVALS && this.hasAbsentNodes);
  }

  private get hasAbsentNodes(): boolean {
    const { nodes = [], view } = this.ports.cluster;
    return nodes.some((node) => !view.members.includes(node));
  }

  private offer(): void {
    const { cluster, database, replica } = this.ports;
    const { view } = cluster;
    // The address of a removed node may belong to anybody now, so it is called only while an unlisted machine sends
    // packets.
    const dropped = database.get(STRANGERS)?.value;
    const hasStrangers = Boolean(dropped) && dropped !== this.strangers;
    this.strangers = dropped;
    if (!hasStrangers && !this.hasAbsentNodes) return;
    const { text } = replica;
    const psk = pskOf(replica.keyFile);
    if (psk === undefined || stampOf(text) === undefined) return;
    for (const end of [...endpointsOf(text), ...(hasStrangers ? formerEndpointsOf(text) : [])])
      if (!view.members.includes(end.id) && !this.sending.has(end.id)) this.send(end, psk, text);
  }

  private send({ id, host, port }: Endpoint, psk: Buffer, text: string): void {
    const socket = attempt(() => connectWithPsk(host, port, IDENTITY, psk));
    if (socket === undefined) return;
    this.sending.set(id, socket);
    socket
      .setTimeout(OFFER_TIMEOUT, () => socket.destroy())
      .once('secureConnect', () => socket.end(text))
      // Most often the node is simply down.
      .on('error', () => undefined)
      .once('close', () => this.sending.delete(id))
      .resume();
  }

  private listen(): void {
    const { cluster, replica, log } = this.ports;
    if (this.listener !== undefined || !replica.acceptsOffers) return;
    const own = endpointsOf(replica.text).find(({ id }) => id === cluster.nodeId);
    if (own === undefined) return;
    const listener = (this.listener = new PskServer(
      (_, identity) => (identity === IDENTITY && pskOf(replica.keyFile)) || null,
      (socket) => this.receive(socket),
    ));
    const failed = (error: unknown): void => {
      log.debug(`cannot listen for a newer configuration on TCP port ${own.port}: ${String(error)}`);
      if (this.listener === listener) this.stopListening();
    };
    try {
      listener.server.on('error', failed).unref().listen(own.port, own.host);
    } catch (error) {
      failed(error);
    }
  }

  private receive(socket: TLSSocket): void {
    let text = '';
    socket
      .setEncoding('utf8')
      .setTimeout(HANDSHAKE_TIMEOUT, () => socket.destroy())
      .on('data', (more: string) => (text += more).length > 2 * MAX_LENGTH && socket.destroy())
      .on('error', () => undefined)
      .once('end', () => this.listener !== undefined && stampOf(text) && this.ports.received(text));
  }

  private stopListening(): void {
    this.listener?.close();
    this.listener = undefined;
  }
}

/** Returns undefined if there is no key file, or it cannot be read. */
function pskOf(file: KeyFileEditor | undefined): Buffer | undefined {
  const key = attempt(() => file?.read());
  if (key === undefined || key.length === 0) return undefined;
  const psk = createHmac('sha256', key).update(IDENTITY).digest();
  key.fill(0);
  return psk;
}
