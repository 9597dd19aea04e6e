import type { ConnectionKeys } from '@coterie/observe';
import {
  CsError,
  type ClientRouter,
  type Clients,
  type Connection,
  type Decoded,
  type EngineIdentity,
  type Observations,
  type ObservedEngine,
  type Timer,
  type Timers,
} from '@coterie/contract';
import { requestHandlers, type CallMonitor, type RequestHandler } from '@coterie/contract/host';
import type { HandlerWatch } from '../engines/handler-watch.js';
import { SESSIONS_ENDED } from '../engines/engine-sessions.js';
import { observed, readinessOf, type Readiness } from '../engines/readiness.js';
import { Admission, type AdmissionPorts } from './admission.js';
import { Reserve, UNREAD_EVENTS } from './unread-budget.js';
import { EngineClients, LocalClient } from './clients.js';
import { method, type Handler, type RunningEngine } from '../engines/running-engine.js';

/** The size of a request's header: i32 id at 0, i32 size at 8. */
const HEADER_BYTES = 16;
/** The header of an engine's message may exceed that of the request by this much. */
const HEADER_MARGIN_BYTES = 512;
/** The send queue never has room for a larger request, which would wait forever. */
const MAX_REQUEST_BYTES = 1024 * 1024 + 64 * 1024;

/** The field `code` of the log line about a client that is disconnected because its session has ended. */
export const SESSIONS_ENDED_CODE = 'sessions-ended';

interface Service {
  readonly running: RunningEngine;
  readonly clients: EngineClients;
  /** The routes by request id. */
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
  /** Whether the client may send only read-only requests. */
  readonly reader: boolean;
}

/** What the router needs to decide who may connect, and when a request may be sent. */
export interface ClientPorts extends AdmissionPorts {
  /** Returns whether the send queue has room for a message of this size. */
  room(bytes: number): boolean;
  /** Returns the bytes that the engines have multicast so far. */
  sent(): number;
  /** Publishes the connections in the database. */
  readonly connections: Pick<ConnectionKeys, 'opened' | 'closed'>;
  readonly timers: Timers;
  /** The engines that this node should run, and has no instance of. */
  absent?(): readonly Readiness[];
  /** The memory limit of the node's process, if it is known. */
  readonly memoryBytes?: number | undefined;
  readonly watch: HandlerWatch;
}

/** Lets programs connect to engines, and passes their requests on. */
export class LocalClientRouter implements ClientRouter {
  private readonly services = new Map<number, Service>();
  private readonly early = new Map<number, EngineClients>();
  private readonly connected = new Map<number, Connected>();
  /** The connections whose request is waiting for room, longest wait first. */
  private readonly waiting = new Set<LocalClient>();
  private readonly reserve: Reserve;
  /** Whether the daemon is leaving, so that a disconnection needs no warning. */
  private leaving = false;
  private nextHandle = 1;
  readonly admission: Admission;

  /** Ended connections, by reason. */
  readonly disconnected: Record<keyof Observations['disconnected'], number> = {
    left: 0,
    behind: 0,
    closed: 0,
  };

  /** Undefined if the node has no call hooks. */
  monitor: CallMonitor | undefined;

  /** Expires when a throttled client may send again. */
  private readonly turn: Timer;

  constructor(private readonly ports: ClientPorts) {
    this.reserve = new Reserve(ports.memoryBytes);
    this.turn = ports.timers.timer(() => this.resume());
    this.admission = new Admission(ports);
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
    const { engine, identity, guard, participation } = running;
    const { callers } = participation;
    this.services.set(identity.service, {
      running,
      clients: this.early.get(identity.service) ?? new EngineClients(),
      requests: new Map(
        requestHandlers(engine.constructor as new () => unknown).map((handler) => {
          const { id, method: name } = handler;
          const where = `request ${id} (${String(name)})`;
          const run = guard.enclose(where, method(engine, name), false);
          return [id, { handler, name: where, run: callers && !handler.oneWay ? callers.follow(run) : run }];
        }),
      ),
    });
  }

  observed(): readonly ObservedEngine[] {
    const present = Array.from(this.services.values(), ({ running, clients }) =>
      observed(readinessOf(running), clients.size, running.participation.obstacle === undefined),
    );
    const absent = this.ports.absent?.() ?? [];
    return [...present, ...absent.map((each) => observed(each, 0, false))];
  }

  serves(service: number): boolean {
    return this.services.has(service);
  }

  accept(number: number, connection: Connection): { handle: number } | { error: number; reason: string } {
    const service = this.services.get(number);
    if (service === undefined) {
      this.admission.refused.service++;
      return { error: CsError.NOT_EXIST, reason: `no engine serves ${number}` };
    }
    const refusal = this.admission.admit(connection, service.running);
    if (refusal !== undefined) return refusal;
    const handle = this.nextHandle++;
    const client = new LocalClient(handle, connection, this.reserve, ({ pid, uid }, reason) => {
      const cause = reason === SESSIONS_ENDED ? { code: SESSIONS_ENDED_CODE } : undefined;
      const fields = { engine: service.running.identity.name, pid, uid, ...cause };
      // The clients of an engine that is still starting have only waited for it, so they lose nothing.
      const isRoutine = this.leaving || service.running.participation.isStarting;
      this.ports.log[isRoutine ? 'info' : 'warn'](`client disconnected: ${reason}`, fields);
      connection.close(reason);
      this.closed(handle);
      if (client.ending === 'behind') this.ports.refusals.of('ipc').report(UNREAD_EVENTS);
    });
    client.onErrorResponse = (id, error) => this.reportLimit(service.running, id, error);
    const reader = !this.admission.mayChange(client);
    client.readOnly = reader;
    this.connected.set(handle, { client, service, reader });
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
    if (length < HEADER_BYTES || bytes.getInt32(offset + 8, true) !== length || length > MAX_REQUEST_BYTES) {
      return this.invalid(client, 'frame size');
    }
    const route = service.requests.get(bytes.getInt32(offset, true));
    if (route === undefined) return this.invalid(client, 'unknown request');
    if (reader && !route.handler.readOnly) return this.forbidden(client, service, route);
    // Its state is not complete yet.
    if (service.running.participation.backlog !== undefined) return this.busy(client);
    const { flowControl, oneWay, paced } = route.handler;
    if (flowControl && (!this.admits(length) || this.isUndecided(service.running))) return this.busy(client);
    const decoded = decode(route.handler, bytes, offset + HEADER_BYTES, length - HEADER_BYTES);
    if (!decoded.ok) return this.invalid(client, decoded.reason, oneWay);
    if (flowControl) {
      if (this.mustWait(client) && (paced === undefined ? oneWay : paced(decoded.value))) {
        // Holding the request would keep a blocking program from reading, while others continue to send to it.
        if (oneWay || !client.blocking) return this.busy(client);
        if (!client.readsBetweenMessages()) {
          client.prompt();
          return 'taken';
        }
        client.pace.reset();
      }
      client.sends(route.handler.paced?.(decoded.value) === false);
    }
    if (!oneWay) client.expects();
    client.counts.requests++;
    client.asks();
    if (this.monitor !== undefined && !this.passesHooks(this.monitor, found, route, bytes, offset, length))
      return 'taken';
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
    this.resumeClient(found.client);
  }

  caughtUp(handle: number): void {
    const client = this.connected.get(handle)?.client;
    if (client !== undefined) this.resumeClient(client);
  }

  closed(handle: number): void {
    const found = this.connected.get(handle);
    if (found === undefined) return;
    const { client, service } = found;
    this.connected.delete(handle);
    this.waiting.delete(client);
    const known = service.clients.delete(client);
    this.admission.release(client);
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
      if (!this.admits(HEADER_BYTES)) return;
      if (!this.mustWait(client)) this.resumeClient(client);
    }
  }

  /** Disconnects the clients of one service. */
  closeService(number: number, reason: string): void {
    for (const { client, service } of [...this.connected.values()])
      if (service.running.identity.service === number) client.close(reason);
  }

  /** Disconnects the clients of one service, except those that have only had refusals from it. */
  closeServed(number: number, reason: string): void {
    for (const { client, service } of [...this.connected.values()])
      if (service.running.identity.service === number && !client.isUnserved) client.close(reason);
  }

  /** Disconnects all clients, because the daemon is leaving. */
  closeAll(reason: string): void {
    this.leaving = true;
    for (const { client } of [...this.connected.values()]) client.close(reason);
  }

  private passesHooks(
    monitor: CallMonitor,
    { client, service }: Connected,
    { handler }: Route,
    bytes: DataView,
    offset: number,
    length: number,
  ): boolean {
    if (handler.unmonitored || client.internal) return true;
    // Hooks get a copy, which they may keep, and cannot change the request.
    const copy = decode({ codec: handler.codec }, bytes, offset + HEADER_BYTES, length - HEADER_BYTES);
    const request = copy.ok ? copy.value : undefined;
    const { unmonitoredIf } = handler;
    if (
      unmonitoredIf &&
      service.running.guard.runLocal('unmonitoredIf', () => unmonitoredIf(request as never), false)
    )
      return true;
    const method = String(handler.method);
    const call = monitor.begin(client, {
      engine: service.running.identity.name,
      method,
      user: undefined,
      ...(!handler.confidential && { args: [request] }),
      ...(handler.essential && this.admission.isAdministrator(client) && { essential: true }),
    });
    if (call === undefined) return true;
    if (call.refusal === undefined) {
      if (handler.oneWay) call.end('sent');
      else client.monitor(call);
      return true;
    }
    call.end('refused', call.refusal);
    this.admission.refused.access++;
    // A one-way request has no answer that could carry the refusal.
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

  private resumeClient(client: LocalClient): void {
    if (this.waiting.delete(client)) client.pause(false);
  }

  private busy(client: LocalClient): 'busy' {
    this.waiting.add(client);
    client.counts.overload++;
    client.pause(true);
    return 'busy';
  }

  /**
   * Returns whether the client is throttled because it reads slowly. A client that waits for an answer is not
   * throttled.
   */
  private mustWait(client: LocalClient): boolean {
    if (!client.behind || client.awaiting) return false;
    const wait = client.pace.wait(this.ports.clock.now());
    if (wait > 0 && !this.turn.running) this.turn.start(wait);
    return wait > 0;
  }

  /** Returns whether the engine is about to learn if it may accept writes. */
  private isUndecided({ participation }: RunningEngine): boolean {
    return this.ports.state.isUndecided(participation.verdict);
  }

  private admits(bytes: number): boolean {
    return !this.ports.state.synchronising && this.ports.room(bytes + HEADER_MARGIN_BYTES);
  }

  private reportLimit({ engine, identity }: RunningEngine, id: number, error: CsError): void {
    const limit = engine.responseLimits?.find((each) => each.error === error && (each.response ?? id) === id);
    if (limit !== undefined) this.ports.refusals.of(identity.name).report(limit);
  }

  private invalid(client: LocalClient, reason: string, oneWay = false): 'taken' {
    this.admission.refused.request++;
    client.counts.invalid++;
    if (this.ports.log.enabled('debug'))
      this.ports.log.debug(`refused a request of client ${client.id}: ${reason}`);
    return this.turnDown(client, CsError.INVALID_PARAM, oneWay);
  }

  private forbidden(client: LocalClient, { running }: Service, { name, handler }: Route): 'taken' {
    const reason = `it may only read (readers), and sent ${running.identity.name} ${name}`;
    this.admission.refuse('access', client, CsError.ACCESS, reason);
    return this.turnDown(client, CsError.ACCESS, handler.oneWay);
  }

  private turnDown(client: LocalClient, error: CsError, oneWay: boolean): 'taken' {
    if (!oneWay) {
      client.asks();
      client.respond(0, error);
    }
    return 'taken';
  }
}

/** Front-ends overwrite their memory, but an engine may keep the views in a request. */
function decode(
  { codec, zeroCopy }: Pick<RequestHandler, 'codec' | 'zeroCopy'>,
  bytes: DataView,
  offset: number,
  length: number,
): Decoded<unknown> {
  if (zeroCopy) return codec.decode(bytes, offset, length);
  const copy = Buffer.from(new Uint8Array(bytes.buffer, bytes.byteOffset + offset, length));
  return codec.decode(new DataView(copy.buffer, copy.byteOffset, length), 0, length);
}
