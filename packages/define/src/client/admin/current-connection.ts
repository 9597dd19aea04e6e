import { CoterieError, CsError } from '@coterie/contract';
import {
  Connections,
  isBusy,
  isLost,
  retry,
  ServiceError,
  type Connection,
  type DaemonOptions,
} from '@coterie/contract/client';
import { EventId, Fence, FenceResult, RequestId } from '../../wire/index.js';

let lastFence = 0;

/** Waits as a query does, until its node has every write that any node has acknowledged. */
export class CurrentConnection {
  private readonly connections: Connections;
  private reopened: Promise<Connection> | undefined;

  constructor(
    private connection: Connection,
    private readonly engine: { readonly name: string; readonly service: number },
    { signal: _, ...daemon }: DaemonOptions,
  ) {
    this.connections = new Connections({ ...daemon, wait: 0 });
  }

  /**
   * Returns a connection to the node once that is current. A node that was paused closes its earlier connections.
   * @throws CoterieError COTERIE_E_CALL_TIMEOUT, or COTERIE_E_CLIENT_CLOSED
   */
  async wait(timeout: number): Promise<Connection> {
    const signal = AbortSignal.timeout(timeout);
    const when = (error: unknown): boolean => isBusy(error) || isLost(error);
    try {
      return await retry(() => this.attempt(signal), { timeout: Infinity, when, signal });
    } catch (error) {
      if (error !== signal.reason) throw error;
      throw new CoterieError(
        'COTERIE_E_CALL_TIMEOUT',
        `${this.engine.name}: no answer within ${timeout / 1000} s, because the node has no quorum or is not running. To read a node's own copy, use "coterie export --stale", "coterie sql --stale", or the option "stale" of EngineAdmin`,
      );
    }
  }

  close(): Promise<void> {
    return this.connections.close();
  }

  private async attempt(signal: AbortSignal): Promise<Connection> {
    const { connection } = this;
    try {
      await passFence(connection, signal);
      return connection;
    } catch (error) {
      if (isLost(error) && connection === this.connection)
        this.connection = await (this.reopened ??= this.connections
          .connect({ service: this.engine.service, requests: RequestId })
          .finally(() => (this.reopened = undefined)));
      throw error;
    }
  }
}

async function passFence(connection: Connection, signal: AbortSignal): Promise<void> {
  const fence = ++lastFence;
  // The loop below reports a connection that ends while the request waits to be sent.
  connection.send(RequestId.fence, Fence, { fence, linearizable: false })?.catch(() => undefined);
  for await (const result of connection.events(EventId.fenced, FenceResult, { signal })) {
    if (result.fence !== fence) continue;
    if (result.hasPassed) return;
    throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.TRY_AGAIN, 'the node is not current');
  }
  throw new CoterieError('COTERIE_E_CLIENT_CLOSED', 'the client was closed');
}
