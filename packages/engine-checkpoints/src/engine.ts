import {
  AgreedTime,
  Clock,
  Cluster,
  Config,
  CsError,
  Delivery,
  HybridClock,
  Logger,
  Outbox,
  Request,
  ServiceEngine,
  Sessions,
  Stability,
  Storage,
  empty,
  inject,
  replicateEntries,
  sameRing,
  type Client,
  type Codec,
  type Engine,
  type Infer,
  type RingId,
  type Session,
  type StateSynchroniser,
  type Synchroniser,
} from '@coterie/sdk';
import { Followers } from './followers.js';
import { Lists } from './lists.js';
import * as ring from './ring-messages.js';
import { RingMessage } from './ring-messages.js';
import { StateEntry, text } from './state-entry.js';
import { TABLE_SIZE, type Table, type TableHead } from './table.js';
import { Tables } from './tables.js';
import { Uploads } from './uploads.js';
import { WriteReplies, type Responder } from './write-replies.js';
import * as wire from './wire.js';
import {
  CheckpointsRequest,
  MAX_KEY,
  MAX_NAME,
  MAX_PIECE,
  MAX_VALUE,
  NEVER,
  SERVICE,
  WriteFlag,
} from './wire.js';

const MIB = 1024 * 1024;
/** The version of the messages that has the hybrid clock and durable tables. */
const SECOND_WIRE = 2;
const IN_MEMORY = { durable: false };
const NO_QUORUM: RingId = { sequence: 0, representative: 0 };

/** What a program of this node uses. */
interface Program {
  /** The tables that it has open, and how often. */
  readonly open: Map<number, number>;
  readonly lists: Lists;
  readonly writes: WriteReplies;
}

type Accepted = Readonly<{ session: Session; accepted: RingId }>;

/** Tables in the memory of all members, and on their disks if they are durable. Programs read the copy of their node, and the ring carries the changes. */
@ServiceEngine({ name: 'checkpoints', service: SERVICE, onFailure: 'restart' })
export class CheckpointsEngine implements Engine {
  readonly tables: Tables;
  private readonly uploads = new Uploads();
  private readonly followers = new Followers();
  /** False: this node is still getting the tables of the other members. */
  private complete = true;
  private readonly replication: StateSynchroniser;
  readonly sync: Synchroniser;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Sessions) private readonly sessions: Sessions,
    @inject(Stability) private readonly stability: Stability,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(AgreedTime) private readonly time: AgreedTime,
    @inject(Clock) private readonly clock: Clock,
    @inject(Config) private readonly config: Config<{ memory: number }>,
    @inject(Storage) storage: Storage,
    @inject(Logger) log: Logger,
  ) {
    const versions = new HybridClock({
      name: 'checkpoints',
      since: SECOND_WIRE,
      cluster,
      clock,
      storage,
      log,
    });
    this.tables = new Tables(
      time,
      () => versions.now,
      (record) => this.retain(record),
    );
    sessions.onEnd((ended, only) => {
      this.tables.end(ended, only);
      this.uploads.end(ended, only);
    });
    cluster.onQuorum(() => this.followers.tell(this.stale));
    this.replication = replicateEntries(
      StateEntry,
      {
        entries: () => this.tables.entries(),
        clear: () => {
          this.complete = false;
          this.tables.clear();
        },
        add: (entry) => this.tables.add(entry),
        keyed: () => this.tables.durable.keyed(),
        track: (changed) => (this.tables.durable.report = changed),
        partial: () => this.tables.partial(),
      },
      { durable: true },
    );
    this.sync = versions.around(this.replication);
  }

  onView(): void {
    this.uploads.clear();
  }

  onSynchronised(): void {
    this.complete = true;
    this.followers.tell(this.stale);
    // The message that told when these end may have got lost with its ring.
    for (const record of this.tables.unsettled) this.retain(record);
  }

  onDisconnect(client: Client): void {
    (client.state as Program | undefined)?.lists.endAll();
    this.followers.delete(client);
  }

  @Request(CheckpointsRequest.open, wire.Open, { flowControl: true })
  open({ limits, keepFor, flags, name }: Infer<typeof wire.Open>, client: Client): void {
    if (name.length > MAX_NAME) return client.respond(CheckpointsRequest.open, CsError.NAME_TOO_LONG);
    const { quorate, view } = this.cluster;
    // Others may have this table. A session that began here would end when this node meets them.
    if (!quorate && !this.tables.has(name)) return client.respond(CheckpointsRequest.open, CsError.TRY_AGAIN);
    const durable = this.tables.isDurable(name) ? 0 : flags & wire.OpenFlag.durable;
    const refusal = durable === 0 ? undefined : this.durabilityRefusal(true);
    if (refusal !== undefined) return client.respond(CheckpointsRequest.open, refusal);
    const create = flags & (wire.OpenFlag.create | wire.OpenFlag.durable);
    if ((create & wire.OpenFlag.create) !== 0 && !this.tables.has(name) && !this.fits(TABLE_SIZE))
      return client.respond(CheckpointsRequest.open, CsError.NO_SPACE);
    const accepted = quorate ? view.ring : NO_QUORUM;
    const message = { session: this.sessions.of(client), accepted, limits, keepFor, create, name };
    this.send(client, CheckpointsRequest.open, RingMessage.open, ring.OpenMessage, message);
  }

  @Delivery(RingMessage.open, ring.OpenMessage)
  opened(message: Infer<typeof ring.OpenMessage>): void {
    const result = this.tables.open(message, this.isAccepted(message));
    const client = this.sessions.client(message.session);
    if (client === undefined) return;
    if (typeof result === 'number') return client.respond(CheckpointsRequest.open, result);
    const { id, limits, keepFor } = result.table.record;
    const { open } = programOf(client);
    open.set(id, (open.get(id) ?? 0) + 1);
    const answer = { limits, keepFor, table: id, created: result.created ? 1 : 0 };
    client.respond(CheckpointsRequest.open, CsError.OK, wire.Opened, answer);
  }

  @Request(CheckpointsRequest.close, wire.Table, { flowControl: true })
  close({ table }: Infer<typeof wire.Table>, client: Client): void {
    const program = programOf(client);
    const found = this.openTable(client, CheckpointsRequest.close, table);
    if (found === undefined) return;
    const message = { session: this.sessions.of(client), table };
    if (!this.cluster.multicast(RingMessage.close, ring.CloseMessage, message))
      return client.respond(CheckpointsRequest.close, CsError.TRY_AGAIN);
    const times = program.open.get(table)! - 1;
    if (times > 0) program.open.set(table, times);
    else {
      program.open.delete(table);
      program.lists.endAll(found);
    }
  }

  @Delivery(RingMessage.close, ring.CloseMessage)
  closed({ session, table }: Infer<typeof ring.CloseMessage>): void {
    const result = this.tables.close(table, session);
    this.sessions.client(session)?.respond(CheckpointsRequest.close, result);
  }

  @Request(CheckpointsRequest.unlink, wire.Name, { flowControl: true })
  unlink({ name }: Infer<typeof wire.Name>, client: Client): void {
    const message = this.accept(client, CheckpointsRequest.unlink, this.tables.isDurable(name));
    if (message !== undefined)
      this.send(client, CheckpointsRequest.unlink, RingMessage.unlink, ring.UnlinkMessage, {
        ...message,
        name,
      });
  }

  @Delivery(RingMessage.unlink, ring.UnlinkMessage)
  unlinked(message: Infer<typeof ring.UnlinkMessage>): void {
    const durable = this.tables.durable.all.size > 0;
    const result = this.isAccepted(message) ? this.tables.unlink(message.name) : CsError.TRY_AGAIN;
    this.answer(message.session, CheckpointsRequest.unlink, result, durable);
  }

  @Request(CheckpointsRequest.keep, wire.Keep, { flowControl: true })
  keep({ table, keepFor }: Infer<typeof wire.Keep>, client: Client): void {
    if (this.openTable(client, CheckpointsRequest.keep, table) === undefined) return;
    const message = this.accept(client, CheckpointsRequest.keep, this.isDurable(table));
    if (message === undefined) return;
    const change = { ...message, table, keepFor };
    this.send(client, CheckpointsRequest.keep, RingMessage.keep, ring.KeepMessage, change);
  }

  @Delivery(RingMessage.keep, ring.KeepMessage)
  kept(message: Infer<typeof ring.KeepMessage>): void {
    const { table, keepFor, session } = message;
    const result = this.isAccepted(message) ? this.tables.keep(table, keepFor) : CsError.TRY_AGAIN;
    this.answer(session, CheckpointsRequest.keep, result, this.isDurable(table));
  }

  @Request(CheckpointsRequest.status, wire.Table, { readOnly: true })
  status({ table }: Infer<typeof wire.Table>, client: Client): void {
    const found = this.openTable(client, CheckpointsRequest.status, table);
    if (found === undefined) return;
    const { size, sections, record } = found;
    const { limits, keepFor, name } = record;
    const unlinked = name === undefined ? 1 : 0;
    const answer = { limits, keepFor, size, entries: sections.size, unlinked };
    client.respond(CheckpointsRequest.status, CsError.OK, wire.Status, answer);
  }

  @Request(CheckpointsRequest.write, wire.Write, { flowControl: true })
  write(request: Infer<typeof wire.Write>, client: Client): void {
    const { key, data, ifVersion, expires, offset, flags } = request;
    const { writes } = programOf(client);
    const reply = writes.add();
    const refuse = (error: CsError) => reply.respond(CheckpointsRequest.write, error);
    const table = this.openTable(client, CheckpointsRequest.write, request.table, reply);
    if (table === undefined) return;
    if (data.length > MAX_PIECE) return refuse(CsError.TOO_BIG);
    const size = offset + data.length;
    const discards = (flags & WriteFlag.more) !== 0 && size === 0 && key.length <= MAX_KEY;
    const refusal = discards ? undefined : this.refusal(client, table, key, size);
    if (refusal !== undefined) return refuse(refusal);
    const message = this.accept(client, CheckpointsRequest.write, table.record.durable, reply);
    if (message === undefined) return;
    const { session, accepted } = message;
    const [until, updated] = [this.until(expires), Math.max(0, this.clock.wall())];
    const change = {
      session,
      accepted,
      table: request.table,
      ifVersion,
      expires,
      until,
      updated,
      offset,
      flags,
      key,
      data,
    };
    if (this.cluster.multicast(RingMessage.write, ring.WriteMessage, change)) writes.sent();
    else refuse(CsError.TRY_AGAIN);
  }

  @Delivery(RingMessage.write, ring.WriteMessage)
  written(message: Infer<typeof ring.WriteMessage>): void {
    const { session, flags } = message;
    const client = this.sessions.client(session);
    const reply = client && programOf(client).writes.nextDelivered();
    const respond = (result: { version: number } | CsError) => {
      if (typeof result === 'number') reply?.respond(CheckpointsRequest.write, result);
      else reply?.respond(CheckpointsRequest.write, CsError.OK, wire.Version, result);
    };
    if (!this.isAccepted(message)) return respond(CsError.TRY_AGAIN);
    if ((flags & WriteFlag.more) !== 0) {
      const kept = this.uploads.add(message);
      return respond(kept === CsError.OK ? { version: 0 } : kept);
    }
    const part = (flags & WriteFlag.part) !== 0;
    const data = part ? message.data : this.uploads.complete(message);
    if (data === undefined) return respond(CsError.TRY_AGAIN);
    const result = this.tables.write(message, data);
    if (reply === undefined) return;
    const durable = this.isDurable(message.table);
    if (typeof result === 'number') this.answerTo(reply, CheckpointsRequest.write, result, durable, flags);
    else if ((flags & WriteFlag.soon) !== 0) respond(result);
    else this.whenStable(reply, CheckpointsRequest.write, durable, () => respond(result));
  }

  @Request(CheckpointsRequest.room, wire.Room, { readOnly: true })
  room({ table, size, key }: Infer<typeof wire.Room>, client: Client): void {
    const found = this.openTable(client, CheckpointsRequest.room, table);
    if (found === undefined) return;
    const refusal = this.refusal(client, found, key, size) ?? found.refusal(text(key), size);
    client.respond(CheckpointsRequest.room, refusal ?? CsError.OK);
  }

  @Request(CheckpointsRequest.follow, empty, { readOnly: true })
  follow(_: undefined, client: Client): void {
    this.followers.add(client, this.stale);
    client.respond(CheckpointsRequest.follow, CsError.OK);
  }

  @Request(CheckpointsRequest.read, wire.Read, { readOnly: true })
  read({ table, offset, size, key }: Infer<typeof wire.Read>, client: Client): void {
    const found = this.openTable(client, CheckpointsRequest.read, table);
    if (found === undefined) return;
    const section = found.sections.get(Buffer.from(key).toString('latin1'));
    if (section === undefined) return client.respond(CheckpointsRequest.read, CsError.NOT_EXIST);
    const { version, expires, updated, value } = section;
    const data = value.subarray(offset, offset + Math.min(size, MAX_PIECE));
    const answer = { version, expires, updated, size: value.length, key, data };
    client.respond(CheckpointsRequest.read, CsError.OK, wire.Entry, answer);
  }

  @Request(CheckpointsRequest.expire, wire.Expire, { flowControl: true })
  expire(request: Infer<typeof wire.Expire>, client: Client): void {
    if (this.openTable(client, CheckpointsRequest.expire, request.table) === undefined) return;
    const message = this.accept(client, CheckpointsRequest.expire, this.isDurable(request.table));
    if (message === undefined) return;
    const change = { ...request, ...message, until: this.until(request.expires) };
    this.send(client, CheckpointsRequest.expire, RingMessage.expire, ring.ExpireMessage, change);
  }

  @Delivery(RingMessage.expire, ring.ExpireMessage)
  expirySet(message: Infer<typeof ring.ExpireMessage>): void {
    const result = this.isAccepted(message) ? this.tables.expire(message) : CsError.TRY_AGAIN;
    this.answer(
      message.session,
      CheckpointsRequest.expire,
      result,
      this.isDurable(message.table),
      message.flags,
    );
  }

  @Request(CheckpointsRequest.delete, wire.Delete, { flowControl: true })
  delete(request: Infer<typeof wire.Delete>, client: Client): void {
    if (this.openTable(client, CheckpointsRequest.delete, request.table) === undefined) return;
    const message = this.accept(client, CheckpointsRequest.delete, this.isDurable(request.table));
    if (message === undefined) return;
    const change = { ...request, ...message };
    this.send(client, CheckpointsRequest.delete, RingMessage.delete, ring.DeleteMessage, change);
  }

  @Delivery(RingMessage.delete, ring.DeleteMessage)
  deleted(message: Infer<typeof ring.DeleteMessage>): void {
    const result = this.isAccepted(message) ? this.tables.delete(message) : CsError.TRY_AGAIN;
    this.answer(
      message.session,
      CheckpointsRequest.delete,
      result,
      this.isDurable(message.table),
      message.flags,
    );
  }

  @Request(CheckpointsRequest.list, wire.List, { readOnly: true })
  list({ table, flags, prefix }: Infer<typeof wire.List>, client: Client): void {
    const found = this.openTable(client, CheckpointsRequest.list, table);
    if (found === undefined) return;
    const watch = (flags & wire.ListFlag.watch) !== 0;
    const listed = programOf(client).lists.begin(found, prefix, watch);
    if (listed === undefined) client.respond(CheckpointsRequest.list, CsError.NO_RESOURCES);
    else client.respond(CheckpointsRequest.list, CsError.OK, wire.Listed, listed);
  }

  @Request(CheckpointsRequest.next, wire.ListId, { readOnly: true })
  next({ list }: Infer<typeof wire.ListId>, client: Client): void {
    const entries = programOf(client).lists.next(list);
    if (entries === undefined) client.respond(CheckpointsRequest.next, CsError.BAD_HANDLE);
    else if (entries.length === 0) client.respond(CheckpointsRequest.next, CsError.NO_SECTIONS);
    else client.respond(CheckpointsRequest.next, CsError.OK, wire.Entries, entries);
  }

  @Request(CheckpointsRequest.end, wire.ListId, { readOnly: true })
  end({ list }: Infer<typeof wire.ListId>, client: Client): void {
    const ended = programOf(client).lists.end(list);
    client.respond(CheckpointsRequest.end, ended ? CsError.OK : CsError.BAD_HANDLE);
  }

  @Request(CheckpointsRequest.catchUp, empty, { flowControl: true })
  catchUp(_: undefined, client: Client): void {
    const message = this.accept(client, CheckpointsRequest.catchUp);
    if (message !== undefined)
      this.send(client, CheckpointsRequest.catchUp, RingMessage.catchUp, ring.CatchUpMessage, message);
  }

  @Delivery(RingMessage.catchUp, ring.CatchUpMessage)
  caughtUp(message: Infer<typeof ring.CatchUpMessage>): void {
    const result = this.isAccepted(message) ? CsError.OK : CsError.TRY_AGAIN;
    this.answer(message.session, CheckpointsRequest.catchUp, result, this.tables.durable.all.size > 0);
  }

  @Delivery(RingMessage.retain, ring.RetainMessage)
  retained({ table, closed, until }: Infer<typeof ring.RetainMessage>): void {
    this.tables.retain(table, closed, until);
  }

  /** True: another part of the cluster may have changed the tables. Quorum can come back before their state does. */
  private get stale(): boolean {
    return !this.cluster.quorate || this.cluster.synchronising || !this.complete;
  }

  /**
   * Why this node does not take a value of this size. Only the node of the program asks, before it sends anything, so members
   * with different limits cannot diverge.
   */
  private refusal(client: Client, table: Table, key: Uint8Array, size: number): CsError | undefined {
    if (key.length > MAX_KEY) return CsError.NAME_TOO_LONG;
    if (size > Math.min(MAX_VALUE, table.record.limits.valueSize || Infinity)) return CsError.TOO_BIG;
    const uploaded = this.uploads.size === 0 ? 0 : this.uploads.sizeOf(this.sessions.of(client));
    return this.fits(table.growth(text(key), size), uploaded) ? undefined : CsError.NO_SPACE;
  }

  /** What needs no more memory fits even above the limit. `uploaded` bytes of the uploads do not count. */
  private fits(growth: number, uploaded = 0): boolean {
    const { tables, uploads, config } = this;
    return (
      growth <= 0 || tables.usage.bytes + uploads.size - uploaded + growth <= config.section.memory * MIB
    );
  }

  /** Every member says when the table ends, and the first one counts: each of them may fail now. */
  private retain({ id: table, closed, keepFor }: TableHead): void {
    if (!this.complete) return;
    const until = this.time.after(keepFor);
    this.outbox.send(RingMessage.retain, ring.RetainMessage, { table, closed, until });
  }

  private until(expires: number): number {
    return expires === NEVER ? Infinity : this.time.after(Math.max(0, expires - this.clock.wall()));
  }

  /** Only a quorate member takes a request that changes something. Undefined: it has refused this one. */
  private accept(
    client: Client,
    request: number,
    durable = false,
    reply: Responder = client,
  ): Accepted | undefined {
    const { quorate, view } = this.cluster;
    const refusal = !quorate ? CsError.TRY_AGAIN : durable ? this.durabilityRefusal(false) : undefined;
    if (refusal === undefined) return { session: this.sessions.of(client), accepted: view.ring };
    reply.respond(request, refusal);
    return undefined;
  }

  /** Why a durable table cannot change. A node without a store can use such a table, and cannot create one. */
  private durabilityRefusal(creates: boolean): CsError | undefined {
    const { disks } = this.replication;
    if (this.cluster.wire < SECOND_WIRE || (creates && disks === 'missing')) return CsError.NOT_SUPPORTED;
    return disks === 'failing' ? CsError.NO_SPACE : undefined;
  }

  private isDurable(table: number): boolean {
    return this.tables.get(table)?.record.durable ?? false;
  }

  private isAccepted({ accepted }: Accepted): boolean {
    return sameRing(accepted, this.cluster.view.ring);
  }

  private send<T>(client: Client, request: number, fn: number, codec: Codec<T>, message: T): void {
    if (!this.cluster.multicast(fn, codec, message)) client.respond(request, CsError.TRY_AGAIN);
  }

  /** The table, if the program has it open. Otherwise the request is refused. */
  private openTable(
    client: Client,
    request: number,
    id: number,
    reply: Responder = client,
  ): Table | undefined {
    const table = programOf(client).open.has(id) ? this.tables.get(id) : undefined;
    if (table === undefined) reply.respond(request, CsError.BAD_HANDLE);
    return table;
  }

  private answer(session: Session, request: number, result: CsError, durable: boolean, flags = 0): void {
    const client = this.sessions.client(session);
    if (client !== undefined) this.answerTo(client, request, result, durable, flags);
  }

  private answerTo(
    client: Responder,
    request: number,
    result: CsError,
    durable: boolean,
    flags: number,
  ): void {
    const respond = () => client.respond(request, result);
    if (result === CsError.TRY_AGAIN || (flags & WriteFlag.soon) !== 0) respond();
    // A refusal, such as a conflict, reveals earlier changes. It is true only if these cannot be lost any more.
    else
      this.whenStable(
        client,
        request,
        durable,
        respond,
        result === CsError.OK ? CsError.TIMEOUT : CsError.TRY_AGAIN,
      );
  }

  /** Calls `respond` when the change cannot be lost any more. Answers with `unstable` if that stays uncertain. */
  private whenStable(
    client: Responder,
    request: number,
    durable: boolean,
    respond: () => void,
    unstable: CsError = CsError.TIMEOUT,
  ): void {
    const tell = (stable: boolean) => (stable ? respond() : client.respond(request, unstable));
    this.stability.reached(tell, durable ? undefined : IN_MEMORY);
  }
}

function programOf(client: Client): Program {
  return (client.state ??= {
    open: new Map(),
    lists: new Lists(client),
    writes: new WriteReplies(client),
  }) as Program;
}
