import 'reflect-metadata';
import type { Client } from '../ports/clients.js';
import type { Synchroniser } from '../ports/cluster.js';
import type { Codec } from '../codec/codec.js';
import type { ConfigurationFault } from '../ports/config.js';
import type { NodeId, ViewChange } from '../ring.js';

/** The members that a service engine may have besides its handlers. */
export interface Engine {
  /**
   * False: the configuration does not want this engine. The executive then calls none of its handlers, leaves it out
   * of synchronisation, and answers clients that ask for it with NOT_EXIST. It reads this once, after construction.
   * Default true.
   */
  readonly active?: boolean;
  /**
   * Brings the engine's state on all members into agreement after a change of the ring. An engine without state
   * leaves it out.
   */
  readonly sync?: Synchroniser;
  /**
   * Returns what is wrong with the configuration, if the engine cannot start with it. The executive calls this after
   * it has constructed all engines and before it starts anything, and so does `coteried -t`: the user then sees all
   * problems at once, with their lines.
   */
  check?(): readonly ConfigurationFault[];
  /** Called after the construction of all engines and before the ring starts. It may be asynchronous. */
  start?(): void | Promise<void>;
  /**
   * The node was asked to leave: the engine ends the work that needs the ring. Members and clients stay until the
   * promise settles, 90 seconds at most. Not called when the node has failed.
   */
  quiesce?(): Promise<void>;
  /**
   * The node is about to leave the ring. The other members still get what the engine multicasts now. The clients are
   * disconnected already.
   */
  leaving?(): void;
  /** The node has left the ring, or {@link FailurePolicy} ends this instance. The engine has two seconds for it. */
  stop?(): void | Promise<void>;
  /** The ring has installed a regular configuration. Synchronisation follows. */
  onView?(view: ViewChange): void;
  /** All members agree again on the new ring. Requests and messages come from now on. */
  onSynchronised?(): void;
  onConnect?(client: Client): void;
  /** The connection has ended: the engine can no longer answer `client`. */
  onDisconnect?(client: Client): void;
  /** The engine's part of the state dump (SIGUSR2): anything that JSON can hold. */
  dump?(): unknown;
}

export interface EngineIdentity {
  readonly name: string;
  /** The service number on the wire: corosync has 0 to 63, Coterie 64 to 1023, third parties 1024 to 65535. */
  readonly service: number;
}

/**
 * What the executive does with an engine that throws in a handler of deliveries, synchronisation, views or timers.
 * The other members run the same code, perhaps without an error: the engine's state may then differ from theirs.
 *
 * - `continue`: the engine goes on. The failure is logged and counted (`stats.<engine>.failures`).
 * - `disable`: the engine is suspended until the daemon is started again. It gets no messages, sends none, and has no
 * clients.
 * - `restart`: the executive constructs the engine again, which takes part as on a node that has just started: clients
 * have to connect again, and the other members bring its state by synchronisation. If all members throw at the same
 * message, all of them lose the state. After three restarts within a minute (`stats.<engine>.restarts`) the engine is
 * disabled. Only services from 64 on can restart: corosync's cannot tell the other members.
 * - `stop`: the daemon leaves the ring and exits as after any failure. A service manager may start it again.
 *
 * With `disable` and `restart` the executive ends the timers of the instance, its connections and its listeners to
 * quorum, and then calls {@link Engine.stop}. There the instance ends whatever else it has opened or listens to:
 * database, configuration, processes.
 */
export type FailurePolicy = 'continue' | 'disable' | 'restart' | 'stop';

export interface EngineOptions extends EngineIdentity {
  /**
   * Default `continue`. It does not apply to requests: an error there concerns the client that has sent the request.
   */
  readonly onFailure?: FailurePolicy;
  /**
   * Milliseconds of CPU time after which the watchdog stops a handler or callback as an endless loop. The engine is then
   * disabled, unless `onFailure` is `restart` or `stop`. Default 10,000; `Infinity` turns it off.
   */
  readonly handlerTimeout?: number;
}

export interface RequestOptions<T = never> {
  /**
   * Applies backpressure: the request needs room in the send queue. While there is none, or synchronisation runs, the client has to wait
   * (or gets TRY_AGAIN). Default false.
   */
  readonly flowControl?: boolean;
  /**
   * The client does not wait for an answer (as for cpg's mcast): the executive drops and counts a request that it
   * refuses. Default false.
   */
  readonly oneWay?: boolean;
  /**
   * Decides whether a request that needs room is throttled while the client is slow to read. Default: `oneWay`
   * requests do. A client that waits for an answer may be unable to read anything else until it has it.
   */
  readonly paced?: (request: T) => boolean;
  /**
   * The request changes nothing that other programs see, sends nothing to them, and takes nothing that they may need.
   * Users who may only read can send it. They get ACCESS for all other requests. Default false.
   */
  readonly readOnly?: boolean;
  /**
   * The method keeps no bytes of the request after it has returned. The executive then saves a copy, and passes views of
   * memory that it will overwrite. Default false.
   */
  readonly zeroCopy?: boolean;
}

export interface RequestHandler extends Required<Omit<RequestOptions, 'paced' | 'readOnly' | 'zeroCopy'>> {
  readonly paced?: ((request: unknown) => boolean) | undefined;
  readonly readOnly?: boolean;
  readonly zeroCopy?: boolean;
  readonly id: number;
  readonly codec: Codec<unknown>;
  readonly method: string | symbol;
}

export interface DeliveryOptions {
  /**
   * `safe`: the engine gets the message when every member of the ring has it, about two rotations of the token later. The
   * handler is then called as `(message, from, stable)`. False means that the ring has changed before that was known. Then a
   * member that has left may lack the message, but all members that stay together get it with the same value.
   * Everything else that the engine gets keeps its place in the order: later messages and views wait, too.
   */
  readonly when: 'safe';
}

export interface DeliveryHandler {
  /** As in {@link DeliveryOptions}. Undefined: the engine gets the message as soon as its place in the order is known. */
  readonly when?: 'safe';
  readonly fn: number;
  readonly codec: Codec<unknown>;
  readonly method: string | symbol;
}

const ENGINE = Symbol.for('@coterie/sdk/engine@1');
const REQUESTS = Symbol.for('@coterie/sdk/requests@1');
const DELIVERIES = Symbol.for('@coterie/sdk/deliveries@1');

/** Services below this number are corosync's. Their synchronisation cannot say that an engine has started again. */
const FIRST_RESTARTABLE = 64;
/** Milliseconds. The watchdog cannot measure less. */
const MIN_TIMEOUT_MS = 500;

type Class = abstract new (...args: never[]) => unknown;

/**
 * Marks a class as a service engine. Name and number are those in the package's manifest. The class may have any of
 * the members of {@link Engine}, or none: `object &` keeps TypeScript from taking that for a mistake.
 * @throws TypeError for a service below 64 with `onFailure: 'restart'`, or a `handlerTimeout` below 500
 */
export function ServiceEngine(identity: EngineOptions) {
  if (identity.onFailure === 'restart' && identity.service < FIRST_RESTARTABLE) {
    throw new TypeError(`${identity.name}: a service below ${FIRST_RESTARTABLE} cannot be restarted`);
  }
  if (!((identity.handlerTimeout ?? Infinity) >= MIN_TIMEOUT_MS)) {
    throw new TypeError(`${identity.name}: handlerTimeout must be at least ${MIN_TIMEOUT_MS} ms`);
  }
  return (target: new (...args: never[]) => object & Engine): void => {
    Reflect.defineMetadata(ENGINE, identity, target);
  };
}

/**
 * The method handles request `id` of a local client, as `(request, client)`. If the codec refuses a request, the
 * executive answers with INVALID_PARAM and does not call the method.
 */
export function Request<T>(id: number, codec: Codec<T>, options: RequestOptions<T> = {}) {
  return <M extends (request: T, client: Client) => void>(
    prototype: object,
    method: string | symbol,
    _: TypedPropertyDescriptor<M>,
  ): void => {
    append<RequestHandler>(REQUESTS, prototype, {
      id,
      codec: codec as Codec<unknown>,
      method,
      flowControl: options.flowControl ?? false,
      oneWay: options.oneWay ?? false,
      ...(options.readOnly === undefined ? {} : { readOnly: options.readOnly }),
      ...(options.zeroCopy === undefined ? {} : { zeroCopy: options.zeroCopy }),
      ...(options.paced === undefined ? {} : { paced: options.paced as RequestHandler['paced'] }),
    });
  };
}

/** The method handles message `fn` of a member, as `(message, from)`. All members call it in the same order. */
export function Delivery<T>(
  fn: number,
  codec: Codec<T>,
): <M extends (message: T, from: NodeId) => void>(
  prototype: object,
  method: string | symbol,
  _: TypedPropertyDescriptor<M>,
) => void;
/** As above, with safe delivery: see {@link DeliveryOptions}. */
export function Delivery<T>(
  fn: number,
  codec: Codec<T>,
  options: DeliveryOptions,
): <M extends (message: T, from: NodeId, stable: boolean) => void>(
  prototype: object,
  method: string | symbol,
  _: TypedPropertyDescriptor<M>,
) => void;
export function Delivery(fn: number, codec: Codec<unknown>, options?: DeliveryOptions) {
  return (prototype: object, method: string | symbol): void =>
    append<DeliveryHandler>(DELIVERIES, prototype, { fn, codec, method, ...options });
}

/** The options given to {@link ServiceEngine}. Undefined: the class is not a service engine. */
export function engineIdentity(type: Class): EngineOptions | undefined {
  return Reflect.getOwnMetadata(ENGINE, type) as EngineOptions | undefined;
}

export function requestHandlers(type: Class): readonly RequestHandler[] {
  return (Reflect.getMetadata(REQUESTS, type.prototype as object) as RequestHandler[] | undefined) ?? [];
}

export function deliveryHandlers(type: Class): readonly DeliveryHandler[] {
  return (Reflect.getMetadata(DELIVERIES, type.prototype as object) as DeliveryHandler[] | undefined) ?? [];
}

function append<T>(key: symbol, prototype: object, entry: T): void {
  const known = (Reflect.getMetadata(key, prototype) as T[] | undefined) ?? [];
  Reflect.defineMetadata(key, [...known, entry], prototype);
}
