import type { ConnectionKeys } from '@coterie/observe';
import {
  Complaints,
  CsError,
  type ClientRouter,
  type Clients,
  type Clock,
  type Connection,
  type Database,
  type Decoded,
  type EngineIdentity,
  type Logger,
  type Observations,
  type ObservedEngine,
  type Timer,
  type Timers,
} from '@coterie/contract';
import type { CallMonitor, RequestHandler } from '@coterie/contract/host';
import type { HandlerWatch } from '../engines/handler-watch.js';
import type { ClusterState } from '../engines/cluster-state.js';
import { SESSIONS_ENDED } from '../engines/engine-sessions.js';
import { observed, readinessOf, type Readiness } from '../engines/readiness.js';
import { Reserve } from './backlog.js';
import { EngineClients, LocalClient } from './clients.js';
import { method, type Handler, type RunningEngine } from '../engines/running-engine.js';

/** Header of a request: i32 id at 0, i32 size at 8. */
const HEADER = 16;
const MAX_CONNECTIONS = 1024;
const MAX_CONNECTIONS_OF_A_USER = 64;
/** The header of an engine's message may be larger than that of the request by so many bytes. */
const HEADER_MARGIN = 512;
/** The send queue never has room for a larger request, which would wait for ever. */
const MAX_REQUEST = 1024 * 1024 + 64 * 1024;

/** The field `code` of the log line about a client that is disconnected because its session has ended. */
export const SESSIONS_ENDED_CODE = 'sessions-ended';

interface Service {
  readonly running: RunningEngine;
  readonly clients: EngineClients;
  /** By request id. */
  readonly requests: ReadonlyMap<number, Route>;
}

interface Route {
  readonly handler: RequestHandler;
  readonly name: string;
  readonly run: Handler;
}

interface Connected {
  readonly client: LocalClient;
  readonly service: Service;
  /** True: the client may only send requests that change nothing. */
  readonly reader: boolean;
}

/** What the router needs to decide who may connect, and when a request may be sent. */
export interface ClientPorts {
  readonly state: ClusterState;
  /** Does the send queue have room for a message of so many bytes? */
  room(bytes: number): boolean;
  /** Bytes that the engines have multicast so far. */
  sent(): number;
  readonly database: Pick<Database, 'get'>;
  /** The user of the daemon. -1: unknown. */
  readonly uid: number;
  /** Shows the connections in the database. */
  readonly connections: Pick<ConnectionKeys, 'opened' | 'closed'>;
  readonly clock: Clock;
  readonly timers: Timers;
  /** The engines that this node should run, and has no instance of. */
  absent?(): readonly Readiness[];
  /** The limit of the node's process. Undefined: it is not known. */
  readonly memoryBytes?: number | undefined;
  readonly watch: HandlerWatch;
  readonly log: Logger;
}

/** Lets programs connect to engines, and passes their requests on. */
export class LocalClientRouter implements ClientRouter {
  private readonly services = new Map<number, Service>();
  private readonly early = new Map<number, EngineClients>();
  private readonly connected = new Map<number, Connected>();
  private readonly ofUser = new Map<number, number>();
  /** Connections whose request had no room. The one that has waited longest comes first. */
  private readonly waiting = new Set<LocalClient>();
  private readonly reserve: Reserve;
  /** True: the daemon is leaving, so a disconnect is no cause for a warning. */
  private leaving = false;
  private nextHandle = 1;
  /** Refused connections and requests, by reason. */
  readonly refused = { access: 0, limit: 0, early: 0, held: 0, service: 0, request: 0 };

  /** Ended connections, by reason. */
  readonly disconnected: Record<keyof Observations['disconnected'], number> = {
    left: 0,
    behind: 0,
    closed: 0,
  };

  /** Undefined: the node has no call hooks. */
  monitor: CallMonitor | undefined;

  private readonly refusals: Complaints;
  /** Runs out when the turn of a client has come that is slow to read. */
  private readonly turn: Timer;

  constructor(private readonly ports: ClientPorts) {
    this.reserve = new Reserve(ports.memoryBytes);
    this.turn = ports.timers.timer(() => this.resume());
    this.refusals = new Complaints(ports.log, ports.clock);
  }

  get size(): number {
    return this.connected.size;
  }

  /** Makes the clients of an engine's instance. The instance itself is added after it was constructed. */
  clients(identity: EngineIdentity): Clients {
    const clients = new EngineClients();
    this.early.set(identity.service, clients);
    return clients;
  }

  add(running: RunningEngine): void {
    const { engine, identity, requests, guard, participation } = running;
    const { callers } = participation;
    this.services.set(identity.service, {
      running,
      clients: this.early.get(identity.service) ?? new EngineClients(),
      requests: new Map(
        requests.map((handler) => {
          const { id, method: name } = handler;
          const where = `request ${id} (${String(name)})`;
          const run = guard.enclose(where, method(engine, name), false);
          return [id, { handler, name: where, run: callers && !handler.oneWay ? callers.follow(run) : run }];
        }),
      ),
    });
  }

  observed(): readonly ObservedEngine[] {
    const present = Array.from(this.services.values(), ({ running, clients }) => {
      const serving = running.participation.obstacle === undefined;
      return {
        name: running.identity.name,
        clients: clients.size,
        serving,
        ...observed(readinessOf(running)),
      };
    });
    const absent = this.ports.absent?.() ?? [];
    return [
      ...present,
      ...absent.map((each) => ({ name: each.name, clients: 0, serving: false, ...observed(each) })),
    ];
  }

  serves(service: number): boolean {
    return this.services.has(service);
  }

  accept(number: number, connection: Connection): { handle: number } | { error: number; reason: string } {
    const service = this.services.get(number);
    if (service === undefined) {
      this.refused.service++;
      return { error: CsError.NOT_EXIST, reason: `no engine serves ${number}` };
    }
    const refusal = this.refusal(connection, service.running);
    if (refusal !== undefined) return refusal;
    const handle = this.nextHandle++;
    const client = new LocalClient(handle, connection, this.reserve, ({ pid, uid }, reason) => {
      const cause = reason === SESSIONS_ENDED ? { code: SESSIONS_ENDED_CODE } : undefined;
      const fields = { engine: service.running.identity.name, pid, uid, ...cause };
      this.ports.log[this.leaving ? 'info' : 'warn'](`client disconnected: ${reason}`, fields);
      connection.close(reason);
      this.closed(handle);
    });
    const reader = !this.mayChange(client.uid, client.gid);
    client.readOnly = reader;
    this.connected.set(handle, { client, service, reader });
    this.ofUser.set(client.uid, (this.ofUser.get(client.uid) ?? 0) + 1);
    return { handle };
  }

  opened(handle: number): void {
    const found = this.connected.get(handle);
    if (found === undefined) return;
    const { client, service } = found;
    service.clients.add(client);
    const { engine, guard, identity } = service.running;
    this.ports.connections.opened(client, identity.service);
    guard.runLocal('onConnect', () => engine.onConnect?.(client), undefined);
  }

  request(handle: number, bytes: DataView, offset: number, length: number): 'taken' | 'busy' {
    const found = this.connected.get(handle);
    if (found === undefined) return 'taken';
    const { client, service, reader } = found;
    if (length < HEADER || bytes.getInt32(offset + 8, true) !== length || length > MAX_REQUEST) {
      return this.invalid(client, 'frame size');
    }
    const route = service.requests.get(bytes.getInt32(offset, true));
    if (route === undefined) return this.invalid(client, 'unknown request');
    if (reader && !route.handler.readOnly) return this.forbidden(client, service, route);
    // Its state is not complete yet.
    if (service.running.participation.backlog !== undefined) return this.busy(client);
    const { flowControl, oneWay, paced = () => oneWay } = route.handler;
    if (flowControl && (!this.admits(length) || this.isUndecided(service.running))) return this.busy(client);
    const decoded = decode(route.handler, bytes, offset + HEADER, length - HEADER);
    if (!decoded.ok) return this.invalid(client, decoded.reason, oneWay);
    if (flowControl) {
      if (this.mustWait(client) && paced(decoded.value)) {
        // To hold the request would keep a blocking program from reading, while others go on sending to it.
        if (oneWay || !client.blocking) return this.busy(client);
        if (!client.readsBetweenMessages()) {
          client.prompt();
          return 'taken';
        }
        client.forgive();
      }
      client.sends(route.handler.paced?.(decoded.value) === false);
    }
    if (!oneWay) client.expects();
    client.counts.requests++;
    client.asks();
    if (this.monitor !== undefined && !this.passesHooks(this.monitor, found, route)) return 'taken';
    const before = this.ports.sent();
    this.ports.watch.begin();
    try {
      const returned = route.run(decoded.value, client);
      if (returned instanceof Promise) this.await(returned, found, route);
    } catch (error) {
      this.threw(error, found, route);
    }
    this.ports.watch.end(service.running.guard, route.name);
    if (client.behind) client.spend(this.ports.sent() - before, this.ports.clock.now());
    return 'taken';
  }

  queued(handle: number, bytes: DataView, offset: number): void {
    const found = this.connected.get(handle);
    if (found === undefined || found.service.requests.get(bytes.getInt32(offset, true))?.handler.oneWay)
      return;
    found.client.awaiting = true;
    this.goOn(found.client);
  }

  caughtUp(handle: number): void {
    const client = this.connected.get(handle)?.client;
    if (client !== undefined) this.goOn(client);
  }

  closed(handle: number): void {
    const found = this.connected.get(handle);
    if (found === undefined) return;
    const { client, service } = found;
    this.connected.delete(handle);
    this.waiting.delete(client);
    const known = service.clients.delete(client);
    const others = (this.ofUser.get(client.uid) ?? 1) - 1;
    if (others === 0) this.ofUser.delete(client.uid);
    else this.ofUser.set(client.uid, others);
    client.gone();
    this.disconnected[client.ending]++;
    this.ports.connections.closed(client);
    // If the client died during the handshake, the engine does not know it.
    if (!known) return;
    const { engine, guard, followers } = service.running;
    for (const follower of followers) follower.disconnected?.(client);
    guard.runLocal('onDisconnect', () => engine.onDisconnect?.(client), undefined);
  }

  /** Lets the waiting clients try again, one after the other: there may be room now, or synchronisation is over. */
  resume(): void {
    if (this.waiting.size === 0) return;
    for (const client of [...this.waiting]) {
      if (!this.admits(HEADER)) return;
      if (!this.mustWait(client)) this.goOn(client);
    }
  }

  /** Disconnects the clients of one service. */
  closeService(number: number, reason: string): void {
    for (const { client, service } of [...this.connected.values()])
      if (service.running.identity.service === number) client.close(reason);
  }

  /** Disconnects the clients of one service that it has done more for than refuse their requests. */
  closeServed(number: number, reason: string): void {
    for (const { client, service } of [...this.connected.values()])
      if (service.running.identity.service === number && !client.stranger) client.close(reason);
  }

  /** Disconnects all clients, because the daemon is leaving. */
  closeAll(reason: string): void {
    this.leaving = true;
    for (const { client } of [...this.connected.values()]) client.close(reason);
  }

  private passesHooks(monitor: CallMonitor, { client, service }: Connected, { handler }: Route): boolean {
    if (handler.unmonitored) return true;
    const method = String(handler.method);
    const call = monitor.begin(client, { engine: service.running.identity.name, method, user: undefined });
    if (call === undefined) return true;
    if (call.refusal === undefined) {
      if (handler.oneWay) call.end('sent');
      else client.monitor(call);
      return true;
    }
    call.end('refused', call.refusal);
    this.refused.access++;
    // There is no other way to tell the sender of a request without an answer.
    if (handler.oneWay) client.close(`a call hook has refused its request ${method}: ${call.refusal}`);
    else client.refuse(call.refusal);
    return false;
  }

  private await(handling: Promise<unknown>, found: Connected, route: Route): void {
    handling.catch((error: unknown) => this.threw(error, found, route));
  }

  private threw(error: unknown, { client, service }: Connected, { name, handler }: Route): void {
    if (!client.answered && !handler.oneWay) client.respond(0, CsError.LIBRARY);
    service.running.guard.failedLocally(name, error);
  }

  private goOn(client: LocalClient): void {
    if (this.waiting.delete(client)) client.pause(false);
  }

  private busy(client: LocalClient): 'busy' {
    this.waiting.add(client);
    client.counts.overload++;
    client.pause(true);
    return 'busy';
  }

  /**
   * True: the client is slow to read, and its turn to send has not come. A client that waits for an answer does not
   * have to wait for its turn.
   */
  private mustWait(client: LocalClient): boolean {
    if (!client.behind || client.awaiting) return false;
    const wait = client.wait(this.ports.clock.now());
    if (wait > 0 && !this.turn.running) this.turn.start(wait);
    return wait > 0;
  }

  /** True: in a moment the engine knows whether it may accept writes. */
  private isUndecided({ participation }: RunningEngine): boolean {
    return participation.verdict?.kind === 'pending' && this.ports.state.foundQuorate;
  }

  private admits(bytes: number): boolean {
    return !this.ports.state.synchronising && this.ports.room(bytes + HEADER_MARGIN);
  }

  private refusal(
    { peer }: Connection,
    { identity, participation }: RunningEngine,
  ): { error: number; reason: string } | undefined {
    if (!this.mayChange(peer.uid, peer.gid) && !this.listed(['readers'], peer.uid, peer.gid)) {
      this.refused.access++;
      return this.refuse(peer.uid, CsError.ACCESS, 'it is not allowed to connect (uidgid, readers)');
    }
    if (!this.ports.state.open) {
      this.refused.early++;
      const { stall } = this.ports.state;
      const reason = stall ? `the ring is stalled: ${stall.reason}` : 'not synchronised yet, or leaving';
      return { error: CsError.TRY_AGAIN, reason };
    }
    const suspended = participation.suspended ?? participation.excluded;
    if (suspended !== undefined) {
      this.refused.held++;
      return {
        error: CsError.TRY_AGAIN,
        reason: `${identity.name} is suspended: ${suspended}`,
      };
    }
    if (participation.backlog !== undefined) {
      this.refused.early++;
      return {
        error: CsError.TRY_AGAIN,
        reason: `${identity.name} still gets its state from the other members`,
      };
    }
    // One user must not take the connections of all others. There is no limit for root, who has daemons that need
    // many.
    const ofUser = peer.uid > 0 ? (this.ofUser.get(peer.uid) ?? 0) : 0;
    if (this.connected.size >= MAX_CONNECTIONS || ofUser >= MAX_CONNECTIONS_OF_A_USER) {
      this.refused.limit++;
      return this.refuse(peer.uid, CsError.NO_RESOURCES, 'too many connections');
    }
    return undefined;
  }

  private refuse(uid: number, error: number, reason: string): { error: number; reason: string } {
    this.logRefusal(uid, reason);
    return { error, reason };
  }

  /**
   * Applies the rules of corosync_ipc for users who may do everything. If the user is unknown, the permissions of the
   * socket have decided.
   */
  private mayChange(uid: number, gid: number): boolean {
    if (uid === -1 || uid === 0 || gid === 0 || uid === this.ports.uid) return true;
    return this.listed(['uidgid', 'uidgid.config'], uid, gid);
  }

  /** Does the database have the user or the group in one of these lists? */
  private listed(lists: readonly string[], uid: number, gid: number): boolean {
    const { database } = this.ports;
    return lists.some((list) =>
      [`${list}.uid.${uid}`, `${list}.gid.${gid}`].some((key) => database.get(key)?.value === 1),
    );
  }

  private invalid(client: LocalClient, reason: string, oneWay = false): 'taken' {
    this.refused.request++;
    client.counts.invalid++;
    if (this.ports.log.enabled('debug'))
      this.ports.log.debug(`refused a request of client ${client.id}: ${reason}`);
    return this.turnDown(client, CsError.INVALID_PARAM, oneWay);
  }

  private forbidden(client: LocalClient, { running }: Service, { name, handler }: Route): 'taken' {
    this.refused.access++;
    this.logRefusal(client.uid, `it may only read (readers), and sent ${running.identity.name} ${name}`);
    return this.turnDown(client, CsError.ACCESS, handler.oneWay);
  }

  private turnDown(client: LocalClient, error: CsError, oneWay: boolean): 'taken' {
    if (!oneWay) {
      client.asks();
      client.respond(0, error);
    }
    return 'taken';
  }

  private logRefusal(uid: number, reason: string): void {
    this.refusals.warn(`a program of user ${uid} was refused: ${reason}`, `${uid}`);
  }
}

/** Front-ends overwrite their memory, but an engine may keep the views in a request. */
function decode(
  { codec, zeroCopy }: RequestHandler,
  bytes: DataView,
  offset: number,
  length: number,
): Decoded<unknown> {
  if (zeroCopy) return codec.decode(bytes, offset, length);
  const copy = Buffer.from(new Uint8Array(bytes.buffer, bytes.byteOffset + offset, length));
  return codec.decode(new DataView(copy.buffer, copy.byteOffset, length), 0, length);
}
