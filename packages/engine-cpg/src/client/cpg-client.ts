import { CsError, empty, type NodeId } from '@coterie/sdk';
import {
  Channel,
  Connections,
  checkDaemonOptions,
  isAnswer,
  type Connection,
  type DaemonOptions,
} from '@coterie/sdk/client';
import { checkOptions } from '@coterie/sdk/portable';
import {
  ClientRequest,
  IterationHandle,
  IterationItem,
  IterationRequest,
  IterationType,
  MembershipRequest,
  MembershipResponse,
} from '../client-messages.js';
import { unbounded } from '../group-name.js';
import type { Process } from './events.js';
import { Group, type JoinOptions } from './group.js';
import { decodeName, encodeName } from './names.js';

const CPG = { service: 2, requests: ClientRequest, plugin: '@coterie/engine-cpg' };
const JOIN_OPTIONS = {
  onDeliver: 'function',
  onConfiguration: 'function',
  onRing: 'function',
  limit: 'number',
  signal: 'signal',
} as const;

/** The address of the daemon: `path` or `runDir`. See `DaemonOptions` for the defaults. */
export type CpgConnectOptions = DaemonOptions;

/**
 * A client for closed process groups. The service requires a separate connection for each group membership. A
 * membership ends when its connection is lost, because the other members have then seen the process leave. The client's
 * own connection is used for queries, and is reopened if it is lost.
 */
export class CpgClient implements AsyncDisposable {
  private readonly joined = new Set<Group>();
  private closing: Promise<void> | undefined;

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /**
   * Connects to the local daemon, or to the daemon or member that you specify.
   * @throws CoterieError COTERIE_E_CLIENT_* in the same cases as `connect` of `@coterie/sdk/client`
   */
  static async connect(options: CpgConnectOptions = {}): Promise<CpgClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new CpgClient(connections, await Channel.open(connections, CPG, signal));
  }

  /** The id of the local node. */
  get nodeId(): NodeId {
    return this.channel.nodeId;
  }

  /**
   * Resolves when the connection ends. The value is the reason if the connection was lost, or undefined after
   * {@link close}.
   */
  get closed(): Connection['closed'] {
    return this.channel.connection.closed;
  }

  /**
   * Joins a group, and resolves when this process has become a member. A group is created when its first member joins,
   * and ceases to exist when its last member leaves.
   * @param name the group's name, up to 128 bytes. A string is encoded as UTF-8.
   * @throws ServiceError EXIST (this process is already a member, but it can join again with another `pid`),
   * NAME_TOO_LONG, NO_RESOURCES (the group already has 128 members) or TRY_AGAIN
   */
  async join(name: string | Uint8Array, options: JoinOptions = {}): Promise<Group> {
    const key = encodeName(name);
    options = checkOptions(options, JOIN_OPTIONS, arguments.length > 2, ['pid']);
    const { signal } = options;
    const connection = await this.connections.connect(CPG, signal);
    const group = new Group(connection, key, options);
    try {
      await group.enter(signal);
    } catch (error) {
      await connection.close();
      throw error;
    }
    this.joined.add(group);
    void group.closed.then(() => this.joined.delete(group));
    return group;
  }

  /** Returns the members of a group, ordered by node id and pid. The list is empty if there is no such group. */
  async membership(name: string | Uint8Array): Promise<Process[]> {
    const { members } = await this.channel.ask(
      ClientRequest.MEMBERSHIP,
      MembershipRequest,
      { group: unbounded(encodeName(name)) },
      MembershipResponse,
    );
    return members.map(({ nodeId, pid }) => ({ nodeId, pid }));
  }

  /**
   * Yields the members of all groups in the ring, one group after another. The result reflects the moment at which the
   * loop started.
   */
  async *groups(): AsyncGenerator<Process & { readonly group: string }, undefined> {
    const connection = await this.channel.connected();
    const handle = await connection.call(
      ClientRequest.ITERATION_INITIALIZE,
      IterationRequest,
      { group: unbounded(''), type: IterationType.ALL },
      IterationHandle,
    );
    try {
      for (;;) {
        const item = await connection.call(
          ClientRequest.ITERATION_NEXT,
          IterationHandle,
          handle,
          IterationItem,
        );
        yield { group: decodeName(item.group), nodeId: item.nodeId, pid: item.pid };
      }
    } catch (error) {
      if (!isAnswer(error, CsError.NO_SECTIONS)) throw error;
    } finally {
      await connection.call(ClientRequest.ITERATION_FINALIZE, IterationHandle, handle, empty).catch(() => {});
    }
  }

  /** Leaves all groups that were joined through this object, and disconnects. */
  close(): Promise<void> {
    this.closing ??= this.leaveAll();
    return this.closing;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }

  private async leaveAll(): Promise<void> {
    await Promise.all(Array.from(this.joined, (group) => group[Symbol.asyncDispose]()));
    await this.connections.close();
  }
}
