import { CoterieError } from '@coterie/sdk';
import { invalidArgument, refuseUnknownOptions } from '@coterie/sdk/portable';
import {
  Adapter,
  ClusterAdapterWithHeartbeat,
  MessageType,
  type BroadcastOptions,
  type ClusterMessage,
  type Room,
} from 'socket.io-adapter';
import { GroupLink, guarded, until, warn, type Groups, type Process } from './group-link.js';
import { recordDeparture, socketsThatMissed, type Socket } from './missed-clients.js';
import type { Audience, Loss } from './operation-log.js';
import { restorePacket, sendEncoded, type Carrier, type Parser } from './parser.js';

export type { Groups };

export interface AdapterOptions {
  /** The name of the process group. Default: `socket.io`. */
  readonly group?: string;
}

/** What the adapter needs of a namespace of Socket.IO. */
interface Namespace {
  readonly name: string;
  readonly sockets: ReadonlyMap<string, Socket>;
  readonly server: { readonly _opts: { readonly parser?: Parser } };
}

/** How long a call waits to learn which servers have its namespace. Socket.IO waits as long for their answers. */
const ROLL_CALL_TIMEOUT_MS = 5000;
/** The types of the messages that act on clients. */
const OPERATIONS: readonly unknown[] = [
  MessageType.BROADCAST,
  MessageType.SOCKETS_JOIN,
  MessageType.SOCKETS_LEAVE,
  MessageType.DISCONNECT_SOCKETS,
];

/** The types of the messages that answer a request, or that say which servers a request has to wait for. */
const ANSWERS: readonly unknown[] = [
  MessageType.HEARTBEAT,
  MessageType.ADAPTER_CLOSE,
  MessageType.FETCH_SOCKETS_RESPONSE,
  MessageType.SERVER_SIDE_EMIT_RESPONSE,
  MessageType.BROADCAST_CLIENT_COUNT,
  MessageType.BROADCAST_ACK,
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
  options: AdapterOptions = {},
): typeof Adapter | Promise<typeof Adapter> {
  refuseUnknownOptions(options, ['group']);
  const { group = 'socket.io' } = options;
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

function audienceOf(message: object): Audience | undefined {
  const { type, nsp, data } = message as Carrier & { data: { opts: Pick<Audience, 'rooms'> } };
  return OPERATIONS.includes(type) ? { nsp, rooms: data.opts.rooms } : undefined;
}

function adapterOf(
  cpg: Groups | Promise<Groups>,
  group: string,
  { retriesFirstJoin }: { retriesFirstJoin: boolean },
): [typeof Adapter, GroupLink] {
  const namespaces = new Map<string, GroupAdapter>();
  const nameOf = ({ nodeId, pid }: Process): string => `${nodeId} ${pid}`;
  /** The closed adapters that wait for answers. A `disconnect` handler can use a namespace after its removal. */
  const lingering = new Set<GroupAdapter>();
  const listening = (): GroupAdapter[] => [...namespaces.values(), ...lingering];
  const hadClients = (time: number): boolean =>
    listening().some(({ nsp }) =>
      [...nsp.sockets.values()].some(({ handshake }) => handshake.issued <= time),
    );
  const link: GroupLink = new GroupLink(
    cpg,
    group,
    { retriesFirstJoin, audienceOf, hadClients },
    {
      message(message: ClusterMessage, from) {
        const { nsp, type, uid } = message;
        for (const adapter of lingering)
          if (adapter.nsp.name === nsp)
            adapter.receive(
              ANSWERS.includes(type) ? message : { type: MessageType.HEARTBEAT, nsp, uid },
              from,
            );
        if (namespaces.has(nsp)) namespaces.get(nsp)!.receive(message, from);
        // This answer tells the sender that it need not wait for this server.
        else if (type === MessageType.INITIAL_HEARTBEAT) link.send({ type: MessageType.ADAPTER_CLOSE, nsp });
      },
      left: (process) => listening().forEach((adapter) => adapter.forget(nameOf(process))),
      joined: () => listening().forEach((adapter) => adapter.init()),
      missed: (losses) => namespaces.forEach((adapter) => adapter.reconnectClients(losses)),
      // The adapters' timers would keep the program running.
      ended: () => namespaces.forEach((adapter) => adapter.close()),
    },
  );

  /** Acts on local sockets at once. `ClusterAdapter` does so only after publishing, so later calls would overtake it. */
  class GroupAdapter extends ClusterAdapterWithHeartbeat {
    /** The uid of this namespace in each process that has answered, or undefined if the process lacks the namespace. */
    private readonly uids = new Map<string, string | undefined>();
    /** Until this time, by the monotonic clock, a request may be waiting for answers. */
    private waitsUntil = 0;
    private isClosed = false;

    constructor(override readonly nsp: Namespace) {
      // The group reports which servers have gone. A timeout would leave a slow server out of the answers.
      super(nsp, { heartbeatTimeout: Infinity });
      namespaces.set(nsp.name, this);
      // Older versions of Socket.IO call neither `init` nor `close`.
      this.init();
    }

    override del(id: string, room: Room): void {
      if (this.sids.get(id)?.has(room)) recordDeparture(this.nsp.sockets.get(id), room);
      void super.del(id, room);
    }

    override broadcast(packet: unknown, opts: BroadcastOptions): Promise<void> {
      this.share(MessageType.BROADCAST, opts, { packet });
      return Promise.resolve(local.broadcast.call(this, packet, opts));
    }

    override broadcastWithAck(...args: Parameters<Adapter['broadcastWithAck']>): void {
      if (this.successor) return this.successor.broadcastWithAck(...args);
      this.expectAnswers(args[1].flags?.timeout);
      super.broadcastWithAck(...args);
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
      if (this.successor) return this.successor.fetchSockets(opts);
      if (opts.flags?.local) return local.fetchSockets.call(this, opts);
      this.expectAnswers(opts.flags?.timeout);
      if (link.starting || !this.knowsAll()) await this.rollCall(opts.flags?.timeout);
      return super.fetchSockets(opts);
    }

    /** Socket.IO does not handle a rejection of this. With NaN, `emitWithAck` times out instead of returning a part. */
    override async serverCount(): Promise<number> {
      if (this.successor) return this.successor.serverCount();
      this.expectAnswers();
      await this.rollCall().catch(() => undefined);
      return this.knowsAll() ? super.serverCount() : NaN;
    }

    override async serverSideEmit(packet: unknown[]): Promise<unknown> {
      const ack = packet.at(-1);
      if (typeof ack === 'function') this.expectAnswers();
      if (typeof ack !== 'function' || (!link.starting && this.knowsAll()))
        return super.serverSideEmit(packet);
      return this.rollCall().then(
        () => super.serverSideEmit(packet),
        (error: unknown) => (ack as (error: unknown, responses: []) => void)(error, []),
      );
    }

    receive(message: ClusterMessage, from: Process): void {
      if (this.uids.get(nameOf(from)) !== message.uid) this.forget(nameOf(from));
      this.uids.set(nameOf(from), message.uid);
      restorePacket(this.nsp.server._opts.parser, message as Carrier);
      this.onMessage(message);
    }

    /** Otherwise `fetchSockets` and acknowledgements would wait for an adapter that is gone. */
    forget(process: string): void {
      const uid = this.uids.get(process);
      this.uids.delete(process);
      if (uid !== undefined) this.onMessage({ type: MessageType.ADAPTER_CLOSE, uid, nsp: this.nsp.name });
    }

    /** A client reconnects by itself after its transport has closed, unlike after `disconnect`. */
    reconnectClients(losses: readonly Loss[]): void {
      for (const { conn } of socketsThatMissed(losses, this.nsp.name, this.nsp.sockets.values()))
        conn.close();
    }

    override close(): void {
      if (this.isClosed) return;
      super.close();
      this.isClosed = true;
      if (namespaces.get(this.nsp.name) === this) namespaces.delete(this.nsp.name);
      this.linger();
    }

    protected doPublish(message: object): Promise<string> {
      // The uid of a closed adapter would make the other servers wait for its answers again.
      const sent = this.isClosed ? { ...message, uid: this.successor?.uid } : message;
      // Socket.IO would swallow the error.
      guarded('a message to the other replicas', () =>
        sendEncoded(this.nsp.server._opts.parser, sent as Carrier, (each) => link.send(each)),
      );
      return Promise.resolve('');
    }

    protected async doPublishResponse(_: string, response: object): Promise<void> {
      await this.doPublish(response);
    }

    /** The adapter of a namespace that was created with the same name after this one had closed. */
    private get successor(): GroupAdapter | undefined {
      return this.isClosed ? namespaces.get(this.nsp.name) : undefined;
    }

    /** Allows one timeout for the roll call, and one for the request. */
    private expectAnswers(timeoutMs?: number): void {
      const end = performance.now() + 2 * Math.max(timeoutMs || 0, ROLL_CALL_TIMEOUT_MS);
      this.waitsUntil = Math.max(this.waitsUntil, end);
      if (!this.isClosed || lingering.has(this)) return;
      for (const process of this.uids.keys()) this.forget(process);
      this.linger();
      this.init();
    }

    private linger(): void {
      if (performance.now() >= this.waitsUntil) return void lingering.delete(this);
      lingering.add(this);
      setTimeout(() => this.linger(), ROLL_CALL_TIMEOUT_MS).unref();
    }

    /** Returns whether each other server has said if it has this namespace. */
    private knowsAll(): boolean {
      const isKnown = (process: Process): boolean => this.uids.has(nameOf(process));
      return link.others?.every(isKnown) === true;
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
      const message = { type, nsp: this.nsp.name, data: { ...data, opts } };
      if (!flags?.local) this.publish({ ...message } as never);
      this.successor?.onMessage(message as never);
    }
  }

  // With `connectionStateRecovery`, this private method would append an offset to each event. This adapter has none.
  Object.assign(GroupAdapter.prototype, { addOffsetIfNecessary: () => undefined });
  return [GroupAdapter, link];
}
