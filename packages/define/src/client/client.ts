import { CoterieError } from '@coterie/contract';
import { withEffect } from '@coterie/contract/client';
import {
  argumentOutOfRange,
  checkArgument,
  checkOptions,
  invalidArgument,
  refuseUnknownOptions,
} from '@coterie/contract/portable';
import type { Receiver } from './audience.js';
import { Caller } from './caller.js';
import type { CallOptions, ClientOptions } from './calls.js';
import type { EngineDefinition, EngineDescription, EventTypes, PayloadOf } from '../definition/spec.js';
import type { ClientHost } from './host.js';
import { lazyObject, type Key } from './lazy-object.js';
import { Subscriptions } from './subscriptions.js';
import { filterOf } from '../definition/exposure.js';
import { checkIdentity, type Identity } from '../definition/identity.js';
import { isOperatorName, LISTEN, withIdentity } from '../wire/index.js';
import { readValue, writeValue } from '../wire/values.js';

export type { CallOptions };

const DEFAULT_TIMEOUT_MS = 30_000;
const USE_OPTIONS = ['timeout', 'failWhenBlocked', 'callSites'];
const CALL_OPTIONS = {
  signal: 'signal',
  linearizable: 'flag',
  inline: 'flag',
  independent: 'flag',
  stale: 'flag',
} as const;
const OTHER_CALL_OPTIONS = ['auth', 'timeout', 'idempotencyKey', 'idempotencyExpires', 'trace', 'operator'];

/** The options of `use`, which apply to all calls of the client. */
export interface UseOptions {
  /**
   * How long a call may take in total, in milliseconds, including the time that it waits for a connection and for
   * quorum. A call that takes longer fails with `COTERIE_E_CALL_TIMEOUT`. Default: 30,000.
   */
  readonly timeout?: number;
  /**
   * If true, a call that would have to wait for a new index to be built, or for a trial run of a handler in a separate
   * process, fails with `COTERIE_E_CALL_BLOCKED` instead. It then does not delay the client's later calls. Default:
   * false.
   */
  readonly failWhenBlocked?: boolean;
  /**
   * If true, the error of a failed call contains the stack trace of the code that made the call. This requires
   * capturing a stack trace for every call. A busy adapter or gateway that makes all its calls from one place can save
   * CPU time by passing false. Default: true.
   */
  readonly callSites?: boolean;
}

/** The methods that every client provides in addition to the commands and queries of its engine. */
export interface ClientBase<E = EventTypes, U = Identity> extends AsyncDisposable {
  /** Calls a command or a query by its name. */
  call(name: string, ...args: unknown[]): Promise<unknown>;
  /**
   * Returns a view of this client that applies the given options to its calls, for example
   * `bank.withOptions({ idempotencyKey }).pay(30)`.
   * @throws TypeError if an option is unknown or `auth` is invalid
   * @throws RangeError if `timeout` is not positive
   */
  withOptions(options: CallOptions<U>): this;
  /**
   * Calls `listener` for each future event with this name. Returns a function that removes the listener.
   * @param onError receives the error if the listener is permanently refused, for example by the guard. The listener is
   * then removed. Without this callback, the guard's refusal becomes a warning of the process.
   * @throws Error if the event is unknown or is not exposed to the end user, unless `onError` is given
   */
  on<K extends keyof E & string>(
    name: K,
    listener: (payload: PayloadOf<E[K]>) => void,
    onError?: (error: Error) => void,
  ): () => void;
  /**
   * Returns an async iterator over future events with this name, as an alternative to {@link on}. The iteration ends
   * when the client is closed. It throws if the daemon permanently refuses the client, and throws
   * `COTERIE_E_CLIENT_OVERFLOW` if more than 8,192 events are unread.
   */
  events<K extends keyof E & string>(name: K): AsyncIterableIterator<PayloadOf<E[K]>, undefined>;
  /**
   * Calls `listener` after each reconnection, and whenever events have been lost during a change of the ring. The
   * engine's `gone` handler may have run for this client in the meantime. The listener should therefore restore
   * whatever `gone` removes, and read again any data that the program keeps up to date through events. Returns a
   * function that removes the listener.
   */
  onResync(listener: () => void): () => void;
  /** Closes the client. Pending calls fail with `COTERIE_E_CLIENT_CLOSED`. */
  close(): Promise<void>;
}

/** The type of the client for an engine definition, for example `EngineClient<typeof limiter>`. */
export type EngineClient<D extends EngineDescription = EngineDescription> =
  D extends EngineDefinition<unknown, infer Calls, infer E, infer U> ? Calls & ClientBase<E, U> : ClientBase;

/**
 * Creates a client as `use` does, but takes the connections and the clock from `host`. The testkit creates its clients
 * with this function.
 * @throws TypeError if an option is unknown
 * @throws RangeError if `timeout` is not positive
 */
export function clientOn<D extends EngineDescription>(
  engine: D,
  host: ClientHost,
  useOptions: UseOptions = {},
): EngineClient<D> {
  refuseUnknownOptions(useOptions, USE_OPTIONS, 'Pass the options of calls, such as auth, to withOptions');
  const { failWhenBlocked = false, callSites = true } = useOptions;
  checkArgument('failWhenBlocked', failWhenBlocked, 'flag');
  checkArgument('callSites', callSites, 'flag');
  const timeout = timeoutOf(engine.name, useOptions) ?? DEFAULT_TIMEOUT_MS;
  const subscriptions = new Subscriptions();
  const caller = new Caller(engine, host, subscriptions, timeout, failWhenBlocked, callSites);
  subscriptions.changed = () => caller.subscribe();
  /** @throws TypeError or CoterieError unless the client may listen */
  const receiverOf = (name: string, { auth, identity }: ClientOptions): Receiver | undefined => {
    if (auth === undefined) {
      if (engine.events.includes(name)) return undefined;
      throw Object.assign(new TypeError(`${engine.name} has no event ${name}`), {
        code: 'COTERIE_E_CALL_INVALID',
      });
    }
    const filter = filterOf(engine.exposed, name);
    const admission = withIdentity(identity, writeValue([LISTEN, name]));
    if (filter !== undefined) return { auth, filter, admission, isGuarded: engine.exposed!.guarded };
    const message = `the event ${name} of ${engine.name} is not exposed to users`;
    throw withEffect(new CoterieError('COTERIE_E_CALL_FORBIDDEN', message), false);
  };
  const baseWith = (options: ClientOptions): Omit<ClientBase, 'withOptions'> => ({
    call: (name, ...args) => caller.call(name, args, options),
    on(name, listener, onError) {
      checkArgument('listener', listener, 'function');
      if (onError) checkArgument('onError', onError, 'function');
      try {
        return subscriptions.on(name, receiverOf(name, options), listener, onError);
      } catch (error) {
        if (onError === undefined) throw error;
        queueMicrotask(() => onError(error as Error));
        return () => undefined;
      }
    },
    events(name) {
      const loop = subscriptions.loop(name, receiverOf(name, options));
      if (caller.isClosed) subscriptions.end(undefined);
      return loop;
    },
    onResync: (listener) => subscriptions.onResync(checkArgument('listener', listener, 'function')),
    close: () => caller.close(),
    [Symbol.asyncDispose]: () => caller.close(),
  });
  const queries = new Set(engine.queries);
  const methodOf = (name: string, options: ClientOptions): object => {
    const method = (...args: unknown[]) => caller.call(name, args, options);
    const watch = (...args: unknown[]) => caller.watch(name, args, options);
    return queries.has(name) ? Object.assign(method, { watch }) : method;
  };
  const names = new Set<Key>([...engine.commands, ...queries]);
  const keys = new Set(['withOptions', ...names, ...Reflect.ownKeys(baseWith({}))]);
  const viewWith = (options: ClientOptions): object => {
    const base = baseWith(options);
    return lazyObject(keys, (key) => {
      if (Object.hasOwn(base, key)) return Reflect.get(base, key);
      // A definition with `state` may have a command named `withOptions`.
      if (names.has(key)) return methodOf(key as string, options);
      return (more: CallOptions) => viewWith({ ...options, ...checked(engine.name, more) });
    });
  };
  // The client itself is made only once, and its calls need not pass through a proxy.
  return { ...viewWith({}) } as EngineClient<D>;
}

/** Converts a numeric string. A timeout of NaN is left to the check of the range. */
function timeoutOf(engine: string, { timeout }: Pick<CallOptions, 'timeout'>): number | undefined {
  if (timeout === undefined || timeout === null) return undefined;
  const milliseconds = Number.isNaN(timeout) ? timeout : checkArgument('timeout', timeout, 'number');
  if (!(milliseconds > 0)) throw argumentOutOfRange(`${engine}: a timeout of ${timeout} ms`);
  return milliseconds;
}

function checked(engine: string, given: CallOptions): ClientOptions {
  checkOptions(given, CALL_OPTIONS, false, OTHER_CALL_OPTIONS);
  const options = 'timeout' in given ? { ...given, timeout: timeoutOf(engine, given) } : given;
  if (options.operator !== undefined && !isOperatorName(options.operator))
    throw invalidArgument(`${engine}: an operator has 1 to 100 printable ASCII characters, and no blanks`);
  // `auth: undefined` is refused: a missing user must not become a program with all rights.
  // The copy in `options` lacks the getters of a class.
  if (!('auth' in given)) return options;
  const identity = checkIdentity(given.auth);
  return { ...options, auth: readValue(identity) as Identity, identity };
}
