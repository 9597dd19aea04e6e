import 'reflect-metadata';
import type { Client } from '../ports/clients.js';
import type { Synchroniser } from '../ports/cluster.js';
import type { Codec } from '../codec/codec.js';
import { invalidArgument } from '../portable/invalid-argument.js';
import type { ConfigurationFault } from '../ports/config.js';
import type { ResponseLimit } from '../ports/refusals.js';
import type { NodeId, ViewChange } from '../ring.js';

/** The optional properties and lifecycle hooks that a service engine can implement in addition to its handlers. */
export interface Engine {
  /**
   * Set this to false if the configuration does not enable the engine. The executive then calls none of the engine's
   * handlers, leaves it out of synchronisation, and answers its clients with NOT_EXIST. The property is read once,
   * after construction. Defaults to true.
   */
  readonly active?: boolean;
  /**
   * Makes the engine's state equal on all ring members after the ring has changed. Omit it if the engine has no state.
   */
  readonly sync?: Synchroniser;
  /**
   * The limits that the engine enforces by responding with an error. Whenever a response carries one of these errors,
   * the executive reports the first matching limit to `Refusals`.
   */
  readonly responseLimits?: readonly ResponseLimit[];
  /**
   * Returns the configuration problems that prevent the engine from starting. The executive and `coteried -t` call this
   * method after constructing all engines and before starting anything, so that the user sees all problems together,
   * with their line numbers.
   */
  check?(): readonly ConfigurationFault[];
  /** Called after the construction of all engines and before the ring starts. It may be asynchronous. */
  start?(): void | Promise<void>;
  /**
   * Called when the node is asked to leave, so that the engine can finish work that needs the ring. The node stays in
   * the ring and keeps its clients until the promise settles, for at most 90 seconds. The method is not called if the
   * node has failed.
   */
  quiesce?(): Promise<void>;
  /**
   * Called just before the node leaves the ring. The other members still receive what the engine multicasts now. The
   * clients are already disconnected.
   */
  leaving?(): void;
  /**
   * Called after the node has left the ring, or when the {@link FailurePolicy} ends this instance of the engine. The
   * method must finish within two seconds.
   */
  stop?(): void | Promise<void>;
  /** Called when a new ring has been installed (a regular configuration, in Totem's terms). Synchronisation follows. */
  onView?(view: ViewChange): void;
  /** Called when all members of the new ring have finished synchronising. Requests and messages then resume. */
  onSynchronised?(): void;
  /**
   * Called when this node is about to leave the ring because it has been quarantined. The node stays in the ring until
   * the promise settles, for at most the sum of the token and consensus timeouts. The quarantine may be lifted in the
   * meantime.
   */
  onQuarantine?(): Promise<void> | undefined;
  /** Called when a client has connected, before its first request. */
  onConnect?(client: Client): void;
  /** Called when a client's connection has ended. The engine can no longer answer `client`. */
  onDisconnect?(client: Client): void;
  /** Returns the engine's part of the state dump that SIGUSR2 triggers. The result can be any JSON value. */
  dump?(): unknown;
}

/** The name and the service number of an engine. */
export interface EngineIdentity {
  readonly name: string;
  /**
   * The service number that identifies the engine in messages. The numbers 0 to 63 belong to corosync, 64 to 1023 to
   * Coterie, and 1024 to 65535 to third parties.
   */
  readonly service: number;
}

/**
 * What the executive does when an engine throws in a handler for deliveries, synchronisation, views or timers. The
 * other ring members may have run the same code without an error, so the engine's state on this node may now differ
 * from their state.
 *
 * - `continue`: the engine keeps running. The failure is logged, and counted in `stats.<engine>.failures`.
 * - `disable`: the engine is suspended until the daemon is restarted. It receives no messages, sends none, and serves
 *   no clients.
 * - `restart`: the executive constructs a new instance of the engine, which behaves as if the node had just started.
 *   Clients must reconnect, and the instance receives its state from the other members through synchronisation. If all
 *   members throw on the same message, they all lose the state. After three restarts within a minute, the engine is
 *   disabled; `stats.<engine>.restarts` counts the restarts. This policy requires a service number of 64 or higher,
 *   because corosync's services cannot announce a restart to the other members.
 * - `stop`: the daemon leaves the ring and exits, as it does after any other failure. A service manager may restart it.
 *
 * With `disable` and `restart`, the executive stops the instance's timers, closes its connections, removes its quorum
 * listeners, and then calls {@link Engine.stop}. In that method, the instance must release its other resources and
 * listeners, such as those for the database, the configuration and processes.
 */
export type FailurePolicy = 'continue' | 'disable' | 'restart' | 'stop';

/** The options of the {@link ServiceEngine} decorator. */
export interface EngineOptions extends EngineIdentity {
  /**
   * What happens when a handler throws. Defaults to `continue`. The policy does not apply to request handlers, because
   * their errors affect only the client that sent the request.
   */
  readonly onFailure?: FailurePolicy;
  /**
   * The CPU time in milliseconds after which the watchdog treats a handler or callback as an endless loop and
   * terminates it. The engine is then disabled, unless `onFailure` is `restart` or `stop`. The default is 10,000 and
   * the minimum is 500. `Infinity` turns the check off.
   */
  readonly handlerTimeout?: number;
}

/** The options of the {@link Request} decorator. */
export interface RequestOptions<T = never> {
  /**
   * Whether backpressure applies to the request, because it needs room in the send queue. While the queue is full or
   * synchronisation is in progress, the client waits or receives TRY_AGAIN. Defaults to false.
   */
  readonly flowControl?: boolean;
  /**
   * Whether the client expects no response, as with cpg's mcast. If the executive refuses such a request, it drops the
   * request and counts it. Defaults to false.
   */
  readonly oneWay?: boolean;
  /**
   * Returns whether a request that is subject to flow control should be throttled while the client is slow to read. By
   * default, only `oneWay` requests are throttled, because a client that is waiting for a response may be unable to
   * read anything else until the response arrives.
   */
  readonly paced?: (request: T) => boolean;
  /**
   * Declares that the request changes nothing that other programs can see, sends nothing to them, and acquires nothing
   * that they may need. Read-only users may send only such requests, and receive the error ACCESS for all others.
   * Defaults to false.
   */
  readonly readOnly?: boolean;
  /**
   * Declares that the handler keeps no reference to the request's bytes after it returns. The executive then does not
   * copy the bytes, and passes views of memory that it will later overwrite. Defaults to false.
   */
  readonly zeroCopy?: boolean;
  /**
   * Hides the request from call hooks. Use it if the request is not a call, or if the engine itself reports the calls
   * that the request contains to `CallMonitor`. Defaults to false.
   */
  readonly unmonitored?: boolean;
  /** Hides an individual request from call hooks by returning true for it. */
  readonly unmonitoredIf?: (request: T) => boolean;
  /** Declares that the request may contain secrets, so call hooks do not receive it in `args`. Defaults to false. */
  readonly confidential?: boolean;
  /**
   * Declares that an administrator needs the request to diagnose or stop the node. Root and the node's own user can
   * then send it even if a call hook has failed. Defaults to false.
   */
  readonly essential?: boolean;
}

export interface RequestHandler extends Omit<RequestOptions, 'paced'> {
  readonly flowControl: boolean;
  readonly oneWay: boolean;
  readonly paced?: ((request: unknown) => boolean) | undefined;
  readonly id: number;
  readonly codec: Codec<unknown>;
  readonly method: string | symbol;
}

/** The options of the {@link Delivery} decorator. */
export interface DeliveryOptions {
  /**
   * With `safe`, the message is delivered to the engine only after every ring member has received it, which takes about
   * two more rotations of the token. To preserve the order, the engine's later messages and views wait too.
   *
   * The handler is called as `(message, from, stable)`. `stable` is false if the ring changed before this node knew
   * that every member had received the message. In that case, a member that has left may have missed the message. All
   * members that stay together receive it with the same value of `stable`.
   */
  readonly when: 'safe';
}

export interface DeliveryHandler {
  /**
   * See {@link DeliveryOptions}. If undefined, the message is delivered as soon as its position in the total order is
   * known.
   */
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
 * Marks a class as a service engine. The name and the service number must match the package's manifest.
 *
 * The class may implement any members of {@link Engine}, or none. The `object &` in the signature prevents TypeScript
 * from rejecting a class that implements none.
 * @throws TypeError if `onFailure` is `restart` and the service number is below 64, or if `handlerTimeout` is below 500
 */
export function ServiceEngine(identity: EngineOptions) {
  if (identity.onFailure === 'restart' && identity.service < FIRST_RESTARTABLE) {
    throw invalidArgument(`${identity.name}: a service below ${FIRST_RESTARTABLE} cannot be restarted`);
  }
  if (!((identity.handlerTimeout ?? Infinity) >= MIN_TIMEOUT_MS)) {
    throw invalidArgument(`${identity.name}: handlerTimeout must be at least ${MIN_TIMEOUT_MS} ms`);
  }
  return (target: new (...args: never[]) => object & Engine): void => {
    Reflect.defineMetadata(ENGINE, identity, target);
  };
}

/**
 * Marks a method as the handler of request `id` from local clients. It is called as `(request, client)`. If the codec
 * cannot decode a request, the executive answers with INVALID_PARAM and does not call the method.
 */
export function Request<T>(id: number, codec: Codec<T>, options: RequestOptions<T> = {}) {
  return <M extends (request: T, client: Client<never>) => void>(
    prototype: object,
    method: string | symbol,
    _: TypedPropertyDescriptor<M>,
  ): void => {
    append<RequestHandler>(REQUESTS, prototype, {
      ...(options as RequestOptions<unknown>),
      id,
      codec: codec as Codec<unknown>,
      method,
      flowControl: options.flowControl ?? false,
      oneWay: options.oneWay ?? false,
    });
  };
}

/**
 * Marks a method as the handler of multicast message `fn`. It is called as `(message, from)`, in the same order on all
 * members.
 */
export function Delivery<T>(
  fn: number,
  codec: Codec<T>,
): <M extends (message: T, from: NodeId) => void>(
  prototype: object,
  method: string | symbol,
  _: TypedPropertyDescriptor<M>,
) => void;
/** Marks a method as the handler of multicast message `fn`, with safe delivery: see {@link DeliveryOptions}. */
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

/** Returns the options given to {@link ServiceEngine}, or undefined if the class is not a service engine. */
export function engineIdentity(type: Class): EngineOptions | undefined {
  return Reflect.getOwnMetadata(ENGINE, type) as EngineOptions | undefined;
}

/** Returns the handlers that an engine class has declared with {@link Request}. */
export function requestHandlers(type: Class): readonly RequestHandler[] {
  return (Reflect.getMetadata(REQUESTS, type.prototype as object) as RequestHandler[] | undefined) ?? [];
}

/** Returns the handlers that an engine class has declared with {@link Delivery}. */
export function deliveryHandlers(type: Class): readonly DeliveryHandler[] {
  return (Reflect.getMetadata(DELIVERIES, type.prototype as object) as DeliveryHandler[] | undefined) ?? [];
}

function append<T>(key: symbol, prototype: object, entry: T): void {
  const known = (Reflect.getMetadata(key, prototype) as T[] | undefined) ?? [];
  Reflect.defineMetadata(key, [...known, entry], prototype);
}
