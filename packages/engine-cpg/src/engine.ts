import {
  ClientFiles,
  Cluster,
  Clients,
  Config,
  Counters,
  CsError,
  Delivery,
  Outbox,
  Request,
  SafeDelivery,
  ServiceEngine,
  empty,
  inject,
  raw,
  type Client,
  type Codec,
  type Counter,
  type Engine,
  type Infer,
  type NodeId,
} from '@coterie/sdk';
import {
  ClientEvent,
  ClientRequest,
  ClientResponse,
  DeliverHead,
  Fragment,
  Guarantee,
  IterationHandle,
  IterationItem,
  IterationRequest,
  Join,
  Leave,
  LocalGetResponse,
  MAX_MEMBERS,
  MAX_MESSAGE,
  McastRequest,
  MembershipRequest,
  MembershipResponse,
  PartialDeliverHead,
  PartialMcastRequest,
  Stable,
  ZeroCopyAllocate,
  ZeroCopyExecute,
  ZeroCopyFree,
} from './client-messages.js';
import { Connection } from './connection.js';
import { Departures } from './departures.js';
import { nameOf } from './group-name.js';
import { Groups } from './groups.js';
import { itemsOf } from './iterations.js';
import { RESPONSE_LIMITS } from './limits.js';
import { LocalProcesses } from './local-processes.js';
import { Notices, addressOf } from './notices.js';
import {
  JoinList,
  Mcast,
  McastHead,
  Membership,
  PartialMcast,
  PartialMcastHead,
  Reason,
  RingMessage,
} from './ring-messages.js';
import { GroupSynchroniser } from './synchronisation.js';

/** The maximum number of group members on this node. The limit ensures that all of them fit into one join list. */
const MAX_LOCAL = Math.floor((MAX_MESSAGE - 24) / 144);

/**
 * Implements closed process groups (corosync's cpg, service 2). Processes join named groups and multicast messages to
 * them. All members of a group see the same sequence of messages and membership changes. Each connection can join one
 * group.
 */
@ServiceEngine({ name: 'cpg', service: 2 })
export class CpgEngine implements Engine {
  readonly responseLimits = RESPONSE_LIMITS;
  readonly sync: GroupSynchroniser;

  private readonly groups = new Groups();
  private readonly local = new LocalProcesses();
  private readonly departures: Departures;
  private readonly notices: Notices;
  private readonly unknownSender: Counter;
  private readonly refused: Counter;
  /** The buffer into which zero-copy messages are read. It is allocated when the first such message is sent. */
  private shared: Uint8Array | undefined;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) clients: Clients,
    @inject(Outbox) outbox: Outbox,
    @inject(Counters) counters: Counters,
    @inject(ClientFiles, { optional: true }) private readonly files: ClientFiles | undefined,
    @inject(SafeDelivery, { optional: true }) private readonly safe?: SafeDelivery,
    @inject(Config, { optional: true }) private readonly config?: Config<{ safe: 'yes' | 'no' }>,
  ) {
    this.departures = new Departures(outbox);
    this.notices = new Notices(cluster, clients, this.groups, this.local);
    this.sync = new GroupSynchroniser(cluster, this.groups, this.notices);
    this.unknownSender = counters.counter('unknown_sender');
    this.refused = counters.counter('mcast_refused');
  }

  onConnect(client: Client<Connection>): void {
    client.state = new Connection(client, this.files);
  }

  onDisconnect(client: Client<Connection>): void {
    const connection = client.state;
    connection.buffers.freeAll();
    this.depart(connection);
  }

  dump(): unknown {
    return Object.fromEntries(Array.from(this.groups, ({ name, processes }) => [name, processes]));
  }

  @Request(ClientRequest.JOIN, Join, { flowControl: true })
  join(request: Infer<typeof Join>, client: Client<Connection>): void {
    const connection = client.state;
    const group = nameOf(request.group);
    const { pid, flags } = request;
    if (group === undefined) return client.respond(ClientResponse.JOIN, CsError.NAME_TOO_LONG);
    const error = this.checkJoin(connection, group, pid);
    if (error !== CsError.OK) return client.respond(ClientResponse.JOIN, error);
    if (!this.announce(RingMessage.JOIN, group, pid, Reason.JOIN))
      return client.respond(ClientResponse.JOIN, CsError.TRY_AGAIN);
    connection.join(group, pid, flags);
    this.local.add(connection);
    client.respond(ClientResponse.JOIN, CsError.OK);
  }

  /**
   * Checks a join request in the same order as corosync does. The last two checks enforce limits of the wire format and
   * of libcpg, which corosync does not enforce.
   */
  private checkJoin(connection: Connection, group: string, pid: number): CsError {
    if (this.local.find(group, pid) !== undefined) return CsError.EXIST;
    if (this.groups.has(group, { nodeId: this.cluster.nodeId, pid }) || this.departures.has(group, pid)) {
      return CsError.TRY_AGAIN;
    }
    if (connection.state === 'leaving' || connection.state === 'finalized') return CsError.BUSY;
    if (connection.state !== 'unjoined') return CsError.EXIST;
    if (this.local.size >= MAX_LOCAL) return CsError.NO_RESOURCES;
    const members = this.groups.find(group)?.processes.length ?? 0;
    if (members + this.local.joining(group) >= MAX_MEMBERS) return CsError.NO_RESOURCES;
    return CsError.OK;
  }

  /** Leaves the group. The pid in the request is ignored, because after a fork it differs from the pid that joined. */
  @Request(ClientRequest.LEAVE, Leave, { flowControl: true })
  leave(request: Infer<typeof Leave>, client: Client<Connection>): void {
    const connection = client.state;
    let error: CsError = CsError.NOT_EXIST;
    if (connection.state === 'joining') error = CsError.BUSY;
    else if (connection.state === 'joined' && connection.group === nameOf(request.group)) {
      const sent = this.announce(RingMessage.LEAVE, connection.group, connection.pid, Reason.LEAVE);
      error = sent ? CsError.OK : CsError.TRY_AGAIN;
      if (sent) connection.state = 'leaving';
    }
    client.respond(ClientResponse.LEAVE, error);
  }

  @Request(ClientRequest.MCAST, McastRequest, { flowControl: true, oneWay: true, zeroCopy: true })
  mcast(request: Infer<typeof McastRequest>, client: Client<Connection>): void {
    const connection = client.state;
    const { data, guarantee } = request;
    const allowed = connection.member && data.length <= MAX_MESSAGE;
    if (!allowed || !this.send(connection, data, guarantee)) this.refused.value++;
  }

  /** Multicasts a message to the group. Returns false if the send queue is full (backpressure). */
  private send(connection: Connection, data: Uint8Array, guarantee: number): boolean {
    const { client, group, pid } = connection;
    const { nodeId: sourceNode } = this.cluster;
    const head = { group, length: data.length, pid, sourceNode, sourceConnection: client.id };
    return this.sender(connection, guarantee).multicast(RingMessage.MCAST, McastHead, head, data);
  }

  /**
   * Chooses between safe and agreed delivery. C programs that request safe delivery have always received agreed
   * delivery, so they receive safe delivery only if the configuration enables it.
   */
  private sender({ reportsStable }: Connection, guarantee: number): Pick<Cluster, 'multicast'> {
    const allowed = reportsStable || this.config?.section.safe === 'yes';
    const safe = guarantee === Guarantee.SAFE && allowed;
    return safe && this.safe !== undefined ? this.safe : this.cluster;
  }

  /**
   * Sends one fragment of a long message. `paced` delays a request while its client is slow to read events. Only the
   * first fragment may be delayed, because the client then reads nothing until its last fragment has been accepted.
   */
  @Request(ClientRequest.PARTIAL_MCAST, PartialMcastRequest, {
    flowControl: true,
    zeroCopy: true,
    paced: ({ type }) => type === Fragment.FIRST,
  })
  partialMcast(request: Infer<typeof PartialMcastRequest>, client: Client<Connection>): void {
    const connection = client.state;
    let error = connection.fragment(request);
    if (error === CsError.OK) {
      const { group, pid } = connection;
      const { total, type, data, guarantee } = request;
      const source = { sourceNode: this.cluster.nodeId, sourceConnection: client.id };
      const head = { group, total, length: data.length, pid, type, ...source };
      const sender = this.sender(connection, guarantee);
      if (sender.multicast(RingMessage.PARTIAL_MCAST, PartialMcastHead, head, data)) {
        connection.fragmentSent(data.length);
      } else error = CsError.TRY_AGAIN;
    }
    client.respond(ClientResponse.PARTIAL_MCAST, error);
  }

  @Request(ClientRequest.MEMBERSHIP, MembershipRequest, { readOnly: true })
  membership(request: Infer<typeof MembershipRequest>, client: Client<Connection>): void {
    const group = nameOf(request.group);
    const processes = group === undefined ? [] : (this.groups.find(group)?.processes ?? []);
    const members = processes.slice(0, MAX_MEMBERS).map(addressOf);
    client.respond(ClientResponse.MEMBERSHIP, CsError.OK, MembershipResponse, { members });
  }

  @Request(ClientRequest.LOCAL_GET, empty, { readOnly: true })
  localGet(_: undefined, client: Client<Connection>): void {
    const { nodeId } = this.cluster;
    client.respond(ClientResponse.LOCAL_GET, CsError.OK, LocalGetResponse, { nodeId });
  }

  @Request(ClientRequest.ITERATION_INITIALIZE, IterationRequest, { readOnly: true })
  iterationInitialize(request: Infer<typeof IterationRequest>, client: Client<Connection>): void {
    const items = itemsOf(this.groups, request.type, nameOf(request.group));
    const handle = items && client.state.iterations.begin(items);
    if (handle === undefined) {
      const error = items === undefined ? CsError.INVALID_PARAM : CsError.NO_RESOURCES;
      client.respond(ClientResponse.ITERATION_INITIALIZE, error, IterationHandle, { handle: 0n });
    } else {
      client.respond(ClientResponse.ITERATION_INITIALIZE, CsError.OK, IterationHandle, { handle });
    }
  }

  @Request(ClientRequest.ITERATION_NEXT, IterationHandle, { readOnly: true })
  iterationNext({ handle }: Infer<typeof IterationHandle>, client: Client<Connection>): void {
    const next = client.state.iterations.next(handle);
    const error = next === undefined ? CsError.BAD_HANDLE : next.done ? CsError.NO_SECTIONS : CsError.OK;
    // libcpg reads all fields even if there is an error.
    const item = next?.value ?? { group: '', nodeId: 0, pid: 0 };
    client.respond(ClientResponse.ITERATION_NEXT, error, IterationItem, item);
  }

  @Request(ClientRequest.ITERATION_FINALIZE, IterationHandle, { readOnly: true })
  iterationFinalize({ handle }: Infer<typeof IterationHandle>, client: Client<Connection>): void {
    const ended = client.state.iterations.end(handle);
    client.respond(ClientResponse.ITERATION_FINALIZE, ended ? CsError.OK : CsError.BAD_HANDLE);
  }

  /**
   * Ends the connection's membership. The request is marked `readOnly` because libcpg sends it at the end of every
   * connection, even for programs that have only read access and so belong to no group.
   */
  @Request(ClientRequest.FINALIZE, empty, { flowControl: true, readOnly: true })
  finalize(_: undefined, client: Client<Connection>): void {
    client.respond(ClientResponse.FINALIZE, CsError.OK);
    this.depart(client.state);
  }

  /**
   * Registers a shared buffer. As in corosync, the responses to this request and to ZERO_COPY_FREE carry the id of a
   * join response. libcpg ignores that id.
   */
  @Request(ClientRequest.ZERO_COPY_ALLOCATE, ZeroCopyAllocate)
  zeroCopyAllocate({ path }: Infer<typeof ZeroCopyAllocate>, client: Client<Connection>): void {
    client.respond(ClientResponse.JOIN, client.state.buffers.allocate(path, client.uid));
  }

  @Request(ClientRequest.ZERO_COPY_FREE, ZeroCopyFree)
  zeroCopyFree({ handle }: Infer<typeof ZeroCopyFree>, client: Client<Connection>): void {
    client.respond(ClientResponse.JOIN, client.state.buffers.free(handle));
  }

  @Request(ClientRequest.ZERO_COPY_EXECUTE, ZeroCopyExecute, { flowControl: true, paced: () => true })
  zeroCopyExecute({ handle }: Infer<typeof ZeroCopyExecute>, client: Client<Connection>): void {
    client.respond(ClientResponse.MCAST, this.sendShared(client.state, handle));
  }

  private sendShared(connection: Connection, handle: bigint): CsError {
    if (!connection.member) return CsError.NOT_EXIST;
    this.shared ??= new Uint8Array(MAX_MESSAGE);
    const data = connection.buffers.message(handle, this.shared);
    if (typeof data === 'number') return data;
    const guarantee = connection.buffers.guarantee(handle);
    return this.send(connection, data, guarantee) ? CsError.OK : CsError.TRY_AGAIN;
  }

  @Delivery(RingMessage.JOIN, Membership)
  onJoin({ group, pid }: Infer<typeof Membership>, from: NodeId): void {
    const process = { nodeId: from, pid };
    if (!this.groups.add(group, process)) return;
    this.sync.processChanged(group, process, true);
    this.notices.changed(group, [{ ...process, reason: Reason.JOIN }], []);
  }

  @Delivery(RingMessage.LEAVE, Membership)
  onLeave({ group, pid, reason }: Infer<typeof Membership>, from: NodeId): void {
    const process = { nodeId: from, pid };
    this.sync.processChanged(group, process, false);
    if (from === this.cluster.nodeId) this.departures.delivered(group, pid);
    if (this.groups.remove(group, process)) this.notices.changed(group, [], [{ ...process, reason }]);
  }

  @Delivery(RingMessage.JOIN_LIST, JoinList)
  onJoinList({ processes }: JoinList, from: NodeId): void {
    this.sync.listed(from, processes);
  }

  @Delivery(RingMessage.MCAST, Mcast)
  onMcast({ group, pid, data }: Mcast, from: NodeId): void {
    const listeners = this.local.in(group);
    if (listeners.length === 0 || !this.known(group, from)) return;
    const head = { group, length: data.length, nodeId: from, pid };
    this.pass(group, listeners, ClientEvent.DELIVER, DeliverHead, head, data);
  }

  @Delivery(RingMessage.PARTIAL_MCAST, PartialMcast)
  onPartialMcast({ group, total, pid, type, data }: PartialMcast, from: NodeId): void {
    const listeners = this.local.in(group);
    if (listeners.length === 0 || !this.known(group, from)) return;
    const head = { group, total, length: data.length, nodeId: from, pid, type };
    this.pass(group, listeners, ClientEvent.PARTIAL_DELIVER, PartialDeliverHead, head, data);
  }

  /**
   * Passes a message to the local clients. If the message uses safe delivery, or if earlier events of its group are
   * being held, it is held until it can be passed on in order.
   */
  private pass<T>(
    group: string,
    listeners: readonly Connection[],
    id: number,
    codec: Codec<T>,
    head: T,
    data: Uint8Array,
  ): void {
    const { safe, notices } = this;
    const { held } = notices;
    if (safe?.wanted) {
      const copy = data.slice();
      const send = (stable: boolean) => {
        for (const { client, reportsStable } of listeners) {
          if (reportsStable) client.dispatch(ClientEvent.STABLE, Stable, { stable: stable ? 1 : 0 });
          client.dispatch(id, codec, head, copy);
        }
      };
      safe.settled(held.hold(group, () => notices.known(group), send));
    } else if (held.has(group)) {
      const copy = data.slice();
      held.follow(group, () => {
        for (const { client } of listeners) client.dispatch(id, codec, head, copy);
      });
    } else for (const { client } of listeners) client.dispatch(id, codec, head, data);
  }

  /** Ignores the down lists of other nodes, because each node works out for itself which nodes have left. */
  @Delivery(RingMessage.DOWN_LIST, raw)
  @Delivery(RingMessage.DOWN_LIST_OLD, raw)
  ignore(_message: Uint8Array, _from: NodeId): void {}

  /**
   * Returns whether the sending node has a process in the group. A node without such a process may not send to the
   * group, but its message can still arrive if it was queued before this node saw the sender leave.
   */
  private known(group: string, from: NodeId): boolean {
    const known = this.groups.find(group)?.hasNode(from) ?? false;
    if (!known) this.unknownSender.value++;
    return known;
  }

  private announce(fn: number, group: string, pid: number, reason: number): boolean {
    return this.cluster.multicast(fn, Membership, { group, pid, reason });
  }

  /** Removes the connection from its group. The connection receives no further events. */
  private depart(connection: Connection): void {
    const { member, group, pid } = connection;
    this.local.remove(connection);
    connection.state = 'finalized';
    if (member) this.departures.add(group, pid);
  }
}
