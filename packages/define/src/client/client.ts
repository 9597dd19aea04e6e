import { CoterieError } from '@coterie/contract';
import { withEffect } from '@coterie/contract/client';
import { argumentOutOfRange, checkArgument, checkOptions, invalidArgument } from '@coterie/contract/portable';
import type { Receiver } from './audience.js';
import { Caller } from './caller.js';
import type { CallOptions, ClientOptions } from './calls.js';
import type { EngineDefinition, EngineDescription, EventTypes, PayloadOf } from '../definition/spec.js';
import type { ClientHost } from './host.js';
import { Subscriptions } from './subscriptions.js';
import { filterOf } from '../definition/exposure.js';
import { checkIdentity, type Identity } from '../definition/identity.js';
import { isOperatorName } from '../wire/index.js';
import { readValue } from '../wire/values.js';

export type { CallOptions };

const DEFAULT_TIMEOUT_MS = 30_000;
const CALL_OPTIONS = [
  'auth',
  'timeout',
  'signal',
  'idempotencyKey',
  'idempotencyExpires',
  'linearizable',
  'inline',
  'independent',
  'stale',
  'trace',
  'operator',
];

/** The options of `use`, which apply to all calls of the client. */
export interface UseOptions {
  /**
   * Milliseconds for which a call waits for quorum, a connection and its answer. Then it fails with
   * `COTERIE_E_CALL_TIMEOUT`. Default 30,000.
   */
  readonly timeout?: number;
  /**
   * Whether a call that would wait for an index or a trial fails with `COTERIE_E_CALL_BLOCKED`, so that it
   * does not delay later calls. Default false.
   */
  readonly failWhenBlocked?: boolean;
  /**
   * Whether the error of a call has the stack of its call site. Default true. Every call has to capture it, so a busy
   * adapter or gateway, whose calls all come from one place, saves CPU time with false.
   */
  readonly callSites?: boolean;
}

/** What every client has besides the commands and queries of its engine. */
export interface ClientBase<E = EventTypes, U = Identity> extends AsyncDisposable {
  /** Calls a command or a query by its name. */
  call(name: string, ...args: unknown[]): Promise<unknown>;
  /**
   * Returns a view of this client whose calls have these options:
   * `bank.withOptions({ idempotencyKey }).pay(30)`.
   * @throws TypeError for an unknown option or an invalid `auth`, and RangeError unless `timeout` is positive
   */
  withOptions(options: CallOptions<U>): this;
  /**
   * Calls `listener` for each event of this name from now on. Returns a function that removes the listener.
   * @param onError gets the error if the listener is refused permanently, which also removes it
   * @throws Error if the event is unknown or not exposed to the user, and there is no `onError`
   */
  on<K extends keyof E & string>(
    name: K,
    listener: (payload: PayloadOf<E[K]>) => void,
    onError?: (error: Error) => void,
  ): () => void;
  /**
   * Like {@link on}, for `for await`. The loop ends when the client closes. It throws if the daemon refuses
   * the client permanently, and `COTERIE_E_CLIENT_OVERFLOW` if more than 8,192 events are unread.
   */
  events<K extends keyof E & string>(name: K): AsyncIterableIterator<PayloadOf<E[K]>, undefined>;
  /**
   * Calls `listener` after each reconnection, and when events were lost in a change of the ring. `gone` may
   * have run for this client: restore what it has removed, and reread the data that you follow by events.
   * Returns a function that removes the listener.
   */
  onResync(listener: () => void): () => void;
  /** Closes the client. Pending calls fail with `COTERIE_E_CLIENT_CLOSED`. */
  close(): Promise<void>;
}

/** The client of a definition: `EngineClient<typeof limiter>`. */
export type EngineClient<D extends EngineDescription = EngineDescription> =
  D extends EngineDefinition<unknown, infer Calls, infer E, infer U> ? Calls & ClientBase<E, U> : ClientBase;

/**
 * Like `use`, but with the connections and the clock of `host`. The testkit makes its clients with this.
 * @throws RangeError unless `timeout` is positive
 */
export function clientOn<D extends EngineDescription>(
  engine: D,
  host: ClientHost,
  useOptions: UseOptions = {},
): EngineClient<D> {
  const { timeout = DEFAULT_TIMEOUT_MS, failWhenBlocked = false, callSites = true } = withTimeout(useOptions);
  if (!(timeout > 0)) throw argumentOutOfRange(`${engine.name}: a timeout of ${timeout} ms`);
  const subscriptions = new Subscriptions();
  const caller = new Caller(engine, host, subscriptions, timeout, failWhenBlocked, callSites);
  subscriptions.changed = () => caller.subscribe();
  /** @throws TypeError or CoterieError unless the client may listen */
  const receiverOf = (name: string, { auth }: ClientOptions): Receiver | undefined => {
    if (auth === undefined) {
      if (engine.events.includes(name)) return undefined;
      throw Object.assign(new TypeError(`${engine.name} has no event ${name}`), {
        code: 'COTERIE_E_CALL_INVALID',
      });
    }
    const filter = filterOf(engine.exposed, name);
    if (filter !== undefined) return { auth, filter };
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
  const methodOf = (name: string, options: ClientOptions): object => {
    const method = (...args: unknown[]) => caller.call(name, args, options);
    const watch = (...args: unknown[]) => caller.watch(name, args, options);
    return engine.queries.includes(name) ? Object.assign(method, { watch }) : method;
  };
  const names = [...engine.commands, ...engine.queries];
  const clientWith = (options: ClientOptions): object => {
    // This comes first, because a definition with `state` may have a command of this name.
    const client: Record<string, object> = {
      withOptions: (more: CallOptions) =>
        clientWith({ ...options, ...checked(engine.name, withTimeout(more)) }),
    };
    for (const name of names) client[name] = methodOf(name, options);
    return Object.assign(client, baseWith(options));
  };
  return clientWith({}) as EngineClient<D>;
}

/** Checks the options, and converts a numeric string. A timeout of NaN is left to the check of the range. */
function withTimeout<T extends Pick<CallOptions, 'timeout'>>(options: T): T {
  return checkOptions(options, Number.isNaN(options?.timeout) ? {} : { timeout: 'number' });
}

/** A misspelt option would silently lose its guarantee. */
function checked(engine: string, options: CallOptions): ClientOptions {
  const unknown = Object.keys(options).find((key) => !CALL_OPTIONS.includes(key));
  if (unknown !== undefined)
    throw invalidArgument(`${engine}: "${unknown}" is not one of ${CALL_OPTIONS.join(', ')}`);
  if (!((options.timeout ?? 1) > 0))
    throw argumentOutOfRange(`${engine}: a timeout of ${options.timeout} ms`);
  checkOptions(options, { stale: 'flag', independent: 'flag' });
  if (options.operator !== undefined && !isOperatorName(options.operator))
    throw invalidArgument(`${engine}: an operator has 1 to 100 printable ASCII characters, and no blanks`);
  // `auth: undefined` is refused: a missing user must not become a program with all rights.
  if (!('auth' in options)) return options;
  const identity = checkIdentity(options.auth);
  return { ...options, auth: readValue(identity) as Identity, identity };
}
