import type { FailurePolicy, Injectable, Plugin, Token } from '@coterie/contract';
import type { ActionOptions } from './action.js';
import type { ReadonlyTablesOf, RowsOf, TablesOf } from './table.js';
import type { Exposure } from './exposure.js';
import type { Identity, IdentityType } from './identity.js';

declare const carries: unique symbol;

/** The declaration of an event whose payload has the type `T`. Create it with {@link event}. */
export interface EventType<T> {
  readonly [carries]?: T;
}

/**
 * Declares an event and the type of its payload. Use it in the `events` of a definition, for example
 * `{ joined: event<string>() }`.
 */
export function event<T = void>(): EventType<T> {
  return {};
}

export type EventTypes = Readonly<Record<string, EventType<unknown>>>;
export type PayloadOf<E> = E extends EventType<infer T> ? T : never;
export type SettingValues = Readonly<Record<string, string | number | boolean>>;
export type Tokens = Readonly<Record<string, Token<unknown>>>;
/** The properties that the `inject` option adds to a handler's context. `I` maps each property name to a token. */
export type Injected<I> = { readonly [K in keyof I]: I[K] extends Token<infer T> ? T : never };
/** The settings `T`, with the literal types of their defaults widened to string, number and boolean. */
export type Widened<T> = {
  readonly [K in keyof T]: T[K] extends string ? string : T[K] extends number ? number : boolean;
};

// Parameters without an annotation, as in JavaScript, take their type from here.
// oxlint-disable-next-line typescript/no-explicit-any
export type Handlers<Context> = Readonly<Record<string, (context: Context, ...args: any[]) => unknown>>;

/**
 * The context that a query of an engine with `state` receives as its first argument. A query must not change the state.
 */
export interface QueryContext<S, T = unknown> {
  readonly state: S;
  /**
   * The engine's time, in milliseconds since 1970. A command sees the same time on every node, and that time goes
   * backwards only if an operator resets the clock.
   */
  readonly now: number;
  /**
   * The settings from the engine's section of corosync.conf. All nodes use the settings of the node that most recently
   * started or reloaded its configuration.
   */
  readonly settings: T;
}

/**
 * The context that a command of an engine with `state` receives as its first argument. Its values are the same on every
 * node.
 */
export interface CommandContext<
  S,
  N extends string = string,
  E = EventTypes,
  T = unknown,
> extends QueryContext<S, T> {
  /** The id of the calling client. It is an empty string if a timer runs the command. */
  readonly caller: string;
  /** Works like `Math.random`, but returns the same numbers on every node. Do not use it to generate secrets. */
  readonly random: () => number;
  /**
   * Schedules a command to run once, after a delay of at least `milliseconds`. Returns the timer's number, which you
   * can pass to `cancel`.
   * @throws RangeError if the delay is not finite
   */
  readonly after: (milliseconds: number, command: N, ...args: unknown[]) => number;
  /** Cancels a timer. Returns false if the timer has already run or been cancelled. */
  readonly cancel: (timer: number) => boolean;
  /**
   * Sends an event to the listening clients on all nodes as soon as the command is safe. A command is safe when all
   * ring members have received it and, if the engine is durable, a majority has stored it.
   * @throws TypeError if the event is not declared in `events`
   */
  readonly emit: <K extends keyof E & string>(
    name: K,
    ...payload: undefined extends PayloadOf<E[K]> ? [payload?: PayloadOf<E[K]>] : [payload: PayloadOf<E[K]>]
  ) => void;
}

/**
 * The schema of an argument or result: either a JSON Schema, or a Standard Schema (Zod, Valibot, ArkType) that
 * validates synchronously. The schema `true` accepts any value.
 */
export type ArgumentSchema = object | true;

/**
 * The argument of `defineEngine` for an engine with `state`. Such a definition serves only as `upgrade.from`: a node
 * replays its stored commands, and then converts the state to tables.
 */
export interface EngineSpec<S, N extends string, C, Q, E, T, I, Old, Secret extends string = never> {
  /**
   * The engine's name, which is 2 to 40 characters long. It starts with a lower-case letter, and may contain only a-z,
   * 0-9 and `-`.
   */
  readonly name: string;
  /** The service number, 1024 to 65535. Default: `serviceOf(name)`. */
  readonly service?: number;
  /**
   * Returns the initial state, which must be a new object that contains only plain data. Commands modify this object in
   * place. See docs/reference/sdk-state.md for the way to tables.
   */
  readonly state: () => S;
  /**
   * The handlers that change the state. Every node runs the same commands in the same order. The caller receives the
   * value that the handler returns, or the error that it throws.
   */
  readonly commands: C & Readonly<Record<N, unknown>>;
  /**
   * The handlers that only read the state. A query runs on the caller's node and reads that node's copy of the state.
   */
  readonly queries?: Q;
  /** The events that commands may emit: `{ joined: event<string>() }`. */
  readonly events?: E;
  /**
   * A handler that runs as a command when the client identified by `caller` has closed or lost its connection, or when
   * that client's node has left the ring.
   */
  readonly gone?: NoInfer<(context: CommandContext<S, N, E, Widened<Omit<T, Secret>>> & Injected<I>) => void>;
  /**
   * Maps the name of a command or query to a list that contains one schema for each argument, or to `true`, which
   * accepts any arguments.
   */
  readonly schemas?: NoInfer<{ readonly [K in N | keyof Q]?: readonly ArgumentSchema[] | true }>;
  /** The settings that the engine's section in corosync.conf may contain, with their default values. */
  readonly settings?: T;
  /**
   * The names of the settings that are secret. Secret values are neither replicated nor stored. An action receives the
   * values that are configured on its own node. All other handlers lack these settings, and reading one throws.
   */
  readonly secrets?: readonly Secret[] & NoInfer<readonly (keyof T & string)[]>;
  /**
   * Dependencies to add to the handlers' context. Each property contains the token of an object that the executive or
   * another plugin provides, for example `{ log: Logger }`.
   */
  readonly inject?: I;
  /**
   * Whether the state was stored on disk. If it was, the definition with tables must be durable too.
   */
  readonly durable: boolean;
  /** The version of this definition, from 1 to 255. Default: 1, or the version of `upgrade.from` plus 1. */
  readonly version?: number;
  /**
   * The previous version of the definition, and a function that converts its state.
   */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<S>;
  };
  /**
   * What the node does if the engine as a whole fails. An error that a command throws does not count as such a failure.
   * Default: `disable`.
   */
  readonly onFailure?: FailurePolicy;
  /**
   * The CPU time, in milliseconds, after which the watchdog assumes that commands are in an endless loop and stops
   * them. The minimum is 500. Default: 10,000.
   */
  readonly handlerTimeout?: number;
}

/** The part of a handler's context that identifies the end user who made the call. */
export interface AuthContext<U = Identity> {
  /**
   * The end user who made the call. Undefined if the call comes from a program, a timer or an action, or was made with
   * an operator's token.
   */
  readonly auth?: U | undefined;
}

interface OperatorContext {
  /**
   * The name of the token with which the command was called over HTTP, or the option `operator` of a program's client.
   * Undefined for an end user's own request, a timer and an action. A table or an injected object with this name takes
   * its place.
   */
  readonly operator?: string | undefined;
}

/** The context that a query of an engine with tables receives as its first argument. `B` is the type of the tables. */
export type ReadContext<B, T = unknown, U = Identity> = ReadonlyTablesOf<B> &
  Omit<AuthContext<U>, keyof B> &
  Omit<QueryContext<never, T>, 'state'>;

/**
 * The context that a command of an engine with tables receives as its first argument. `B` is the type of the tables,
 * and `P` is the type of the internal commands and actions.
 */
export type TransactionContext<
  B,
  P = Record<never, never>,
  E = EventTypes,
  T = unknown,
  U = Identity,
> = TablesOf<B> &
  Omit<AuthContext<U> & OperatorContext, keyof B> &
  Omit<CommandContext<never, never, E, T>, 'state' | 'random' | 'after' | 'cancel'> & {
    /**
     * Cancels a timer, or prevents further attempts of a job. If `abort` is true, the signal of a running attempt is
     * aborted too. Returns false if there was nothing to cancel.
     */
    readonly cancel: ((timer: number, options: { readonly abort?: boolean }) => boolean) &
      ((timer: number) => boolean);
    /**
     * Schedules an internal command or an action to run after a delay of at least `milliseconds`. Returns the timer's
     * number, which you can pass to `cancel`.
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
 * The type of the `then` property of the values that the handlers `H` return, or `unknown` if there is no such
 * property. The condition is always true on purpose: any other condition would remain unresolved inside a generic
 * function, and the compiler would reject that function's handlers. `Any` is a type parameter so that it is not
 * resolved before the call.
 */
type ThenOf<H, Any> = { of: H } extends {
  of: Record<string, (...args: never) => { then: infer Then } | Any> | Any;
}
  ? Then
  : never;

/** Makes the compiler reject any handler in `H` that returns a promise. */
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
 * The context that an action receives as its first argument. `P` is the type of the engine's internal commands, and
 * `Names` contains the names of its commands and queries.
 */
export interface ActionContext<P = Record<never, never>, T = unknown, Names extends string = string & {}> {
  /**
   * The unique id of this job. All attempts of the job receive the same id, so you can use it as an idempotency key.
   */
  readonly id: string;
  /**
   * The number of this attempt, starting at 1. Interrupted attempts are counted too, so the number can exceed
   * `maxAttempts`.
   */
  readonly attempt: number;
  /**
   * Aborts when the action returns, times out or is cancelled with the option `abort`. It also aborts when the node that
   * runs the attempt stops or loses quorum. If an action has read this property, and returns after an abort, its job
   * is retried.
   */
  readonly signal: AbortSignal;
  readonly settings: T;
  /** Calls a command or a query of this engine. Internal commands are allowed. */
  call<K extends (keyof P & string) | Names>(
    name: K,
    ...args: K extends keyof P ? ArgumentsOf<P[K]> : unknown[]
  ): Promise<unknown>;
  /** Calls a command or a query whose name is only known at run time. */
  call<S extends string>(name: string extends S ? S : never, ...args: unknown[]): Promise<unknown>;
  /** Returns a client for another engine on this node. The client's calls are aborted when the attempt ends. */
  readonly use: <Calls>(engine: EngineDefinition<unknown, Calls>) => Calls & OptionsOf<Calls>;
}

interface OptionsOf<Calls> {
  withOptions(options: {
    readonly auth?: Identity;
    readonly idempotencyKey?: string;
    readonly linearizable?: boolean;
  }): Calls;
}

/** What an end user is about to do. `expose.guard` receives it as its second argument. */
export type GuardedCall<Commands = string, Queries = string, Events = string> =
  | { readonly kind: 'command'; readonly name: Commands }
  | { readonly kind: 'query'; readonly name: Queries }
  | { readonly kind: 'event'; readonly name: Events };

/**
 * Lists the calls and events that end users may use. `Names` contains the names of the engine's commands and queries,
 * and `E` is the type of its events. `Context` and `Call` are the types of the guard's arguments.
 */
export interface ExposeSpec<U, Names, E, Context = unknown, Call = GuardedCall> {
  /** Declares the type of `auth` in the handlers' context, for example `identity<Customer>()`. */
  readonly auth?: IdentityType<U>;
  /**
   * The commands and queries that end users may call. The guard or the handlers must check `auth` to decide what a user
   * is allowed to do.
   */
  readonly calls?: NoInfer<readonly Names[]>;
  /**
   * The events that end users may listen to. If the value is `true`, all users receive the event. If it is a filter
   * such as `{ owner: 'id' }`, a user receives the event only if the user's `id` equals the payload's `owner`. If
   * either field contains a list, one matching item is enough.
   */
  readonly events?: NoInfer<{
    readonly [K in keyof E]?: true | { readonly [F in keyof PayloadOf<E[K]>]?: keyof U & string };
  }>;
  /**
   * Runs before each command, query, live query and subscription of an end user, and refuses it by throwing. It can read
   * the tables, and cannot write. If it returns a value, the call fails. A live query or subscription ends as soon as a
   * write makes the guard refuse it.
   */
  readonly guard?: NoInfer<
    (context: Context & { readonly auth: U }, call: Call) => void | { 'a guard refuses by throwing': never }
  >;
}

/**
 * The argument of `defineEngine` for an engine with tables. Handlers must be synchronous. A handler may run several
 * times for one call, and only its last run takes effect.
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
  Secret extends string = never,
> extends Pick<
  EngineSpec<never, never, never, Q, E, T, I, never, Secret>,
  'name' | 'service' | 'events' | 'settings' | 'secrets' | 'inject' | 'version' | 'onFailure'
> {
  /**
   * Whether the tables are stored on disk, so that they survive a shutdown of all nodes. By default, every node that has
   * a folder stores them. With `false`, they are kept only in memory. With `true`, a node without a folder refuses
   * writes. See docs/reference/durable.md.
   */
  readonly durable?: boolean;
  /** The tables, each of which becomes a property of the context: `{ accounts: table<Account>() }`. */
  readonly tables: B;
  /**
   * Commands that only timers and actions can call, and that are not available to clients. Place this property above
   * `commands`, so that the compiler can check the arguments of `after`.
   */
  readonly internal?: P &
    NoInfer<Synchronous<P, Any>> &
    Readonly<Record<N, unknown>> &
    Handlers<
      NoInfer<Injected<I> & TransactionContext<B, Record<N | M, unknown>, E, Widened<Omit<T, Secret>>, U>>
    >;
  /**
   * Async functions that may perform I/O. A command schedules an action with `after`. The action starts on one node
   * after that command has become safe. It is retried until it succeeds, throws a `TerminalError` or reaches
   * `maxAttempts`. Place this property between `internal` and `commands`.
   */
  readonly actions?: A &
    Readonly<Record<M, unknown>> &
    Handlers<NoInfer<ActionContext<P, Widened<T>, N | Commands | Queries | keyof Migratable> & Injected<I>>>;
  /** Maps the name of an action to its timeout, concurrency limit, retry delays and `onGiveUp`. */
  readonly actionOptions?: NoInfer<{ readonly [K in M]?: ActionOptions<N> }>;
  /**
   * Cron schedules for commands and actions that take no arguments, for example `{ report: '0 3 * * *' }`. Times are in
   * UTC unless the schedule specifies a time zone, as in `CRON_TZ=Europe/Oslo 0 3 * * *`.
   */
  readonly cron?: NoInfer<{ readonly [K in N | M | Commands]?: string }>;
  /**
   * Maps the name of a timer, cron job or action to its maximum number of failed attempts. Work that reaches the limit
   * is no longer retried, and waits for an operator. Default: no limit.
   */
  readonly maxAttempts?: NoInfer<{ readonly [K in N | M | Commands]?: number }>;
  /**
   * Maps the name of a long-running query to its time limit, from 10 to 600,000 ms. This limit replaces
   * `handlerTimeout`. The listed queries share a separate thread, so they delay neither commands nor short queries.
   */
  readonly queryTimeout?: NoInfer<{ readonly [K in keyof Q]?: number }>;
  /**
   * The handlers that change the tables. Each call runs as a serialisable transaction on the caller's node. If the
   * handler throws, the transaction is rolled back.
   */
  readonly commands: C &
    NoInfer<Synchronous<C, Any>> &
    Readonly<Record<Commands, unknown>> &
    Handlers<
      NoInfer<
        // The injected objects come first, so that the methods of one named `operator` win over those of a string.
        Injected<I> & TransactionContext<B, P & A & Record<N | M, unknown>, E, Widened<Omit<T, Secret>>, U>
      >
    >;
  /**
   * The handlers that only read the tables. A query runs on the caller's node and reads that node's copy of the tables.
   */
  readonly queries?: Q & NoInfer<Synchronous<Q, Any>> & Readonly<Record<Queries, unknown>>;
  /** The calls and events that end users may use. Default: none. */
  readonly expose?: ExposeSpec<
    U,
    Commands | Queries,
    E,
    ReadContext<B, Widened<Omit<T, Secret>>, U> & Injected<I>,
    GuardedCall<Commands, Queries, keyof E>
  >;
  /**
   * Maps the name of a command or query to a schema for its result. The schema appears in the OpenAPI document, and a
   * call fails if its result does not match the schema. End users receive only the fields that the schema declares.
   */
  readonly returns?: NoInfer<{ readonly [K in Commands | Queries]?: ArgumentSchema }>;
  /**
   * A handler that runs as a command when the client identified by `caller` has closed or lost its connection, or when
   * that client's node has left the ring.
   */
  readonly gone?: NoInfer<
    (
      context: Injected<I> &
        TransactionContext<B, P & A & Record<N | M, unknown>, E, Widened<Omit<T, Secret>>, U>,
    ) => void
  >;
  /**
   * Maps the name of a command or query to a list that contains one schema for each argument, or to `true`, which
   * accepts any arguments. A call is refused if a schema would drop a field from its argument. An end user can pass no
   * arguments to a call that has no entry.
   */
  readonly schemas?: NoInfer<{ readonly [K in Commands | Queries]?: readonly ArgumentSchema[] | true }>;
  /**
   * The maximum total size of all rows, indexes and timers in serialised form, in bytes. A command that would exceed
   * this limit fails with `COTERIE_E_CALL_FULL`. Idempotency keys have a separate limit. Default: 256 MiB.
   */
  readonly maxBytes?: number;
  /**
   * The time limit of a handler, in milliseconds. A handler that runs longer is stopped, and the call fails with
   * `COTERIE_E_CALL_TIME_LIMIT`. A command blocks the ring while it runs. The limit must be between 10 and 60,000, or
   * Infinity. Default: 250.
   */
  readonly handlerTimeout?: number;
  /**
   * Converts the data of an earlier definition with `state` into tables. A node does that when it starts and
   * finds such data on its disk. See docs/reference/sdk-state.md.
   */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<RowsOf<B>>;
  };
}

/** The `migrate` method, which is part of the client of every engine with tables. */
export interface Migratable {
  /**
   * Starts the migrations that the code defines and that have not yet been applied to the data. After that, earlier
   * versions of the code can no longer run. The call fails unless every node runs this version. Call it again to find
   * out whether the migrations have finished and new indexes have been built.
   */
  migrate(): Promise<'running' | 'done'>;
}

/**
 * The information that a client needs about an engine. Every engine definition is also a description. A program that
 * lacks the definition can fetch the description with `describeEngine`.
 */
export interface EngineDescription {
  readonly name: string;
  readonly service: number;
  readonly commands: readonly string[];
  readonly queries: readonly string[];
  readonly events: readonly string[];
  /** The names of the tables. Absent for a definition with `state`. */
  readonly tables?: readonly string[];
  /**
   * The number of parameters of each command and query. The count excludes the context, and stops before the first
   * parameter with a default value.
   */
  readonly arity: Readonly<Record<string, number>>;
  /**
   * A JSON Schema for each argument of the commands and queries that are listed in `schemas`. Only `describeEngine`
   * sets this property.
   */
  readonly argumentSchemas?: Readonly<Record<string, readonly object[]>>;
  /** The number of required arguments of each command and query that is listed in `schemas`. */
  readonly requiredArguments?: Readonly<Record<string, number>>;
  /**
   * A JSON Schema for the result of each command and query that is listed in `returns`. Only `describeEngine` sets this
   * property.
   */
  readonly resultSchemas?: Readonly<Record<string, object>>;
  /**
   * Replaces entries of `resultSchemas` for end users, who receive the output of a Standard Schema. Only
   * `describeEngine` sets this property.
   */
  readonly userResultSchemas?: Readonly<Record<string, object>>;
  /** The calls and events that end users may use. Absent if the definition does not set `expose`. */
  readonly exposed?: Exposure;
}

declare const typed: unique symbol;

/** The result of `defineEngine`. It is both a plugin and the description from which `use` creates a typed client. */
export interface EngineDefinition<
  S = unknown,
  Calls = unknown,
  E = unknown,
  U = unknown,
  Actions = unknown,
  Context = unknown,
>
  extends Plugin, EngineDescription {
  readonly [typed]?: {
    readonly calls: Calls;
    readonly events: E;
    readonly auth: U;
    readonly actions: Actions;
    /** The context of the actions is kept apart, because a declaration file would repeat it for each action. */
    readonly actionContext: Context;
  };
  /**
   * The engine's class. Pass it in the `engines` option of `definePlugin`, or use it to inspect the state in a test:
   * `node.engine(limiter.engine).state`.
   */
  readonly engine: Injectable<{ readonly state: S }>;
  /** A reference to the definition itself. The testkit expects this property on a plugin. */
  readonly plugin: Plugin;
  /** The range of versions that this definition can run. */
  readonly wire: { readonly min: number; readonly max: number };
  /** False if the definition says `durable: false`. */
  readonly durable: boolean;
  /** The JSON Schema of the engine's section in corosync.conf. Absent if the engine has no settings. */
  readonly schema?: { readonly type: 'object'; readonly properties: Readonly<Record<string, object>> };
  /**
   * The engine's manifest, as it would appear under the key `coterie` in package.json, but without `entry`, `sdk` and
   * `config`.
   */
  readonly manifest: {
    readonly manifest: 1;
    readonly kind: 'engine';
    readonly name: string;
    readonly service: { readonly number: number; readonly wire: EngineDefinition['wire'] };
  };
  /** The URL of the module that called `defineEngine`. Other threads import the definition from this URL. */
  readonly module: string | undefined;
}

/**
 * The client methods that correspond to the handlers `H`. Each method takes its handler's arguments, without the
 * context, and returns a promise.
 */
export type CallsOf<H> = {
  readonly [K in keyof H]: H[K] extends (context: never, ...args: infer A) => infer R
    ? (...args: A) => Promise<R extends { by: (...fields: never) => unknown } ? void : R>
    : never;
} & {};

/**
 * The handlers `H` with another context and without their results. As in {@link CallsOf}, the intersection makes the
 * compiler write the resolved type into a declaration file.
 */
export type WithContext<H, Context> = {
  readonly [K in keyof H]: (context: Context, ...args: ArgumentsOf<H[K]>) => unknown;
} & {};

/**
 * Adds `watch` to the client method of each query in `Q`. Without the intersection, a declaration file would repeat all
 * tables for each query.
 */
export type WatchesOf<Q> = {
  readonly [K in keyof Q]: Q[K] extends (context: never, ...args: infer A) => infer R
    ? Watchable<A, R>
    : never;
} & {};

/** The client method of a query, which can also be watched as a live query. */
export interface Watchable<Args extends unknown[] = unknown[], Result = unknown> {
  /**
   * Yields the query's current result, and then the new result after each change. A slow consumer receives only the
   * latest result. If the query throws an error, the iterator throws it too.
   */
  watch(...args: Args): AsyncIterableIterator<Result, undefined>;
}
