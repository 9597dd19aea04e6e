import { once } from 'node:events';
import { CoterieError, CsError, empty, type Infer } from '@coterie/sdk';
import { ServiceError, bytesFrom, isAnswer, retry, type Connection } from '@coterie/sdk/client';
import { checkOptions, invalidArgument } from '@coterie/sdk/portable';
import {
  ClientEvent,
  ClientRequest,
  Configuration,
  DELIVER_RING,
  Deliver,
  Fragment,
  Guarantee,
  Join,
  Leave,
  MAX_MESSAGE,
  McastRequestHead,
  PartialDeliver,
  PartialMcastRequestHead,
  RingConfiguration,
  Stable,
  TELL_STABLE,
} from '../client-messages.js';
import { unbounded } from '../group-name.js';
import { Assembly } from './assembly.js';
import { change, type ConfigurationEvent, type GroupEvent, type Process, type RingEvent } from './events.js';
import { decodeName } from './names.js';

/** Callbacks for a group's events. Each callback runs as soon as its event arrives, before the next event is read. */
export interface GroupHandlers {
  /**
   * Called for each message. The callback may keep `data` and `from`. For `stable`, see {@link DeliverEvent.stable}.
   */
  readonly onDeliver?: (data: Uint8Array, from: Process, stable?: boolean) => void;
  readonly onConfiguration?: (event: ConfigurationEvent) => void;
  readonly onRing?: (event: RingEvent) => void;
}

export interface JoinOptions extends GroupHandlers {
  /**
   * An unsigned 32-bit number that distinguishes this process from the other processes on its node. Default: the
   * process id.
   */
  readonly pid?: number;
  /**
   * The maximum number of events that are buffered for the iterator. When the buffer is half full, further events queue
   * up in the daemon. Default: 8,192.
   */
  readonly limit?: number;
  /** Aborts the join. */
  readonly signal?: AbortSignal;
}

export interface SendOptions {
  /**
   * If true, the message uses safe delivery: the members receive it only after it has reached every node of the ring.
   * {@link DeliverEvent.stable} tells them whether that is certain. Safe delivery takes about two rotations of the
   * token, during which the group's later messages wait. Default: false.
   */
  readonly safe?: boolean;
}

/** The maximum size of a request's header. */
const REQUEST_HEAD_BYTES = 64;
/** How long the daemon may take to accept the request to leave, before this process disconnects. */
const LEAVE_TIMEOUT_MS = 5000;

/**
 * This process's membership in a process group. The first event reports the process's own join.
 *
 * Read the events with `for await`, or pass callbacks to `join`. You can leave the loop and continue it later. Even a
 * member that only sends must read its events in one of these ways, because the daemon disconnects clients that do not
 * read.
 *
 * After {@link leave}, the last event is the configuration that no longer includes this process. If the connection to
 * the daemon is lost, the iteration throws the reason, and {@link closed} resolves with the same reason. The other
 * members then see this process leave with the reason `process-down`.
 */
export class Group implements AsyncIterable<GroupEvent>, AsyncDisposable {
  /** The members of the group, according to the most recent configuration event that has arrived. */
  members: readonly Process[] = [];
  /** This process, as the other members see it. */
  readonly self: Process;
  /** The name of the group, decoded as UTF-8. */
  readonly name: string;

  private readonly events: AsyncIterator<GroupEvent, undefined> | undefined;
  private readonly assembly = new Assembly();
  /** The size in bytes of the longest message that is sent in one piece. */
  private readonly atomic: number;
  private state: 'joining' | 'joined' | 'leaving' = 'joining';
  private entered!: () => void;
  private readonly entry = new Promise<undefined>((resolve) => (this.entered = () => resolve(undefined)));
  /** The last of the messages that wait to be sent, if any. */
  private sending: Promise<void> | undefined;
  /**
   * Whether the next message is stable, as the daemon has announced. Undefined if it does not request safe delivery.
   */
  private stable: boolean | undefined;

  /**
   * Do not call this constructor directly. Use `CpgClient.join` instead.
   * @param key the group's name, as a string with one character for each byte
   */
  constructor(
    private readonly connection: Connection,
    private readonly key: string,
    options: JoinOptions,
  ) {
    this.name = decodeName(key);
    this.self = { nodeId: connection.nodeId, pid: options.pid ?? process.pid };
    this.atomic = Math.min(MAX_MESSAGE, connection.maxMessageSize - REQUEST_HEAD_BYTES);
    const { onDeliver, onConfiguration, onRing, limit } = options;
    if (onDeliver ?? onConfiguration ?? onRing) this.register(options);
    else {
      const collect = (push: (event: GroupEvent) => void) => this.register(handlersFor(push));
      this.events = connection.collect(collect, limit === undefined ? {} : { limit });
    }
  }

  /**
   * Resolves when the membership ends. The value is the reason if the connection was lost, or undefined after `leave`.
   */
  get closed(): Connection['closed'] {
    return this.connection.closed;
  }

  /** @internal Joins the group. Resolves when this process is a member. */
  async enter(signal?: AbortSignal): Promise<void> {
    const request = { group: unbounded(this.key), pid: this.self.pid, flags: DELIVER_RING | TELL_STABLE };
    const options = signal && { signal };
    await retry(() => this.connection.call(ClientRequest.JOIN, Join, request, empty, options), { signal });
    const abort = () => void this.connection.close();
    signal?.addEventListener('abort', abort, { once: true });
    const lost = await Promise.race([this.entry, this.closed]);
    signal?.removeEventListener('abort', abort);
    signal?.throwIfAborted();
    if (this.state !== 'joining') return;
    const { code = 'COTERIE_E_CLIENT_CLOSED', message = 'the client was closed' } = lost ?? {};
    throw new CoterieError(code, `joining group ${this.name}: ${message}`, { cause: lost });
  }

  /**
   * Sends a message to all members, including this process. All members receive the messages in the same order.
   *
   * A message of up to 1,047,552 bytes is sent immediately. Under backpressure, the method returns a promise, which you
   * should await before you send more.
   *
   * A longer message is split into fragments, which the receivers reassemble. In this case, do not modify `data` until
   * the returned promise has resolved. Messages that you send in the meantime wait for their turn, and those calls
   * return a promise too.
   * @param data the message. A string is sent as UTF-8, and a typed array is sent as its underlying bytes.
   * @throws ServiceError NOT_EXIST after {@link leave}
   * @throws CoterieError COTERIE_E_CLIENT_OVERFLOW, _LOST or _CLOSED
   */
  send(data: string | ArrayBufferView | ArrayBuffer, options: SendOptions = {}): Promise<void> | undefined {
    const bytes = bytesFrom('data', data);
    const { safe } = checkOptions(options, { safe: 'flag' }, arguments.length > 2);
    if (this.state !== 'joined') throw this.noMember();
    const guarantee = safe ? Guarantee.SAFE : Guarantee.AGREED;
    if (bytes.length > this.atomic) return this.sendInTurn(() => this.sendPieces(bytes, guarantee));
    if (this.sending === undefined) return this.sendWhole(bytes, guarantee);
    // The caller may reuse the memory of a short message as soon as this method returns.
    const copy = new Uint8Array(bytes);
    return this.sendInTurn(() => this.sendWhole(copy, guarantee));
  }

  /**
   * Leaves the group, and resolves when the daemon has accepted the request. The last event is the configuration that
   * no longer includes this process.
   */
  async leave(): Promise<void> {
    while (this.sending !== undefined) await this.sending.catch(() => {});
    if (this.state !== 'joined') throw this.noMember();
    this.state = 'leaving';
    const request = { group: unbounded(this.key), pid: this.self.pid };
    await retry(() => this.connection.call(ClientRequest.LEAVE, Leave, request, empty));
  }

  /**
   * Iterates over the events that have not been read yet.
   * @throws TypeError if the group was joined with callbacks
   */
  [Symbol.asyncIterator](): AsyncIterator<GroupEvent, undefined> {
    const { events } = this;
    if (events === undefined) throw invalidArgument(`group ${this.name} was joined with callbacks`);
    return { next: () => events.next() };
  }

  /** Leaves if this process is still a member, and disconnects. */
  async [Symbol.asyncDispose](): Promise<void> {
    // `leave` may fail if the connection is lost or the daemon is stuck. Disconnecting ends the membership too.
    const left = this.state === 'joined' ? this.leave().catch(() => undefined) : undefined;
    await Promise.race([left, once(AbortSignal.timeout(LEAVE_TIMEOUT_MS), 'abort')]);
    await this.connection.close();
  }

  private register({ onDeliver, onConfiguration, onRing }: GroupHandlers): (() => void)[] {
    const { connection, assembly } = this;
    return [
      connection.on(ClientEvent.STABLE, Stable, ({ stable }) => void (this.stable = stable !== 0)),
      connection.on(ClientEvent.DELIVER, Deliver, (event) => {
        onDeliver?.(event.data, event, this.takeStable());
      }),
      connection.on(ClientEvent.PARTIAL_DELIVER, PartialDeliver, (event) => {
        const stable = this.takeStable();
        const data = assembly.add(event);
        if (data !== undefined) onDeliver?.(data, event, stable);
      }),
      connection.on(ClientEvent.CONFIGURATION, Configuration, (event) => {
        const configuration = this.follow(event);
        onConfiguration?.(configuration);
        if (configuration.left.some((process) => this.is(process))) void connection.close();
      }),
      connection.on(ClientEvent.RING, RingConfiguration, ({ representative, sequence, members }) => {
        onRing?.({ type: 'ring', ring: { representative, sequence }, members });
      }),
    ];
  }

  private takeStable(): boolean | undefined {
    const { stable } = this;
    this.stable = undefined;
    return stable;
  }

  private follow(event: Infer<typeof Configuration>): ConfigurationEvent {
    this.members = event.members.map(({ nodeId, pid }) => ({ nodeId, pid }));
    const left = event.left.map(change);
    for (const process of left) this.assembly.drop(process);
    if (this.state === 'joining') {
      this.state = 'joined';
      this.entered();
    }
    return { type: 'configuration', members: this.members, joined: event.joined.map(change), left };
  }

  private is({ nodeId, pid }: Process): boolean {
    return nodeId === this.self.nodeId && pid === this.self.pid;
  }

  private sendWhole(data: Uint8Array, guarantee: number): Promise<void> | undefined {
    const head = { guarantee, length: data.length };
    return this.connection.send(ClientRequest.MCAST, McastRequestHead, head, data);
  }

  /** Sends after the messages that wait, because the members have to get all messages in the order of the calls. */
  private sendInTurn(send: () => Promise<void> | undefined): Promise<void> {
    const before = this.sending;
    const sending = (async () => {
      await before?.catch(() => {});
      await send();
    })().finally(() => {
      if (this.sending === sending) this.sending = undefined;
    });
    this.sending = sending;
    return sending;
  }

  /**
   * Sends a long message in pieces. If the group changes in between, the receivers drop the pieces, and all are sent
   * again.
   */
  private async sendPieces(data: Uint8Array, guarantee: number): Promise<void> {
    for (let at = 0; at < data.length;) {
      const tail = data.subarray(at, at + this.atomic);
      const end = at + tail.length;
      const type = at === 0 ? Fragment.FIRST : end === data.length ? Fragment.LAST : Fragment.CONTINUED;
      const head = { guarantee, total: data.length, length: tail.length, type };
      const send = () =>
        this.connection.call(ClientRequest.PARTIAL_MCAST, PartialMcastRequestHead, head, empty, { tail });
      try {
        await retry(send);
        at = end;
      } catch (error) {
        if (!isAnswer(error, CsError.INTERRUPT)) throw error;
        at = 0;
      }
    }
  }

  private noMember(): ServiceError {
    const what = `this process is no longer a member of group ${this.name}`;
    return new ServiceError('COTERIE_E_CLIENT_REQUEST', CsError.NOT_EXIST, what);
  }
}

/** Makes callbacks that turn their arguments into events for an iteration. */
function handlersFor(push: (event: GroupEvent) => void): GroupHandlers {
  return {
    onDeliver: (data, { nodeId, pid }, stable) =>
      push({ type: 'deliver', from: { nodeId, pid }, data, ...(stable === undefined ? {} : { stable }) }),
    onConfiguration: push,
    onRing: push,
  };
}
