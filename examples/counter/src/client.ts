import { empty, type NodeId } from '@coterie/sdk';
import { connect, type ConnectOptions, type Connection, type EventOptions } from '@coterie/sdk/client';
import { Amount, SERVICE, Value } from './messages.js';

/** A client for the cluster's counter. It connects to the daemon on this machine. */
export class Counter implements AsyncDisposable {
  private constructor(private readonly connection: Connection) {}

  /**
   * Connects to the daemon.
   * @throws CoterieError COTERIE_E_CLIENT_* if no daemon is running, or if the daemon does not run this engine
   */
  static async connect(options: Omit<ConnectOptions, 'service'> = {}): Promise<Counter> {
    return new Counter(await connect({ ...options, service: SERVICE }));
  }

  /** The node that this program runs on. */
  get nodeId(): NodeId {
    return this.connection.nodeId;
  }

  /**
   * Adds `amount` to the counter and resolves with the new value. If every call adds 1, each call receives a different
   * value, whichever node it is made on.
   * @throws ServiceError TRY_AGAIN while the node has no quorum, or TIMEOUT if the outcome is unknown
   */
  async add(amount = 1n): Promise<bigint> {
    const { value } = await this.connection.call(0, Amount, { amount }, Value);
    return value;
  }

  /** Resolves with this node's current copy of the counter. */
  async read(): Promise<bigint> {
    const { value } = await this.connection.call(1, empty, undefined, Value);
    return value;
  }

  /** Yields the new value each time the counter changes from now on. */
  changes(options: EventOptions = {}): AsyncIterableIterator<{ readonly value: bigint }, undefined> {
    return this.connection.events(0, Value, options);
  }

  close(): Promise<void> {
    return this.connection.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
