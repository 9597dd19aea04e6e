import type { Codec, Timers } from '@coterie/contract';
import type { QueryOutcome } from '../wire/index.js';

/** An owner in a process of actions has this method, which returns the host for the number of a service. */
export const CLIENT_HOSTS = Symbol.for('@coterie/sdk/clientHosts@1');

/** One connection to an engine. */
export interface Link {
  send<T>(id: number, codec: Codec<T>, value: T): void;
  /** Sends a request. `answered` gets the `CsError` of the response, unless the connection ends first. */
  ask<T>(id: number, codec: Codec<T>, value: T, answered: (error: number) => void): void;
  on<T>(id: number, codec: Codec<T>, handler: (event: T) => void): void;
  close(): Promise<void>;
}

export interface LinkListener {
  opened(link: Link): void;
  /** Called when the attempt to connect has failed, or the link has ended. */
  ended(reason: Error): void;
}

/** Answers queries without the node, from tables that are in this process. */
export interface LocalReads {
  /** Runs a query in this thread at once, and returns its result or `NO_VALUE`. */
  resultOf(line: string): unknown;
  /** @param done gets undefined if the node has to be asked */
  run(line: string, isInline: boolean, done: (outcome: QueryOutcome | undefined) => void): void;
  close(): void;
}

/** The connections and the time of a client: real ones for `use`, simulated ones in the testkit. */
export interface ClientHost extends Timers {
  /** Opens a connection. Must call the listener asynchronously. */
  connect(listener: LinkListener): void;
  readonly reads?: LocalReads | undefined;
  /** Monotonic milliseconds. */
  now(): number;
  /** Runs `step` after the program's current burst of calls, so that these share a batch. */
  soon(step: () => void): void;
  /** Returns a unique caller id. */
  id(): string;
  /** Reports how many calls are pending, and whether the client listens to events or live queries. */
  waiting(calls: number, listening: boolean): void;
  /** Called with the error of a call before the program gets it. The testkit adds the handler's stack. */
  failed?(error: Error): void;
  /** Called when the client is closed. */
  end?(): void;
}
