import { invalidArgument } from '@coterie/sdk/portable';
import {
  Adapter,
  ClusterAdapterWithHeartbeat,
  MessageType,
  type BroadcastOptions,
  type ClusterMessage,
  type Room,
} from 'socket.io-adapter';
import { GroupLink, guarded, warn, type Groups, type Process } from './group-link.js';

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

/** Acts on the sockets of this process. */
const local = Adapter.prototype;

/** Returns the adapter at once. What it sends to other servers waits for the client. */
export function createAdapter(cpg: PromiseLike<Groups>, options?: AdapterOptions): typeof Adapter;
/** Returns the `adapter` for one Socket.IO server, once it is in its process group, whose servers reach each other's clients. */
export function createAdapter(cpg: Groups, options?: AdapterOptions): Promise<typeof Adapter>;
export function createAdapter(
  cpg: Groups | PromiseLike<Groups>,
  { group = 'socket.io' }: AdapterOptions = {},
): typeof Adapter | Promise<typeof Adapter> {
  if (!('then' in Object(cpg))) return joinedAdapter(cpg as Groups, group);
  const [adapter, link] = adapterOf(Promise.resolve(cpg).then(checked), group);
  link.starting!.catch((error: unknown) => warn('broadcasts stay on this replica', error));
  return adapter;
}

async function joinedAdapter(cpg: Groups, group: string): Promise<typeof Adapter> {
  const [adapter, link] = adapterOf(checked(cpg), group);
  await link.starting;
  return adapter;
}

function checked(cpg: Groups): Groups {
  if (typeof cpg?.join === 'function') return cpg;
  throw invalidArgument(
    'pass `CpgClient.connect(member)`. The adapter of coterie/web/socket.io also takes the member',
  );
}

function adapterOf(cpg: Groups | Promise<Groups>, group: string): [typeof Adapter, GroupLink] {
  const namespaces = new Map<string, GroupAdapter>();
  const nameOf = ({ nodeId, pid }: Process): string => `${nodeId} ${pid}`;
  const link = new GroupLink(cpg, group, {
    message: (message, from) =>
      namespaces.get((message as ClusterMessage).nsp)?.receive(message as ClusterMessage, from),
    left: (process) => namespaces.forEach((adapter) => adapter.forget(process)),
    joined: () => namespaces.forEach((adapter) => adapter.init()),
    missed: (time) => namespaces.forEach((adapter) => adapter.reconnectClients(time)),
    // The adapters' timers would keep the program running.
    ended: () => namespaces.forEach((adapter) => adapter.close()),
  });

  /** Acts on local sockets at once. `ClusterAdapter` does so only after publishing, so later calls would overtake it. */
  class GroupAdapter extends ClusterAdapterWithHeartbeat {
    /** The uid of this namespace in each process. */
    private readonly uids = new Map<string, string>();

    constructor(override readonly nsp: Namespace) {
      super(nsp, {});
      namespaces.set(nsp.name, this);
      // Older versions of Socket.IO call neither `init` nor `close`.
      this.init();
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
      if (link.starting) await link.starting;
      return super.fetchSockets(opts);
    }

    /** Socket.IO does not handle a rejection of this. */
    override async serverCount(): Promise<number> {
      await link.starting?.catch(() => undefined);
      return super.serverCount();
    }

    override async serverSideEmit(packet: unknown[]): Promise<unknown> {
      const ack = packet.at(-1);
      if (typeof ack !== 'function' || !link.starting) return super.serverSideEmit(packet);
      return link.starting.then(
        () => super.serverSideEmit(packet),
        (error: unknown) => (ack as (error: unknown, responses: []) => void)(error, []),
      );
    }

    receive(message: ClusterMessage, from: Process): void {
      this.uids.set(nameOf(from), message.uid);
      this.onMessage(message);
    }

    /** Otherwise `fetchSockets` and acknowledgements would wait for a dead process until its heartbeat times out. */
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
      const isBroadcast = (message as ClusterMessage).type === MessageType.BROADCAST;
      // Socket.IO would swallow the error.
      guarded('a message to the other replicas', () => link.send(message, isBroadcast));
      return Promise.resolve('');
    }

    protected async doPublishResponse(_: string, response: object): Promise<void> {
      await this.doPublish(response);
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

  return [GroupAdapter, link];
}
