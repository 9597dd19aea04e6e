import type { FailurePolicy, Injectable, Plugin, Token } from '@coterie/contract';
import type { ActionOptions } from './action.js';
import type { ReadonlyTablesOf, RowsOf, TablesOf } from './table.js';
import type { Exposure } from './exposure.js';
import type { Identity, IdentityType } from './identity.js';

declare const carries: unique symbol;

/** Declares an event whose payload is a `T`. {@link event} returns it. */
export interface EventType<T> {
  readonly [carries]?: T;
}

/** Declares an event and the type of its payload, for `events` of a definition: `{ joined: event<string>() }`. */
export function event<T = void>(): EventType<T> {
  return {};
}

export type EventTypes = Readonly<Record<string, EventType<unknown>>>;
export type PayloadOf<E> = E extends EventType<infer T> ? T : never;
export type SettingValues = Readonly<Record<string, string | number | boolean>>;
export type Tokens = Readonly<Record<string, Token<unknown>>>;
/** The objects that the tokens `I` of `inject` add to a context. */
export type Injected<I> = { readonly [K in keyof I]: I[K] extends Token<infer T> ? T : never };
/** The settings `T`, with the literal types of their defaults widened to string, number and boolean. */
export type Widened<T> = {
  readonly [K in keyof T]: T[K] extends string ? string : T[K] extends number ? number : boolean;
};

// Parameters without an annotation, as in JavaScript, take their type from here.
// oxlint-disable-next-line typescript/no-explicit-any
export type Handlers<Context> = Readonly<Record<string, (context: Context, ...args: any[]) => unknown>>;

/** The first parameter of a query of an engine with `state`. A query must not change the state. */
export interface QueryContext<S, T = unknown> {
  readonly state: S;
  /**
   * The engine's time, in milliseconds since 1970. In commands it is the same on all members, and goes back
   * only if an operator resets the clock.
   */
  readonly now: number;
  /** The engine's section of corosync.conf. All members use the section of the node that started or reloaded last. */
  readonly settings: T;
}

/** The first parameter of a command of an engine with `state`. Its values are the same on every member. */
export interface CommandContext<
  S,
  N extends string = string,
  E = EventTypes,
  T = unknown,
> extends QueryContext<S, T> {
  /** The id of the calling client. Empty in a command that a timer runs. */
  readonly caller: string;
  /** Like `Math.random`, but with the same numbers on every member. Not for secrets. */
  readonly random: () => number;
  /**
   * Schedules a command to run once, after at least `milliseconds`. Returns the timer's number, for `cancel`.
   * @throws RangeError if the delay is not finite
   */
  readonly after: (milliseconds: number, command: N, ...args: unknown[]) => number;
  /** Cancels a timer. Returns false if the timer has already run or been cancelled. */
  readonly cancel: (timer: number) => boolean;
  /**
   * Sends an event to the listening clients on all nodes, as soon as the command is safe.
   * @throws TypeError if `events` does not declare the event
   */
  readonly emit: <K extends keyof E & string>(
    name: K,
    ...payload: undefined extends PayloadOf<E[K]> ? [payload?: PayloadOf<E[K]>] : [payload: PayloadOf<E[K]>]
  ) => void;
}

/**
 * A Standard Schema (Zod, Valibot, ArkType) that validates synchronously, or a JSON Schema. `true` accepts
 * any value.
 */
export type ArgumentSchema = object | true;

/**
 * The argument of `defineEngine` for an engine with `state`. Handlers are synchronous, and commands may use
 * only their context and arguments.
 */
export interface EngineSpec<S, N extends string, C, Q, E, T, I, Old> {
  /** The engine's name: a lower-case letter, then 1 to 39 of a-z, 0-9 and `-`. */
  readonly name: string;
  /** The service number, 1024 to 65535. Default: `serviceOf(name)`. */
  readonly service?: number;
  /** Returns the initial state: a new object of plain data, which commands change in place. */
  readonly state: () => S;
  /**
   * The handlers that change the state. Every member runs them, in the same order. The caller gets what they
   * return or throw.
   */
  readonly commands: C & Readonly<Record<N, unknown>>;
  /** The handlers that only read. They run on the caller's node, on its copy of the state. */
  readonly queries?: Q;
  /** The events that commands may emit: `{ joined: event<string>() }`. */
  readonly events?: E;
  /** Runs as a command when `caller` has closed its client or lost its connection, or its node has left. */
  readonly gone?: NoInfer<(context: CommandContext<S, N, E, Widened<T>> & Injected<I>) => void>;
  /** A schema for each argument, by the name of the command or query. */
  readonly schemas?: NoInfer<{ readonly [K in N | keyof Q]?: readonly ArgumentSchema[] }>;
  /** The keys of the engine's section in corosync.conf, with their defaults. */
  readonly settings?: T;
  /**
   * The settings that are secret. They are neither replicated nor stored: an action gets the values of its node, and
   * all other handlers get the defaults.
   */
  readonly secrets?: NoInfer<readonly (keyof T & string)[]>;
  /** Adds objects of the executive or of other plugins to the context, by token: `{ log: Logger }`. */
  readonly inject?: I;
  /** Whether the data survives a stop of all nodes. Default false. See docs/reference/durable.md. */
  readonly durable?: boolean;
  /** The version of this definition, 1 to 255. Default: 1, or one more than that of `upgrade.from`. */
  readonly version?: number;
  /**
   * The previous version, and the function that converts its state. That version runs until every member has
   * this one. Then all migrate, at the same point in the message order.
   */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<S>;
  };
  /** What happens if the engine as a whole fails. A command that throws is not such a failure. Default `disable`. */
  readonly onFailure?: FailurePolicy;
  /**
   * Milliseconds of CPU time after which the watchdog stops commands as an endless loop. At least 500.
   * Default 10,000.
   */
  readonly handlerTimeout?: number;
}

/** The part of a context that names the end user of a call. */
export interface AuthContext<U = Identity> {
  /** The end user. Undefined if the call comes from a program, an operator's token, a timer or an action. */
  readonly auth?: U | undefined;
}

/** The first parameter of a query of an engine with the tables `B`. */
export type ReadContext<B, T = unknown, U = Identity> = ReadonlyTablesOf<B> &
  Omit<AuthContext<U>, keyof B> &
  Omit<QueryContext<never, T>, 'state'>;

/** The first parameter of a command of an engine with the tables `B` and the internal commands and actions `P`. */
export type TransactionContext<
  B,
  P = Record<never, never>,
  E = EventTypes,
  T = unknown,
  U = Identity,
> = TablesOf<B> &
  Omit<AuthContext<U>, keyof B> &
  Omit<CommandContext<never, never, E, T>, 'state' | 'random' | 'after' | 'cancel'> & {
    /**
     * Cancels a timer, or the further attempts of a job. With `abort`, it also aborts the signal of an attempt that is
     * running. Returns false if there was nothing to cancel.
     */
    readonly cancel: ((timer: number, options: { readonly abort?: boolean }) => boolean) &
      ((timer: number) => boolean);
    /**
     * Schedules an internal command or an action, to run after at least `milliseconds`. Returns the timer's
     * number, for `cancel`.
     * @throws RangeError if the delay is not finite
     */
    readonly after: <K extends keyof P>(
      milliseconds: number,
      command: K,
      ...args: ArgumentsOf<P[K]>
    ) => number;
  };

/** Like `unknown`, but does not absorb the other types of a union. */
export type Anything = NonNullable<unknown> | null | undefined | void;

/**
 * The `then` of what the handlers `H` return, or unknown. The condition always holds: any other would stay unresolved
 * in a generic function, and refuse its handlers. `Any` is a parameter, so that it is not resolved before the call.
 */
type ThenOf<H, Any> = { of: H } extends {
  of: Record<string, (...args: never) => { then: infer Then } | Any> | Any;
}
  ? Then
  : never;

/** Makes the compiler refuse those of the handlers `H` that return a promise. */
type Synchronous<H, Any> =
  ThenOf<H, Any> extends (...args: never) => unknown
    ? {
        readonly [K in keyof H]: H[K] extends (...args: never) => Promise<unknown>
          ? 'a handler must be synchronous: move what it awaits into actions'
          : unknown;
      }
    : unknown;

type ArgumentsOf<H> = H extends (context: never, ...args: infer A) => unknown ? A : unknown[];

/**
 * The first parameter of an action of an engine with the internal commands `P`, and the commands and queries `Names`.
 */
export interface ActionContext<P = Record<never, never>, T = unknown, Names extends string = string & {}> {
  /** The unique id of this scheduled action, which is the same in each attempt. Use it as an idempotency key. */
  readonly id: string;
  /** The number of this attempt, from 1. It also counts interrupted attempts, so it can exceed `maxAttempts`. */
  readonly attempt: number;
  /** Aborts when the attempt ends, times out or is cancelled with `abort`, and when its node stops or loses quorum. */
  readonly signal: AbortSignal;
  readonly settings: T;
  /** Calls a command or a query of this engine. Internal commands are allowed. */
  call<K extends (keyof P & string) | Names>(
    name: K,
    ...args: K extends keyof P ? ArgumentsOf<P[K]> : unknown[]
  ): Promise<unknown>;
  /** Calls a command or a query whose name is only known at run time. */
  call<S extends string>(name: string extends S ? S : never, ...args: unknown[]): Promise<unknown>;
  /** Returns a client of another engine on this node. Its calls are aborted when the attempt ends. */
  readonly use: <Calls>(engine: EngineDefinition<unknown, Calls>) => Calls & OptionsOf<Calls>;
}

interface OptionsOf<Calls> {
  withOptions(options: {
    readonly auth?: Identity;
    readonly idempotencyKey?: string;
    readonly linearizable?: boolean;
  }): Calls;
}

/** What end users may call and listen to, in an engine with the commands and queries `Names` and the events `E`. */
export interface ExposeSpec<U, Names, E> {
  /** The type of `auth` in the context: `identity<Customer>()`. */
  readonly auth?: IdentityType<U>;
  /** The commands and queries that every end user may call. Their handlers must check `auth`. */
  readonly calls?: NoInfer<readonly Names[]>;
  /**
   * The events that end users may listen to. With `true`, all users receive the event. With
   * `{ owner: 'id' }`, only those whose `id` is the payload's `owner`. A list on either side matches by any
   * item.
   */
  readonly events?: NoInfer<{
    readonly [K in keyof E]?: true | { readonly [F in keyof PayloadOf<E[K]>]?: keyof U & string };
  }>;
}

/**
 * The argument of `defineEngine` for an engine with tables. Handlers are synchronous. A handler may run
 * several times for one call, and only its last run counts.
 */
export interface TablesSpec<
  B,
  N extends string,
  P,
  C,
  Q,
  E,
  T,
  I,
  Old,
  M extends string = never,
  A = unknown,
  U = Identity,
  Commands extends string = never,
  Queries extends string = never,
  Any = Anything,
> extends Pick<
  EngineSpec<never, never, never, Q, E, T, I, never>,
  'name' | 'service' | 'events' | 'settings' | 'secrets' | 'inject' | 'durable' | 'version' | 'onFailure'
> {
  /** The tables, each of which becomes a property of the context: `{ accounts: table<Account>() }`. */
  readonly tables: B;
  /**
   * Commands for timers and actions, which no client can call. Write them above `commands`, so that the
   * compiler checks the arguments of `after`.
   */
  readonly internal?: P &
    NoInfer<Synchronous<P, Any>> &
    Readonly<Record<N, unknown>> &
    Handlers<NoInfer<TransactionContext<B, Record<N | M, unknown>, E, Widened<T>, U> & Injected<I>>>;
  /**
   * Async functions that may do I/O, scheduled with `after`. An action starts on one node when the command
   * that scheduled it is safe, and is retried until it succeeds, throws a `TerminalError` or reaches
   * `maxAttempts`. Write them between `internal` and `commands`.
   */
  readonly actions?: A &
    Readonly<Record<M, unknown>> &
    Handlers<NoInfer<ActionContext<P, Widened<T>, N | Commands | Queries | keyof Migratable> & Injected<I>>>;
  /** The timeout, the concurrency and the backoff of actions, by name. */
  readonly actionOptions?: NoInfer<{ readonly [K in M]?: ActionOptions }>;
  /**
   * Cron schedules for commands and actions without arguments: `{ report: '0 3 * * *' }`. Times are UTC
   * unless a zone is given: `CRON_TZ=Europe/Oslo 0 3 * * *`.
   */
  readonly cron?: NoInfer<{ readonly [K in N | M | keyof C]?: string }>;
  /**
   * The number of failed attempts after which a timer, cron job or action of this name waits for an operator.
   * Default: no limit.
   */
  readonly maxAttempts?: NoInfer<{ readonly [K in N | M | keyof C]?: number }>;
  /**
   * Time limits for long queries by name, in place of `handlerTimeout`: 10 to 600,000 ms. These queries share
   * a separate thread, so they delay neither commands nor short queries.
   */
  readonly queryTimeout?: NoInfer<{ readonly [K in keyof Q]?: number }>;
  /**
   * The handlers that write. Each call is a serialisable transaction on its caller's node, and is rolled back
   * if it throws.
   */
  readonly commands: C &
    NoInfer<Synchronous<C, Any>> &
    Readonly<Record<Commands, unknown>> &
    Handlers<NoInfer<TransactionContext<B, P & A & Record<N | M, unknown>, E, Widened<T>, U> & Injected<I>>>;
  /** The handlers that only read. They run on the caller's node, on its copy of the tables. */
  readonly queries?: Q & NoInfer<Synchronous<Q, Any>> & Readonly<Record<Queries, unknown>>;
  /** The calls and events that end users may use. Default: none. */
  readonly expose?: ExposeSpec<U, Commands | Queries, E>;
  /**
   * A schema for the result, by the name of the command or query. OpenAPI shows it, and a call fails if its
   * result does not match.
   */
  readonly returns?: NoInfer<{ readonly [K in keyof C | keyof Q]?: ArgumentSchema }>;
  /** Runs as a command when `caller` has closed its client or lost its connection, or its node has left. */
  readonly gone?: NoInfer<
    (context: TransactionContext<B, P & A & Record<N | M, unknown>, E, Widened<T>, U> & Injected<I>) => void
  >;
  /**
   * A schema for each argument, by the name of the command or query. A call is refused if its schema would
   * drop a field.
   */
  readonly schemas?: NoInfer<{ readonly [K in keyof C | keyof Q]?: readonly ArgumentSchema[] }>;
  /**
   * The limit for the serialised bytes of all rows, indexes and timers. A command that would exceed it fails
   * with `COTERIE_E_CALL_FULL`. Idempotency keys have a separate limit. Default 256 MiB.
   */
  readonly maxBytes?: number;
  /**
   * Milliseconds after which a handler is stopped, and its call fails with `COTERIE_E_CALL_TIME_LIMIT`. A
   * command blocks the ring while it runs. 10 to 60,000, or Infinity. Default 250.
   */
  readonly handlerTimeout?: number;
  /** Takes over the data of a definition with `state`, which stays in force until `migrate` is called. */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<RowsOf<B>>;
  };
}

/** The method that the client of every engine with tables has. */
export interface Migratable {
  /**
   * Starts the migrations that the code has and the data lacks. Earlier code cannot run afterwards. The call
   * fails unless every node runs this code. Call it again to learn whether migrations and new indexes are
   * done.
   */
  migrate(): Promise<'running' | 'done'>;
}

/** What a client needs to know about an engine. Every definition is one, and `describeEngine` fetches one. */
export interface EngineDescription {
  readonly name: string;
  readonly service: number;
  readonly commands: readonly string[];
  readonly queries: readonly string[];
  readonly events: readonly string[];
  /** The names of the tables. Absent for an engine with `state`. */
  readonly tables?: readonly string[];
  /** The number of parameters of each command and query, up to the first default and without the context. */
  readonly arity: Readonly<Record<string, number>>;
  /**
   * A JSON Schema for each argument of the commands and queries that have `schemas`. Only `describeEngine`
   * sets this.
   */
  readonly argumentSchemas?: Readonly<Record<string, readonly object[]>>;
  /** The number of leading arguments that a call must have, for each method with schemas. */
  readonly requiredArguments?: Readonly<Record<string, number>>;
  /** A JSON Schema for each result that `returns` describes. Only `describeEngine` sets this. */
  readonly resultSchemas?: Readonly<Record<string, object>>;
  /** What end users may use. Absent if the definition has no `expose`. */
  readonly exposed?: Exposure;
}

declare const typed: unique symbol;

/** What `defineEngine` returns: a plugin, and the description from which `use` makes a typed client. */
export interface EngineDefinition<S = unknown, Calls = unknown, E = unknown, U = unknown>
  extends Plugin, EngineDescription {
  readonly [typed]?: { readonly calls: Calls; readonly events: E; readonly auth: U };
  /** The engine's class, for `engines` of `definePlugin`, and for tests: `node.engine(limiter.engine).state`. */
  readonly engine: Injectable<{ readonly state: S }>;
  /** The definition itself, so that it has the shape that the testkit expects of a plugin. */
  readonly plugin: Plugin;
  /** The range of versions that this definition can run. */
  readonly wire: { readonly min: number; readonly max: number };
  readonly durable: boolean;
  /** The JSON Schema of the engine's section in corosync.conf. Absent if the engine has no settings. */
  readonly schema?: { readonly type: 'object'; readonly properties: Readonly<Record<string, object>> };
  /** The key `coterie` of a package.json, without `entry`, `sdk` and `config`. */
  readonly manifest: {
    readonly manifest: 1;
    readonly kind: 'engine';
    readonly name: string;
    readonly service: { readonly number: number; readonly wire: EngineDefinition['wire'] };
  };
  /** The URL of the module that has called `defineEngine`, for another thread to import. */
  readonly module: string | undefined;
}

/** The client methods for the handlers `H`: they take no context, and return promises. */
export type CallsOf<H> = {
  readonly [K in keyof H]: H[K] extends (context: never, ...args: infer A) => infer R
    ? (...args: A) => Promise<R extends { by: (...fields: never) => unknown } ? void : R>
    : never;
} & {};

/** Adds `watch` to the client method of each query in `Q`. */
export type WatchesOf<Q> = {
  readonly [K in keyof Q]: Q[K] extends (context: never, ...args: infer A) => infer R
    ? Watchable<A, R>
    : never;
};

/** The client method of a query, which can also be watched as a live query. */
export interface Watchable<Args extends unknown[] = unknown[], Result = unknown> {
  /**
   * Yields the query's current result, and then each changed result. A slow consumer gets only the latest. If
   * the query throws, so does the iterator.
   */
  watch(...args: Args): AsyncIterableIterator<Result, undefined>;
}
