import { CoterieError } from '@coterie/sdk';
import { invalidArgument } from '@coterie/sdk/portable';
import {
  Adapter,
  ClusterAdapterWithHeartbeat,
  MessageType,
  type BroadcastOptions,
  type ClusterMessage,
  type Room,
} from 'socket.io-adapter';
import { GroupLink, guarded, until, warn, type Groups, type Process } from './group-link.js';

export type { Groups };

export interface AdapterOptions {
  /** The name of the process group. Default: `socket.io`. */
  readonly group?: string;
}

/** What the adapter needs of a namespace of Socket.IO. */
interface Namespace {
  readonly name: string;
  readonly sockets: ReadonlyMap<
    string,
    { readonly handshake: { readonly issued: number }; readonly conn: { close(): unknown } }
  >;
}

/** How long a call waits to learn which servers have its namespace. Socket.IO waits as long for their answers. */
const ROLL_CALL_TIMEOUT_MS = 5000;
/** Servers up to 0.1.8 do not answer for a namespace that they lack, so this much silence counts as their answer. */
const SILENCE_MS = 1000;
/** The types of the messages that act on clients. */
const OPERATIONS: readonly unknown[] = [
  MessageType.BROADCAST,
  MessageType.SOCKETS_JOIN,
  MessageType.SOCKETS_LEAVE,
  MessageType.DISCONNECT_SOCKETS,
];

/** Acts on the sockets of this process. */
const local = Adapter.prototype;

/**
 * Returns the `adapter` for one Socket.IO server immediately. Messages to other servers are held back until the promise
 * of the client has resolved.
 */
export function createAdapter(cpg: PromiseLike<Groups>, options?: AdapterOptions): typeof Adapter;
/**
 * Joins the process group, and then resolves with the `adapter` for one Socket.IO server. The servers in the group can
 * reach each other's clients.
 */
export function createAdapter(cpg: Groups, options?: AdapterOptions): Promise<typeof Adapter>;
export function createAdapter(
  cpg: Groups | PromiseLike<Groups>,
  { group = 'socket.io' }: AdapterOptions = {},
): typeof Adapter | Promise<typeof Adapter> {
  if (!('then' in Object(cpg))) return joinedAdapter(cpg as Groups, group);
  const [adapter, link] = adapterOf(Promise.resolve(cpg).then(checked), group, {
    retriesFirstJoin: true,
  });
  link.starting!.catch((error: unknown) => warn('broadcasts stay on this replica', error));
  return adapter;
}

async function joinedAdapter(cpg: Groups, group: string): Promise<typeof Adapter> {
  const [adapter, link] = adapterOf(checked(cpg), group, { retriesFirstJoin: false });
  await link.starting;
  return adapter;
}

function checked(cpg: Groups): Groups {
  if (typeof cpg?.join === 'function') return cpg;
  throw invalidArgument(
    'pass `CpgClient.connect(member)`. The adapter of coterie/web/socket.io also takes the member',
  );
}

function adapterOf(
  cpg: Groups | Promise<Groups>,
  group: string,
  { retriesFirstJoin }: { retriesFirstJoin: boolean },
): [typeof Adapter, GroupLink] {
  const namespaces = new Map<string, GroupAdapter>();
  const nameOf = ({ nodeId, pid }: Process): string => `${nodeId} ${pid}`;
  const isOperation = ({ type }: ClusterMessage): boolean => OPERATIONS.includes(type);
  const link: GroupLink = new GroupLink(
    cpg,
    group,
    { retriesFirstJoin, isOperation },
    {
      message(message: ClusterMessage, from) {
        const { nsp, type } = message;
        if (namespaces.has(nsp)) namespaces.get(nsp)!.receive(message, from);
        // This answer tells the sender that it need not wait for this server.
        else if (type === MessageType.INITIAL_HEARTBEAT) link.send({ type: MessageType.ADAPTER_CLOSE, nsp });
      },
      confirmed({ nsp, type }: ClusterMessage) {
        if (type === MessageType.INITIAL_HEARTBEAT && namespaces.has(nsp))
          namespaces.get(nsp)!.askedAt = performance.now();
      },
      left: (process) => namespaces.forEach((adapter) => adapter.forget(process)),
      joined: () => namespaces.forEach((adapter) => adapter.init()),
      missed: (time) => namespaces.forEach((adapter) => adapter.reconnectClients(time)),
      // The adapters' timers would keep the program running.
      ended: () => namespaces.forEach((adapter) => adapter.close()),
    },
  );

  /** Acts on local sockets at once. `ClusterAdapter` does so only after publishing, so later calls would overtake it. */
  class GroupAdapter extends ClusterAdapterWithHeartbeat {
    /** When the group delivered this namespace's latest request that the other servers introduce themselves. */
    askedAt = Infinity;
    /** The uid of this namespace in each process that has answered, or undefined if the process lacks the namespace. */
    private readonly uids = new Map<string, string | undefined>();

    constructor(override readonly nsp: Namespace) {
      // The group reports which servers have gone. A timeout would leave a slow server out of the answers.
      super(nsp, { heartbeatTimeout: Infinity });
      namespaces.set(nsp.name, this);
      // Older versions of Socket.IO call neither `init` nor `close`.
      this.init();
    }

    override init(): void {
      this.askedAt = Infinity;
      super.init();
    }

    override broadcast(packet: unknown, opts: BroadcastOptions): Promise<void> {
      this.share(MessageType.BROADCAST, opts, { packet });
      return Promise.resolve(local.broadcast.call(this, packet, opts));
    }

    override addSockets(opts: BroadcastOptions, rooms: Room[]): Promise<void> {
      this.share(MessageType.SOCKETS_JOIN, opts, { rooms });
      return Promise.resolve(local.addSockets.call(this, opts, rooms));
    }

    override delSockets(opts: BroadcastOptions, rooms: Room[]): Promise<void> {
      this.share(MessageType.SOCKETS_LEAVE, opts, { rooms });
      return Promise.resolve(local.delSockets.call(this, opts, rooms));
    }

    override disconnectSockets(opts: BroadcastOptions, close: boolean): Promise<void> {
      this.share(MessageType.DISCONNECT_SOCKETS, opts, { close });
      return Promise.resolve(local.disconnectSockets.call(this, opts, close));
    }

    override async fetchSockets(opts: BroadcastOptions): Promise<unknown[]> {
      if (opts.flags?.local) return local.fetchSockets.call(this, opts);
      if (link.starting || !this.knowsAll()) await this.rollCall(opts.flags?.timeout);
      return super.fetchSockets(opts);
    }

    /** Socket.IO does not handle a rejection of this. With NaN, `emitWithAck` times out instead of returning a part. */
    override async serverCount(): Promise<number> {
      await this.rollCall().catch(() => undefined);
      return this.knowsAll() ? super.serverCount() : NaN;
    }

    override async serverSideEmit(packet: unknown[]): Promise<unknown> {
      const ack = packet.at(-1);
      if (typeof ack !== 'function' || (!link.starting && this.knowsAll()))
        return super.serverSideEmit(packet);
      return this.rollCall().then(
        () => super.serverSideEmit(packet),
        (error: unknown) => (ack as (error: unknown, responses: []) => void)(error, []),
      );
    }

    receive(message: ClusterMessage, from: Process): void {
      if (this.uids.get(nameOf(from)) !== message.uid) this.forget(from);
      this.uids.set(nameOf(from), message.uid);
      this.onMessage(message);
    }

    /** Otherwise `fetchSockets` and acknowledgements would wait for an adapter that is gone. */
    forget(process: Process): void {
      const uid = this.uids.get(nameOf(process));
      this.uids.delete(nameOf(process));
      if (uid !== undefined) this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.nsp.name });
    }

    /** A client reconnects by itself after its transport has closed, unlike after `disconnect`. */
    reconnectClients(connectedBefore: number): void {
      for (const { handshake, conn } of [...this.nsp.sockets.values()])
        if (handshake.issued < connectedBefore) conn.close();
    }

    override close(): void {
      super.close();
      if (namespaces.get(this.nsp.name) === this) namespaces.delete(this.nsp.name);
    }

    protected doPublish(message: object): Promise<string> {
      // Socket.IO would swallow the error.
      guarded('a message to the other replicas', () => link.send(message));
      return Promise.resolve('');
    }

    protected async doPublishResponse(_: string, response: object): Promise<void> {
      await this.doPublish(response);
    }

    /** Returns whether each other server has said if it has this namespace. A closed adapter receives no answers. */
    private knowsAll(): boolean {
      const isLate = performance.now() > this.askedAt + SILENCE_MS;
      const isKnown = (process: Process): boolean =>
        this.uids.has(nameOf(process)) || (isLate && !link.upToDate.has(process.pid));
      return namespaces.get(this.nsp.name) !== this || link.others?.every(isKnown) === true;
    }

    /** Waits until `knowsAll`. As with the other adapters, the time limit begins once the member exists. */
    private async rollCall(timeoutMs?: number): Promise<void> {
      await cpg;
      await until(() => this.knowsAll(), timeoutMs || ROLL_CALL_TIMEOUT_MS);
      if (this.knowsAll()) return link.starting;
      const reason = link.others ? 'a replica has not answered' : 'this replica is not in its process group';
      throw new CoterieError('COTERIE_E_CALL_TIMEOUT', `timeout reached in ${this.nsp.name}: ${reason}`);
    }

    private share(
      type: MessageType,
      { rooms, except = new Set(), flags }: BroadcastOptions,
      data: object,
    ): void {
      const opts = { rooms: [...rooms], except: [...except], flags };
      if (!flags?.local) this.publish({ type, data: { ...data, opts } } as never);
    }
  }

  // With `connectionStateRecovery`, this private method would append an offset to each event. This adapter has none.
  Object.assign(GroupAdapter.prototype, { addOffsetIfNecessary: () => undefined });
  return [GroupAdapter, link];
}
