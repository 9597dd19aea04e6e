import { CsError, empty, raw, type Codec, type CoterieError, type NodeId } from '@coterie/sdk';
import {
  Channel,
  Connections,
  ServiceError,
  bytesFrom,
  checkDaemonOptions,
  invalidValue,
  retry,
  unless,
  unlessAborted,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkOptions } from '@coterie/sdk/portable';
import { CheckpointsRequest, Keep, MAX_NAME, NEVER, Name, OpenFlag } from '../wire.js';
import { Decoder, type UnreadableEntry } from './entry.js';
import { Handle, openOn, type OpenTable } from './handle.js';
import { CHECKPOINTS, type Session } from './session.js';
import { Table } from './table.js';

const TABLE_OPTIONS = {
  value: 'object',
  keepFor: 'number',
  durable: 'flag',
  create: 'flag',
  onUnreadable: 'function',
  signal: 'signal',
} as const;

export interface TableOptions<T> {
  /**
   * The codec for the values, such as `json()` or `json(schema)` from `@coterie/sdk/json`. By default, values are
   * bytes.
   */
  readonly value?: Codec<T>;
  /**
   * How long the table is kept after the last program has closed it or exited, in milliseconds. By default, a new table
   * is kept until it is unlinked, and an existing table keeps its current setting.
   */
  readonly keepFor?: number;
  /**
   * A durable table survives a shutdown of all nodes, and a write resolves only when a majority of the nodes has stored
   * it on disk. By default, a new table is durable if this node has a state folder and a durable store, and an existing
   * table keeps its kind. If false, a new table is kept in memory only. If true, an existing table becomes durable
   * permanently, and `open` throws NOT_SUPPORTED on a node that cannot store it.
   */
  readonly durable?: boolean;
  /** Whether to create a missing table. If false, `open` throws NOT_EXIST instead. Default true. */
  readonly create?: boolean;
  /**
   * Called for each entry that a loop or a watch skips because the codec cannot decode it. By default, the client emits
   * a process warning for the first such entry.
   */
  readonly onUnreadable?: (error: UnreadableEntry) => void;
  readonly signal?: AbortSignal;
}

/**
 * A client for named tables that are replicated in the memory of all nodes. After a lost connection, the client
 * reconnects and reopens its tables.
 *
 * Methods can throw the errors of `Connection.call`. If the service refuses a request, they throw a ServiceError (from
 * `@coterie/sdk/client`) with one of these codes:
 * - TRY_AGAIN: this partition has had no quorum for ten seconds. Nothing has changed.
 * - TIMEOUT: the change is not confirmed, and can still be lost.
 * - NO_SPACE, NAME_TOO_LONG or TOO_BIG: the request exceeds a limit.
 */
export class CheckpointsClient implements AsyncDisposable {
  /**
   * Resolves with undefined after {@link close}, or with an error if the daemon has been unreachable for ten seconds.
   * In that case, later calls still try to reconnect.
   */
  readonly closed: Connection['closed'];
  private readonly handles = new Set<Handle>();

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel<Session>,
  ) {
    this.closed = this.stayConnected();
  }

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: DaemonOptions = {}): Promise<CheckpointsClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new CheckpointsClient(connections, await Channel.open(connections, CHECKPOINTS, signal));
  }

  /** The id of the local node. */
  get nodeId(): NodeId {
    return this.channel.nodeId;
  }

  /**
   * Opens a table. The table stays open until you close it or close this client. On a member, the method waits for
   * quorum until `signal` aborts.
   * @param name the table's name, up to 256 bytes in UTF-8
   */
  async open<T = Uint8Array>(name: string, options: TableOptions<T> = {}): Promise<Table<T>> {
    const { length } = bytesFrom('name', name);
    if (length > MAX_NAME) {
      const what = `the name of the table has ${length} bytes; at most ${MAX_NAME} are allowed`;
      throw new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NAME_TOO_LONG, what);
    }
    options = checkOptions(options, TABLE_OPTIONS, arguments.length > 2);
    const { value = raw as Codec<unknown> as Codec<T>, create = true, signal } = options;
    const keepFor = options.keepFor === undefined ? undefined : milliseconds(name, options.keepFor);
    const kind =
      options.durable === undefined ? OpenFlag.durableIfNew : options.durable ? OpenFlag.durable : 0;
    const flags = (create ? OpenFlag.create : 0) | kind;
    const terms = { name, keepFor, flags };
    const open = async (connection: Connection, session: Session): Promise<OpenTable> => {
      signal?.throwIfAborted();
      const opened = await unlessAborted(openOn(connection, terms), signal);
      if (keepFor !== undefined && opened.keepFor !== keepFor) {
        const change = { table: opened.table, keepFor };
        const call = signal && { signal };
        await retry(() => connection.call(CheckpointsRequest.keep, Keep, change, empty, call), { signal });
      }
      return { connection, session, id: opened.table };
    };
    const timeout = this.connections.patient ? { timeout: Infinity } : {};
    const table = await retry(() => this.channel.read(open, signal), { signal, ...timeout });
    const handle = new Handle(this.channel, terms, table, this.handles);
    return new Table(this.connections, handle, new Decoder(name, value, options.onUnreadable));
  }

  /**
   * Removes a table's name, so that the name can be reused. Programs that have the table open can keep using it, and it
   * is deleted when the last of them closes it. Returns false if there was no such table.
   */
  async unlink(name: string): Promise<boolean> {
    const request = { name: bytesFrom('name', name) };
    const unlinked = retry(() => this.channel.call(CheckpointsRequest.unlink, Name, request, empty)).then(
      () => true,
    );
    return unless(false, [CsError.NOT_EXIST], unlinked);
  }

  /** Closes all tables, and ends the loops over them. */
  close(): Promise<void> {
    return this.connections.close();
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  /** Reconnects without waiting for a call: a table with `keepFor` ends if nobody has it open. */
  private async stayConnected(): Promise<CoterieError | undefined> {
    const { channel, connections, handles } = this;
    try {
      for (;;) {
        await channel.connection.closed;
        await retry(() => channel.connected(), { timeout: Infinity });
        // If this fails, the next call of the table tries again, and throws the reason.
        for (const handle of handles) handle.read(() => Promise.resolve()).catch(() => undefined);
      }
    } catch (error) {
      return connections.closed ? undefined : (error as CoterieError);
    }
  }
}

function milliseconds(table: string, keepFor: number): number {
  // Null would count as 0, and the table would end with its last user.
  if (keepFor === null || keepFor < 0) throw invalidValue(table, 'keepFor is not a duration');
  return Math.min(NEVER, Math.ceil(keepFor));
}
