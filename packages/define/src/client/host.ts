import type { Codec, Timers } from '@coterie/contract';
import type { QueryOutcome } from '../wire/index.js';

/** An owner in a process of actions has this method, which returns the host for the number of a service. */
export const CLIENT_HOSTS = Symbol.for('@coterie/sdk/clientHosts@1');

/** One connection to an engine. */
export interface Link {
  send<T>(id: number, codec: Codec<T>, value: T): void;
  /**
   * Sends a request. `answered` is called with the `CsError` code of the response, unless the connection ends first.
   */
  ask<T>(id: number, codec: Codec<T>, value: T, answered: (error: number) => void): void;
  on<T>(id: number, codec: Codec<T>, handler: (event: T) => void): void;
  close(): Promise<void>;
}

export interface LinkListener {
  opened(link: Link): void;
  /** Called when the attempt to connect has failed, or the link has ended. */
  ended(reason: Error): void;
}

/** Answers queries directly from tables that are held in this process, without sending a request to the node. */
export interface LocalReads {
  /** Runs a query synchronously in this thread, and returns its result or `NO_VALUE`. */
  resultOf(line: string, name: string): unknown;
  /**
   * Runs a query on the tables in this process.
   * @param done receives the outcome, or undefined if the query must be sent to the node instead
   */
  run(line: string, isInline: boolean, done: (outcome: QueryOutcome | undefined) => void): void;
  close(): void;
}

/**
 * Provides a client with connections and a clock. `use` supplies real connections and real time, and the testkit
 * simulates both.
 */
export interface ClientHost extends Timers {
  /** Opens a connection to the engine. The implementation must call the listener asynchronously. */
  connect(listener: LinkListener): void;
  readonly reads?: LocalReads | undefined;
  /** Returns the time of a monotonic clock, in milliseconds. */
  now(): number;
  /** Runs `step` after the program's current burst of calls, so that the calls can be sent in one batch. */
  soon(step: () => void): void;
  /** Returns a unique caller id. */
  id(): string;
  /**
   * Tells the host how many calls are pending, and whether the client is listening to events or watching live queries.
   */
  waiting(calls: number, listening: boolean): void;
  /**
   * Called with the error of a failed call before the program receives it. The testkit uses this hook to add the
   * handler's stack trace.
   */
  failed?(error: Error): void;
  /** Called when the client is closed. */
  end?(): void;
}
