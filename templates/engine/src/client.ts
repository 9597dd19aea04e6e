import { connect, type ConnectOptions, type Connection, type EventOptions } from '@coterie/sdk/client';
import { Line, SERVICE, Said, Text } from './messages.js';

export type { Line };

/** A client for the cluster's board. It connects to the daemon on this machine. */
export class __Name__Client implements AsyncDisposable {
  private constructor(private readonly connection: Connection) {}

  /**
   * Connects to the daemon.
   * @throws CoterieError COTERIE_E_CLIENT_* if no daemon is running, or if the daemon does not run this engine
   */
  static async connect(options: Omit<ConnectOptions, 'service'> = {}): Promise<__Name__Client> {
    return new __Name__Client(await connect({ ...options, service: SERVICE }));
  }

  /**
   * Adds a line of at most 254 bytes to the board. Resolves with the number of the line once all ring members have
   * received it.
   * @throws ServiceError with TRY_AGAIN if the node has no quorum, or with TIMEOUT if the outcome is unknown
   */
  async say(text: string): Promise<number> {
    const { number } = await this.connection.call(0, Text, { text }, Said);
    return number;
  }

  /** Yields the lines on the board, and then each new line. */
  lines(options: EventOptions = {}): AsyncIterableIterator<Line, undefined> {
    return this.connection.events(0, Line, options);
  }

  close(): Promise<void> {
    return this.connection.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}
