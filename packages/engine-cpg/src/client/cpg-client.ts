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
} as const;

/** The address of the daemon: `path` or `runDir`. See `DaemonOptions` for the defaults. */
export type CpgConnectOptions = DaemonOptions;

/**
 * A client for closed process groups. Each membership has its own connection, because the service requires that. The
 * connection of this object is for queries, and is reopened after a loss. A membership ends with its connection,
 * because the other members have seen the process leave.
 */
export class CpgClient implements AsyncDisposable {
  private readonly joined = new Set<Group>();
  private closing: Promise<void> | undefined;

  private constructor(
    private readonly connections: Connections,
    private readonly channel: Channel,
  ) {}

  /** @throws CoterieError COTERIE_E_CLIENT_*, as `connect` of '@coterie/sdk/client' */
  static async connect(options: CpgConnectOptions = {}): Promise<CpgClient> {
    const { signal, ...daemon } = checkDaemonOptions(options);
    const connections = new Connections(daemon);
    return new CpgClient(connections, await Channel.open(connections, CPG, signal));
  }

  /** The id of the local node. */
  get nodeId(): NodeId {
    return this.channel.nodeId;
  }

  /** Resolves at the end of the connection: with the reason if it was lost, or with undefined after {@link close}. */
  get closed(): Connection['closed'] {
    return this.channel.connection.closed;
  }

  /**
   * Joins a group, which is created if it does not exist. Resolves when this process is a member. A group ends with its
   * last member.
   *
   * @param name up to 128 bytes; a string is encoded as UTF-8
   * @throws ServiceError EXIST (this process is a member already; it can join again with another `pid`), NAME_TOO_LONG,
   * NO_RESOURCES (the group has 128 members), TRY_AGAIN.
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

  /** The members of a group, in order of node id and pid; an empty list if there is no such group. */
  async membership(name: string | Uint8Array): Promise<Process[]> {
    const { members } = await this.channel.ask(
      ClientRequest.MEMBERSHIP,
      MembershipRequest,
      { group: unbounded(encodeName(name)) },
      MembershipResponse,
    );
    return members.map(({ nodeId, pid }) => ({ nodeId, pid }));
  }

  /** All processes in all groups of the ring, group by group, as they were when the loop began. */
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
