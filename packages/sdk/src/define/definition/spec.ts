import type { FailurePolicy } from '../../plugin/engine.js';
import type { Injectable, Plugin } from '../../plugin/plugin.js';
import type { Token } from '../../ports/token.js';
import type { ActionOptions } from './action.js';
import type { ReadonlyTablesOf, RowsOf, TablesOf } from './table.js';
import type { Exposure } from './exposure.js';
import type { Identity, IdentityType } from './identity.js';

declare const carries: unique symbol;

/** Declares an event that carries a `T`. */
export interface EventType<T> {
  readonly [carries]?: T;
}

/** For `events` of a definition: `{ joined: event<string>() }`. */
export function event<T = void>(): EventType<T> {
  return {};
}

export type EventTypes = Readonly<Record<string, EventType<unknown>>>;
export type PayloadOf<E> = E extends EventType<infer T> ? T : never;
export type SettingValues = Readonly<Record<string, string | number | boolean>>;
export type Tokens = Readonly<Record<string, Token<unknown>>>;
export type Injected<I> = { readonly [K in keyof I]: I[K] extends Token<infer T> ? T : never };
export type Widened<T> = {
  readonly [K in keyof T]: T[K] extends string ? string : T[K] extends number ? number : boolean;
};

// Parameters without an annotation, as in JavaScript, take their type from here.
// oxlint-disable-next-line typescript/no-explicit-any
export type Handlers<Context> = Readonly<Record<string, (context: Context, ...args: any[]) => unknown>>;

/** The first parameter of a query, which must not change the state. */
export interface QueryContext<S, T = unknown> {
  readonly state: S;
  /** Milliseconds since 1970. In commands it is the same on all members, and never goes back. */
  readonly now: number;
  /** The engine's section of corosync.conf. All members use that of the node that has started or reloaded last. */
  readonly settings: T;
}

/** The first parameter of a command. All of it is the same on every member. */
export interface CommandContext<
  S,
  N extends string = string,
  E = EventTypes,
  T = unknown,
> extends QueryContext<S, T> {
  /** Identifies the client that has called. Empty in a command that a timer runs. */
  readonly caller: string;
  /** As `Math.random`. Not for secrets. */
  readonly random: () => number;
  /** Runs a command once, so many milliseconds from now or later. Returns the timer's number. */
  readonly after: (milliseconds: number, command: N, ...args: unknown[]) => number;
  /** False: the timer has run, or was cancelled before. */
  readonly cancel: (timer: number) => boolean;
  /** Sends an event to the clients that listen, on all nodes, as soon as the command is safe. */
  readonly emit: <K extends keyof E & string>(
    name: K,
    ...payload: undefined extends PayloadOf<E[K]> ? [payload?: PayloadOf<E[K]>] : [payload: PayloadOf<E[K]>]
  ) => void;
}

/** A Standard Schema (Zod, Valibot, ArkType) that validates synchronously, or a JSON Schema. `true` takes any argument. */
export type ArgumentSchema = object | true;

/** What `defineEngine` takes for a `state`. Handlers are synchronous, and commands use nothing but their context and arguments. */
export interface EngineSpec<S, N extends string, C, Q, E, T, I, Old> {
  /** A lower-case letter, then 1 to 39 of a-z, 0-9 and `-`. */
  readonly name: string;
  /** 1024 to 65535. Default: `serviceOf(name)`. */
  readonly service?: number;
  /** Returns the first state: an object of plain data, which commands change in place. */
  readonly state: () => S;
  /** Every member runs them, in the same order. The caller gets what they return or throw. */
  readonly commands: C & Readonly<Record<N, unknown>>;
  /** They read the copy of the caller's node. */
  readonly queries?: Q;
  readonly events?: E;
  /** Runs as a command when `caller` has closed its client or lost its connection, or its node has left. */
  readonly gone?: NoInfer<(context: CommandContext<S, N, E, Widened<T>> & Injected<I>) => void>;
  /** For commands and queries by name: a schema for each argument. */
  readonly schemas?: NoInfer<{ readonly [K in N | keyof Q]?: readonly ArgumentSchema[] }>;
  /** The keys of the engine's section in corosync.conf, with their defaults. */
  readonly settings?: T;
  /** Adds objects of the executive or of other plugins to the context: `{ log: Logger }`. */
  readonly inject?: I;
  /** True: the state survives a stop of all nodes. See docs/durable.md. */
  readonly durable?: boolean;
  /** 1 to 255. Default: 1, or one more than that of `upgrade.from`. */
  readonly version?: number;
  /** The earlier version runs until every member has this one. Then all migrate, at the same place in the order. */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<S>;
  };
  /** For failures of the engine as a whole, which a command that throws is not. Default `disable`. */
  readonly onFailure?: FailurePolicy;
  /** Milliseconds of CPU time after which the watchdog stops commands as an endless loop. Default 10,000. */
  readonly handlerTimeout?: number;
}

/** The part of a context that says for whom a call runs. */
export interface AuthContext<U = Identity> {
  /** The end user. Undefined: the call is from a program, a token of an operator, a timer or an action. */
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
  Omit<CommandContext<never, never, E, T>, 'state' | 'random' | 'after'> & {
    /** Runs an internal command or an action, so many milliseconds from now or later. Returns the timer's number. */
    readonly after: <K extends keyof P>(
      milliseconds: number,
      command: K,
      ...args: ArgumentsOf<P[K]>
    ) => number;
  };

type ArgumentsOf<H> = H extends (context: never, ...args: infer A) => unknown ? A : unknown[];

/** The first parameter of an action of an engine with the internal commands `P`, and the commands and queries `Names`. */
export interface ActionContext<P = Record<never, never>, T = unknown, Names extends string = string & {}> {
  /** The same in each attempt, and no other action has it: send it along as an idempotency key. */
  readonly id: string;
  /** From 1. */
  readonly attempt: number;
  /** Aborts when the attempt has ended: also at its timeout, and when the node stops or loses quorum. */
  readonly signal: AbortSignal;
  readonly settings: T;
  /** Calls a command or a query of this engine, also an internal command. */
  call<K extends (keyof P & string) | Names>(
    name: K,
    ...args: K extends keyof P ? ArgumentsOf<P[K]> : unknown[]
  ): Promise<unknown>;
  /** The same, for a name that is only known at run time. */
  call<S extends string>(name: string extends S ? S : never, ...args: unknown[]): Promise<unknown>;
  /** The client of another engine on this node. */
  readonly use: <Calls>(engine: EngineDefinition<unknown, Calls>) => Calls & OptionsOf<Calls>;
}

interface OptionsOf<Calls> {
  withOptions(options: {
    readonly auth?: Identity;
    readonly idempotencyKey?: string;
    readonly linearizable?: boolean;
  }): Calls;
}

/** What end users may call and hear, of an engine with the commands and queries `Names` and the events `E`. */
export interface ExposeSpec<U, Names, E> {
  /** The type of `auth` in the context: `identity<Customer>()`. */
  readonly auth?: IdentityType<U>;
  /** Every user may call these, so their handlers have to look at `auth`. */
  readonly calls?: NoInfer<readonly Names[]>;
  /** `true`: all users hear it. `{ owner: 'id' }`: those whose `id` is the payload's `owner`. A list on either side matches by any item. */
  readonly events?: NoInfer<{
    readonly [K in keyof E]?: true | { readonly [F in keyof PayloadOf<E[K]>]?: keyof U & string };
  }>;
}

/** What `defineEngine` takes. Handlers are synchronous. One may run several times for a call, and only its last run counts. */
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
> extends Pick<
  EngineSpec<never, never, never, Q, E, T, I, never>,
  'name' | 'service' | 'events' | 'settings' | 'inject' | 'durable' | 'version' | 'onFailure'
> {
  /** Each is a member of the context: `{ accounts: table<Account>() }`. */
  readonly tables: B;
  /** Commands for `after`, which no client can call. Write them above `commands`, which take their types from here. */
  readonly internal?: P &
    Readonly<Record<N, unknown>> &
    Handlers<NoInfer<TransactionContext<B, Record<N | M, unknown>, E, Widened<T>, U> & Injected<I>>>;
  /**
   * Async functions for `after`, which may do I/O. Each starts when its command is safe, on one node, and is repeated until it
   * succeeds. Write them between `internal` and `commands`.
   */
  readonly actions?: A &
    Readonly<Record<M, unknown>> &
    Handlers<NoInfer<ActionContext<P, Widened<T>, Commands | Queries | keyof Migratable> & Injected<I>>>;
  readonly actionOptions?: NoInfer<{ readonly [K in M]?: ActionOptions }>;
  /** Schedules for commands and actions without arguments: `{ report: '0 3 * * *' }`. UTC, or `CRON_TZ=Europe/Oslo 0 3 * * *`. */
  readonly cron?: NoInfer<{ readonly [K in N | M | keyof C]?: string }>;
  /** After so many failed attempts, a timer, cron job or action of this name waits for an operator. Default: no limit. */
  readonly maxAttempts?: NoInfer<{ readonly [K in N | M | keyof C]?: number }>;
  /** Milliseconds for long queries by name, in place of `handlerTimeout`. These run in a thread of their own, and delay no other call. */
  readonly queryTimeout?: NoInfer<{ readonly [K in keyof Q]?: number }>;
  /** Each is a serialisable transaction on its caller's node. One that throws changes nothing. */
  readonly commands: C &
    Readonly<Record<Commands, unknown>> &
    Handlers<NoInfer<TransactionContext<B, P & A, E, Widened<T>, U> & Injected<I>>>;
  /** They read the copy of the caller's node. */
  readonly queries?: Q & Readonly<Record<Queries, unknown>>;
  /** What end users reach. Default: nothing. */
  readonly expose?: ExposeSpec<U, Commands | Queries, E>;
  /** For commands and queries by name: a schema for the result, which OpenAPI shows. A call fails if its result does not fit. */
  readonly returns?: NoInfer<{ readonly [K in keyof C | keyof Q]?: ArgumentSchema }>;
  /** Runs as a command when `caller` has closed its client or lost its connection, or its node has left. */
  readonly gone?: NoInfer<(context: TransactionContext<B, P & A, E, Widened<T>, U> & Injected<I>) => void>;
  /** For commands and queries by name: a schema for each argument. A call is refused if its schema would drop a field. */
  readonly schemas?: NoInfer<{ readonly [K in keyof C | keyof Q]?: readonly ArgumentSchema[] }>;
  /** Serialised bytes of all rows, indexes, timers and idempotency keys, beyond which nothing may grow. Default 256 MiB. */
  readonly maxBytes?: number;
  /** Milliseconds after which a handler is stopped, and its call fails. The ring waits so long. Default 250. */
  readonly handlerTimeout?: number;
  /** Takes over the data of a definition with `state`, which stays in force until `migrate` is called. */
  readonly upgrade?: {
    readonly from: { readonly engine: Injectable<{ readonly state: Old }> };
    readonly migrate: (state: Old) => NoInfer<RowsOf<B>>;
  };
}

/** What the client of every engine with tables has. */
export interface Migratable {
  /**
   * Starts the migrations that the code has and the data lacks. Earlier code cannot run afterwards. It fails unless every node
   * runs this code. Call it again to learn whether migrations and new indexes are done.
   */
  migrate(): Promise<'running' | 'done'>;
}

/** What a client has to know of an engine. */
export interface EngineDescription {
  readonly name: string;
  readonly service: number;
  readonly commands: readonly string[];
  readonly queries: readonly string[];
  readonly events: readonly string[];
  /** Absent: it has `state`. */
  readonly tables?: readonly string[];
  /** For each command and query: the number of its parameters before the first default, without the context. */
  readonly arity: Readonly<Record<string, number>>;
  /** From `describeEngine`: a JSON Schema for each argument of the commands and queries that have `schemas`. */
  readonly argumentSchemas?: Readonly<Record<string, readonly object[]>>;
  /** From `describeEngine`: a JSON Schema for each result that `returns` describes. */
  readonly resultSchemas?: Readonly<Record<string, object>>;
  /** Absent: end users reach nothing. */
  readonly exposed?: Exposure;
}

declare const typed: unique symbol;

/** What `defineEngine` returns: a plugin, and the description from which `use` makes a typed client. */
export interface EngineDefinition<S = unknown, Calls = unknown, E = unknown, U = unknown>
  extends Plugin, EngineDescription {
  readonly [typed]?: { readonly calls: Calls; readonly events: E; readonly auth: U };
  /** The class, for tests: `node.engine(limiter.engine).state`. */
  readonly engine: Injectable<{ readonly state: S }>;
  /** The definition itself. So it has the form of a plugin of the testkit. */
  readonly plugin: Plugin;
  /** The versions that it can run. */
  readonly wire: { readonly min: number; readonly max: number };
  readonly durable: boolean;
  /** The JSON Schema of its section in corosync.conf. Absent: it has no settings. */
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

/** Handlers as a client calls them. */
export type CallsOf<H> = {
  readonly [K in keyof H]: H[K] extends (context: never, ...args: infer A) => infer R
    ? (...args: A) => Promise<R extends { by: (...fields: never) => unknown } ? void : R>
    : never;
} & {};

/** What the methods for queries have. */
export type WatchesOf<Q> = {
  readonly [K in keyof Q]: Q[K] extends (context: never, ...args: infer A) => infer R
    ? Watchable<A, R>
    : never;
};

export interface Watchable<Args extends unknown[] = unknown[], Result = unknown> {
  /** Yields the query's result now, and whenever it changes. A slow loop gets only the latest. If the query throws, the loop does. */
  watch(...args: Args): AsyncIterableIterator<Result, undefined>;
}
