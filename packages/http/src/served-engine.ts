import type { DaemonOptions } from '@coterie/sdk/client';
import {
  type CallOptions,
  describeEngine,
  type EngineClient,
  type EngineDescription,
  type Identity,
} from '@coterie/sdk/define';
import { callOptionsOf, type Principal } from './access/principal.js';
import { USER_WINDOWS } from './limits.js';
import { Refusal } from './problem.js';
import { SharedClient } from './shared-client.js';

/**
 * No engine has this query. Its refusal takes the way of any linearizable answer, so it proves that the node is
 * current.
 */
const PING = '';
/** Has the node try a call in a child process before it runs it. */
const SUSPECT = '$suspect';
/** Runs only the guard, for an end user who wants to listen to an event. */
const LISTEN = '$listen';
/** The command that ends a user's streams, and its event. */
const END_STREAMS = '$endStreams';
const PING_TIMEOUT_MS = 5000;

export interface EngineAddress {
  readonly name: string;
  readonly service?: number;
}

/** The connections to one engine, which all requests share. */
export class ServedEngine {
  readonly commands: SharedClient;
  /**
   * A client of its own, because a query waits for the earlier commands of its client. Any node may get a caller's next
   * request.
   */
  readonly queries: SharedClient;

  /** What the client for queries knows of the engine. */
  private readonly pinged: EngineDescription;
  /** Undefined if the node may have restarted with other code since it has told its filters. */
  private filtersKnown: Promise<void> | undefined;
  /** The ping that has yet to be sent. */
  private nextPing: Promise<void> | undefined;

  private constructor(
    readonly description: EngineDescription,
    private readonly daemon: DaemonOptions,
  ) {
    this.commands = new SharedClient(description, daemon, USER_WINDOWS.commands);
    this.pinged = {
      ...description,
      commands: [],
      queries: [...description.queries, PING, SUSPECT, LISTEN],
      events: [...description.events, END_STREAMS],
    };
    this.queries = new SharedClient(this.pinged, daemon, USER_WINDOWS.queries, { linearizable: true });
  }

  /** @throws Refusal */
  static async open(engine: EngineAddress, daemon: DaemonOptions): Promise<ServedEngine> {
    try {
      return new ServedEngine(await describeEngine(engine, { ...daemon, wait: 0 }), daemon);
    } catch (error) {
      const { code, message } = error as Error & { code?: string };
      throw new Refusal(
        503,
        `${engine.name}: ${code === 'COTERIE_E_CLIENT_REQUEST' ? 'it was not made by defineEngine' : message}`,
      );
    }
  }

  /**
   * Calls are checked by the node, but events are filtered here. Resolves when the filters are those of the node's
   * present code.
   */
  learnFilters(): Promise<void> {
    if (this.filtersKnown !== undefined) return this.filtersKnown;
    const forget = (): void => {
      stop();
      this.filtersKnown = undefined;
    };
    const stop = this.queries.prompt.onResync(forget);
    return (this.filtersKnown = describeEngine(this.description, { ...this.daemon, wait: 0 }).then(
      ({ exposed }) => void Object.assign(this.pinged, { exposed }),
      (error: Error) => {
        forget();
        throw new Refusal(503, error.message);
      },
    ));
  }

  /**
   * Runs a query. A linearizable one that has to wait for its user's turn passes its barrier meanwhile. Otherwise each
   * few queries of a user would wait for the disks again.
   */
  async query(
    name: string,
    args: readonly unknown[],
    options: CallOptions,
    linearizable = true,
  ): Promise<unknown> {
    const { auth } = options;
    const { queries } = this;
    if (!linearizable) return queries.call(name, args, { ...options, linearizable });
    if (auth === undefined || !queries.turns.isFull(auth.id)) return queries.call(name, args, options);
    const hasPassed = await this.ping().then(
      () => true,
      () => false,
    );
    return queries.call(name, args, { ...options, linearizable: !hasPassed, stale: hasPassed });
  }

  /** Whether end users' listeners depend on a guard. Call {@link learnFilters} first. */
  get isGuarded(): boolean {
    return this.pinged.exposed?.guarded === true;
  }

  /** @throws unless the guard lets the end user listen to the event */
  async admit(principal: Principal, event: string): Promise<void> {
    await this.query(LISTEN, [event], callOptionsOf(principal));
  }

  /** The client for live queries and events. */
  subscriber(principal: Principal): EngineClient {
    return this.queries.prompt.withOptions(callOptionsOf(principal));
  }

  /** @throws Refusal */
  async suspect(method: string, args: readonly unknown[], auth: Identity | undefined): Promise<void> {
    await this.probe(SUSPECT, [method, ...args], { linearizable: false, ...(auth && { auth }) });
  }

  /**
   * Resolves when all nodes have been told to end the streams of this user. Only an engine that exposes something has
   * any.
   */
  async endStreams(user: string, options: CallOptions = {}): Promise<void> {
    if (this.description.exposed !== undefined) await this.commands.call(END_STREAMS, [user], options);
  }

  /** Returns the function that stops listening. */
  onStreamsEnded(ended: (user: string) => void, missed: () => void): () => void {
    const client = this.queries.prompt;
    const stops = [client.on(END_STREAMS, (user) => ended(user as string)), client.onResync(missed)];
    return () => stops.forEach((stop) => stop());
  }

  /** Resolves if the node has quorum and the latest state. The thousand listeners of one request share a ping. */
  ping(): Promise<void> {
    return (this.nextPing ??= new Promise(setImmediate).then(() => {
      this.nextPing = undefined;
      return this.probe(PING, [], { timeout: PING_TIMEOUT_MS });
    }));
  }

  async close(): Promise<void> {
    await Promise.all([this.commands.close(), this.queries.close()]);
  }

  /** Sends a query that the engine may not have, so a refusal of its name counts as an answer. @throws Refusal */
  private async probe(name: string, args: readonly unknown[], options: CallOptions): Promise<void> {
    await this.queries.call(name, args, options).catch((error: Error & { code?: string }) => {
      if (error.code !== 'COTERIE_E_CALL_INVALID') throw new Refusal(503, error.message.replace('.:', ':'));
    });
  }
}
