import type { Codec } from '../codec/codec.js';
import { CoterieError } from '../diagnostics/coterie-error.js';
import type { NodeId } from '../ring.js';
import type { ServiceOptions } from './connect.js';
import type { CallOptions, Connection } from './connection.js';
import type { Connections } from './connections.js';
import { mayHaveTakenEffect, withEffect } from './effect.js';
import { ReconnectPolicy } from './reconnect-policy.js';
import { isLost, retry } from './retry.js';
import { unlessAborted } from '../portable/abort.js';

/** A request that loses this many connections is probably the cause. */
const MAX_ATTEMPTS = 10;

export interface ChannelOptions<S> extends ServiceOptions {
  /**
   * Sets up each new connection before any request uses it. Its result is passed to each {@link Exchange} as `state`.
   */
  readonly prepare?: (connection: Connection) => S | Promise<S>;
  /** How long requests wait for the daemon to come back after a connection is lost, in milliseconds. Default 0. */
  readonly grace?: number;
  /**
   * The value of `DaemonOptions.wait` to use for each reconnection. The `wait` option of the `Connections` object
   * applies only to the first connection.
   */
  readonly wait?: number | undefined;
}

/**
 * A function that makes requests on one connection. `state` is what {@link ChannelOptions.prepare} returned for that
 * connection.
 */
export type Exchange<S, T> = (connection: Connection, state: S) => Promise<T>;

interface Prepared<S> {
  readonly connection: Connection;
  readonly state: S;
}

/**
 * A connection to a service that reconnects on demand after it has been lost. If the daemon is not running, the request
 * fails with COTERIE_E_CLIENT_LOST, and the next request tries to connect again. The channel ends when the
 * `Connections` object that it belongs to is closed.
 */
export class Channel<S = undefined> {
  private current: Prepared<S> | undefined;
  private opening: Promise<Prepared<S>> | undefined;
  private latest!: Connection;
  private readonly policy: ReconnectPolicy;

  private constructor(
    private readonly connections: Connections,
    private readonly options: ChannelOptions<S>,
  ) {
    this.policy = ReconnectPolicy.bounded(options.grace ?? 0, connections.patient);
  }

  /**
   * Creates a channel and opens its first connection.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect`
   */
  static async open<S = undefined>(
    connections: Connections,
    options: ChannelOptions<S>,
    signal?: AbortSignal,
  ): Promise<Channel<S>> {
    const channel = new Channel(connections, options);
    const { service, requests, plugin } = options;
    await channel.retry(
      () => channel.connect({ service, ...(requests && { requests }), ...(plugin && { plugin }) }, signal),
      signal,
    );
    return channel;
  }

  /** The id of the daemon's node. */
  get nodeId(): NodeId {
    return this.latest.nodeId;
  }

  /** The most recent connection, which may have ended. */
  get connection(): Connection {
    return this.latest;
  }

  /**
   * The value that {@link ChannelOptions.prepare} returned for the current connection. Undefined if there is no
   * connection.
   */
  get state(): S | undefined {
    return this.current?.state;
  }

  /**
   * Runs requests that change something. If the connection is lost, they are retried on the next connection only if it
   * is certain that they had no effect. Otherwise, the call fails with an error for which `mayHaveTakenEffect` is true.
   */
  write<T>(exchange: Exchange<S, T>, signal?: AbortSignal): Promise<T> {
    return this.run(exchange, signal, false);
  }

  /**
   * Runs requests that are safe to retry on a new connection, such as reads and requests whose effect ends when their
   * connection closes.
   */
  read<T>(exchange: Exchange<S, T>, signal?: AbortSignal): Promise<T> {
    return this.run(exchange, signal, true);
  }

  /**
   * Sends one request that changes something, and returns the response. The request is retried as described for
   * {@link write}. The arguments are the same as for `Connection.call`.
   */
  call<Q, A>(id: number, codec: Codec<Q>, value: Q, answer: Codec<A>, options?: CallOptions): Promise<A> {
    return this.write((connection) => connection.call(id, codec, value, answer, options), options?.signal);
  }

  /**
   * Sends one request that is safe to retry, and returns the response. The request is retried as described for
   * {@link read}. The arguments are the same as for `Connection.call`.
   */
  ask<Q, A>(id: number, codec: Codec<Q>, value: Q, answer: Codec<A>, options?: CallOptions): Promise<A> {
    return this.read((connection) => connection.call(id, codec, value, answer, options), options?.signal);
  }

  /**
   * Returns an open connection, for a series of requests that must use the same connection. If that connection is lost,
   * the requests fail and are not retried.
   */
  connected(signal?: AbortSignal): Promise<Connection> {
    return this.read((connection) => Promise.resolve(connection), signal);
  }

  private async run<T>(
    exchange: Exchange<S, T>,
    signal: AbortSignal | undefined,
    repeatable: boolean,
  ): Promise<T> {
    for (let attempt = 1; ; attempt++) {
      // Without an `await` here, requests reach the connection in the order of the calls.
      const { connection, state } = this.current ?? (await unlessAborted(this.reconnect(), signal));
      try {
        return await exchange(connection, state);
      } catch (error) {
        if (!isLost(error) || error === signal?.reason) throw error;
        if (repeatable) withEffect(error, false);
        if (mayHaveTakenEffect(error) || attempt === MAX_ATTEMPTS) throw error;
        await connection.closed;
      }
    }
  }

  /** All requests that wait share one attempt. */
  private reconnect(): Promise<Prepared<S>> {
    if (this.opening === undefined) {
      const forget = (): void => void (this.opening = undefined);
      this.opening = this.connectAgain();
      this.opening.then(forget, forget);
    }
    return this.opening;
  }

  private async connectAgain(): Promise<Prepared<S>> {
    const { service, requests, wait } = this.options;
    const again = { service, ...(requests && { requests }), wait };
    try {
      return await this.retry(() => this.connect(again), this.connections.signal);
    } catch (error) {
      if (!isLost(error)) throw withEffect(error, false);
      const what = `the connection was lost, and there is no new one: ${error.message}`;
      throw withEffect(new CoterieError('COTERIE_E_CLIENT_LOST', what, { cause: error }), false);
    }
  }

  private retry(connect: () => Promise<Prepared<S>>, signal: AbortSignal | undefined): Promise<Prepared<S>> {
    const when = (error: unknown): boolean => this.policy.retries(error, performance.now());
    return retry(connect, { when, timeout: Infinity, signal });
  }

  private async connect(service: ServiceOptions, signal?: AbortSignal): Promise<Prepared<S>> {
    const connection = await this.connections.connect(service, signal);
    try {
      const state = (await this.options.prepare?.(connection)) as S;
      this.latest = connection;
      void connection.closed.then(() => {
        this.current = undefined;
        this.policy.lost(performance.now());
      });
      return (this.current = { connection, state });
    } catch (error) {
      await connection.close();
      throw error;
    }
  }
}
