import { Caller } from './caller.js';
import type { CallOptions } from './calls.js';
import type { EngineDefinition, EngineDescription, EventTypes, PayloadOf } from './definition.js';
import type { ClientHost } from './host.js';
import { Subscriptions } from './subscriptions.js';

export type { CallOptions };

const DEFAULT_TIMEOUT_MS = 30_000;
const CALL_OPTIONS = ['timeout', 'signal', 'idempotencyKey', 'idempotencyExpires', 'linearizable', 'inline'];

export interface UseOptions {
  /** Milliseconds for which a call waits for quorum, a connection and its answer. Default 30,000. */
  readonly timeout?: number;
  /** A call that has to wait for an index or a trial fails with `COTERIE_E_CALL_BLOCKED`, and so holds up no later ones. */
  readonly failWhenBlocked?: boolean;
}

/** What every client has besides the commands and queries of its engine. */
export interface ClientBase<E = EventTypes> extends AsyncDisposable {
  /** Calls a command or a query by its name. */
  call(name: string, ...args: unknown[]): Promise<unknown>;
  /** The same client, with options for the calls made through the result: `bank.withOptions({ idempotencyKey }).pay(30)`. */
  withOptions(options: CallOptions): this;
  /** Calls `listener` for each such event from now on. Returns the function that removes it. */
  on<K extends keyof E & string>(name: K, listener: (payload: PayloadOf<E[K]>) => void): () => void;
  /** As {@link on}, for `for await`. The loop ends with the client, and throws if the daemon refuses it for good. */
  events<K extends keyof E & string>(name: K): AsyncIterableIterator<PayloadOf<E[K]>, undefined>;
  /**
   * Calls `listener` after each reconnection, and when events were lost in a change of the ring. `gone` may have run for this
   * client: announce again what it has removed, and read again what you follow by events.
   */
  onResync(listener: () => void): () => void;
  /** Calls that still wait fail with COTERIE_E_CLIENT_CLOSED. */
  close(): Promise<void>;
}

/** The client of a definition: `EngineClient<typeof limiter>`. */
export type EngineClient<D extends EngineDescription = EngineDescription> =
  D extends EngineDefinition<unknown, infer Calls, infer E> ? Calls & ClientBase<E> : ClientBase;

/** As `use`, on other connections and clocks than real ones. The testkit makes its clients so. */
export function clientOn<D extends EngineDescription>(
  engine: D,
  host: ClientHost,
  { timeout = DEFAULT_TIMEOUT_MS, failWhenBlocked = false }: UseOptions = {},
): EngineClient<D> {
  if (!(timeout > 0)) throw new RangeError(`${engine.name}: a timeout of ${timeout} ms`);
  const subscriptions = new Subscriptions();
  const caller = new Caller(engine, host, subscriptions, timeout, failWhenBlocked);
  subscriptions.changed = () => caller.subscribe();
  const declared = (name: string): string => {
    if (engine.events.includes(name)) return name;
    throw new TypeError(`${engine.name} has no event ${name}`);
  };
  const base: Omit<ClientBase, 'call' | 'withOptions'> = {
    on: (name, listener) => subscriptions.on(declared(name), listener),
    events: (name) => {
      const loop = subscriptions.loop(declared(name));
      if (caller.isClosed) subscriptions.end(undefined);
      return loop;
    },
    onResync: (listener) => subscriptions.onResync(listener),
    close: () => caller.close(),
    [Symbol.asyncDispose]: () => caller.close(),
  };
  const methodOf = (name: string, options: CallOptions): object => {
    const method = (...args: unknown[]) => caller.call(name, args, options);
    const watch = (...args: unknown[]) => caller.watch(name, args, options.signal);
    return engine.queries.includes(name) ? Object.assign(method, { watch }) : method;
  };
  const names = [...engine.commands, ...engine.queries];
  const clientWith = (options: CallOptions): object => ({
    // First, because a definition with `state` may have a command of this name.
    withOptions: (more: CallOptions) => clientWith({ ...options, ...checked(engine.name, more) }),
    ...Object.fromEntries(names.map((name) => [name, methodOf(name, options)])),
    call: (name: string, ...args: unknown[]) => caller.call(name, args, options),
    ...base,
  });
  return clientWith({}) as EngineClient<D>;
}

/** A misspelt option would silently lose its guarantee. */
function checked(engine: string, options: CallOptions): CallOptions {
  const unknown = Object.keys(options).find((key) => !CALL_OPTIONS.includes(key));
  if (unknown !== undefined)
    throw new TypeError(`${engine}: "${unknown}" is not one of ${CALL_OPTIONS.join(', ')}`);
  if (!((options.timeout ?? 1) > 0)) throw new RangeError(`${engine}: a timeout of ${options.timeout} ms`);
  return options;
}
