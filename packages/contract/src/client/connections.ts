import { CoterieError } from '../diagnostics/coterie-error.js';
import { type ServiceOptions, openConnection } from './connect.js';
import type { DaemonOptions } from './daemon-options.js';
import type { Connection } from './connection.js';
import { leavable } from './leavable.js';

/**
 * The set of connections between a client and its daemon. The connections are opened on demand and closed together.
 * Once the set has been closed, pending requests and attempts to open another connection fail with
 * COTERIE_E_CLIENT_CLOSED. Loops over events end without an error.
 */
export class Connections implements AsyncDisposable {
  private readonly open = new Set<Connection>();
  private readonly closing = new AbortController();
  private connected = false;

  /**
   * @param daemon the daemon's address, or a parent `Connections` object. Closing the parent also closes this object.
   */
  constructor(private readonly daemon: Omit<DaemonOptions, 'signal'> | Connections) {}

  /** Whether {@link close} was called on these connections or on their parent. */
  get closed(): boolean {
    return this.closing.signal.aborted || (this.daemon instanceof Connections && this.daemon.closed);
  }

  /** Aborts when these connections are {@link closed}. Its reason is a CoterieError COTERIE_E_CLIENT_CLOSED. */
  get signal(): AbortSignal {
    const own = this.closing.signal;
    return this.daemon instanceof Connections ? AbortSignal.any([own, this.daemon.signal]) : own;
  }

  /**
   * Whether the node runs in this process. If it does, the client connects without a timeout, because the node itself
   * logs what it is waiting for.
   */
  get patient(): boolean {
    const { daemon } = this;
    return daemon instanceof Connections
      ? daemon.patient
      : daemon.open !== undefined && daemon.wait === undefined;
  }

  /**
   * Opens a connection to a service and adds it to this set.
   * @throws CoterieError COTERIE_E_CLIENT_CLOSED if the set has been closed, or any error of the function `connect`
   */
  async connect(service: ServiceOptions, signal?: AbortSignal): Promise<Connection> {
    const closing = this.closing.signal;
    try {
      closing.throwIfAborted();
      const either = signal === undefined ? closing : AbortSignal.any([signal, closing]);
      const connection = await (this.daemon instanceof Connections
        ? this.daemon.connect(service, either)
        : openConnection({ ...this.daemon, ...service, signal: either }));
      this.connected = true;
      this.open.add(connection);
      void connection.closed.then(() => this.open.delete(connection));
      if (closing.aborted) await connection.close();
      closing.throwIfAborted();
      return connection;
    } catch (error) {
      if (!closing.aborted && error !== signal?.reason) await this.endWithMember(error);
      if (!closing.aborted) throw error;
      throw new CoterieError('COTERIE_E_CLIENT_CLOSED', `service ${service.service}: the client was closed`);
    }
  }

  /**
   * Wraps a generator that uses these connections. Closing the connections ends the caller's loop, and leaving the loop
   * ends the generator.
   */
  loop<E>(steps: AsyncGenerator<E, void>): AsyncGenerator<E, void> {
    return leavable(this.follow(steps), () => this.close());
  }

  async close(): Promise<void> {
    this.closing.abort(new CoterieError('COTERIE_E_CLIENT_CLOSED', 'the client was closed'));
    await Promise.all(Array.from(this.open, (connection) => connection.close()));
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /**
   * A member that has ended throws an error of its own in `open`. If the program has closed it, its clients are closed
   * too.
   */
  private async endWithMember(error: unknown): Promise<void> {
    const { closed } = this.daemon as { readonly closed?: unknown };
    if (!this.connected || !(closed instanceof Promise)) return;
    if (!(error instanceof CoterieError) || error.code.startsWith('COTERIE_E_CLIENT_')) return;
    if ((await closed) === undefined) await this.close();
  }

  private async *follow<E>(steps: AsyncGenerator<E, void>): AsyncGenerator<E, void> {
    try {
      yield* steps;
    } catch (error) {
      // The caller has closed the connections, so the loop ends without an error.
      if (!this.closed) throw error;
    } finally {
      await this.close();
    }
  }
}
