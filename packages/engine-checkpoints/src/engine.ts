import {
  AgreedTime,
  Clock,
  Cluster,
  Config,
  CsError,
  Database,
  Delivery,
  HybridClock,
  Logger,
  Outbox,
  Request,
  ServiceEngine,
  Sessions,
  Stability,
  Storage,
  Timers,
  empty,
  inject,
  replicateEntries,
  type Client,
  type Codec,
  type Engine,
  type Infer,
  type NodeId,
  type RingId,
  type Synchroniser,
} from '@coterie/sdk';
import { Admission, type Accepted } from './admission.js';
import { Answers, respond } from './answers.js';
import { Followers } from './followers.js';
import { RESPONSE_LIMITS } from './limits.js';
import { MemoryRecovery } from './memory-recovery.js';
import { openTable, programOf, type Program } from './program.js';
import * as ring from './ring-messages.js';
import { RingMessage } from './ring-messages.js';
import { StateEntry, text } from './state-entry.js';
import { TABLE_SIZE, type TableHead } from './table.js';
import { TableReader } from './table-reader.js';
import { Tables } from './tables.js';
import { Uploads } from './uploads.js';
import * as wire from './wire.js';
import { CheckpointsRequest, MAX_KEY, MAX_NAME, MAX_PIECE, NEVER, SERVICE, WriteFlag } from './wire.js';

/** The requests that become a message of the same name. */
type Kind = keyof typeof CheckpointsRequest & keyof typeof RingMessage;

const NO_QUORUM: RingId = { sequence: 0, representative: 0 };

/**
 * Tables in the memory of all members, and on their disks if they are durable. Programs read the copy of their node,
 * and the ring carries the changes.
 */
@ServiceEngine({ name: 'checkpoints', service: SERVICE, onFailure: 'restart' })
export class CheckpointsEngine extends TableReader implements Engine {
  readonly responseLimits = RESPONSE_LIMITS;
  readonly tables: Tables;
  private readonly uploads = new Uploads();
  private readonly followers = new Followers();
  /** False if this node is still getting the tables of the other members. */
  private complete = true;
  private readonly admission: Admission;
  private readonly answers: Answers;
  private readonly recovery: MemoryRecovery;
  readonly sync: Synchroniser;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Sessions) private readonly sessions: Sessions,
    @inject(Stability) stability: Stability,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(AgreedTime) private readonly time: AgreedTime,
    @inject(Clock) private readonly clock: Clock,
    @inject(Config) config: Config<{ memory: number }>,
    @inject(Storage) storage: Storage,
    @inject(Logger) log: Logger,
    @inject(Database) database: Database,
    @inject(Timers) timers: Timers,
  ) {
    super();
    const versions = new HybridClock({
      name: 'checkpoints',
      since: 2,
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
    const isWritable = (): boolean => !this.stale;
    this.recovery = new MemoryRecovery(this.tables, { cluster, outbox, database, timers, log, isWritable });
    cluster.onQuorum(() => {
      this.followers.tell(this.stale);
      this.recovery.advance();
    });
    const replication = replicateEntries(
      StateEntry,
      {
        entries: () => this.tables.entries(),
        clear: () => {
          if (this.complete) this.recovery.keepCopy();
          this.complete = false;
          this.tables.clear();
        },
        add: (entry) => {
          this.tables.add(entry);
          if ('last' in entry && !this.tables.lacksTables) this.recovery.dropCopy();
        },
        keyed: () => this.tables.durable.keyed(),
        track: (changed) => (this.tables.durable.report = changed),
        partial: () => this.tables.partial(),
        recoversOmitted: true,
      },
      { durable: true },
    );
    this.sync = versions.around(replication);
    this.admission = new Admission(cluster, sessions, config, this.tables, this.uploads, replication);
    this.answers = new Answers(sessions, stability);
  }

  onView(): void {
    this.uploads.clear();
    this.recovery.ringChanged();
  }

  onSynchronised(): void {
    this.complete = true;
    this.followers.tell(this.stale);
    this.recovery.advance();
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
    if (!this.tables.has(name) && (!quorate || this.tables.lacksTables))
      return client.respond(CheckpointsRequest.open, CsError.TRY_AGAIN);
    const isNew = (flags & wire.OpenFlag.create) !== 0 && !this.tables.has(name);
    if (isNew && (flags & wire.OpenFlag.durableIfNew) !== 0 && this.admission.hasStore)
      flags |= wire.OpenFlag.durable;
    const durable = this.tables.isDurable(name) ? 0 : flags & wire.OpenFlag.durable;
    const refusal = durable === 0 ? undefined : this.admission.durabilityRefusal(true);
    if (refusal !== undefined) return client.respond(CheckpointsRequest.open, refusal);
    const create = flags & (wire.OpenFlag.create | wire.OpenFlag.durable);
    if (isNew && !this.admission.fits(TABLE_SIZE))
      return client.respond(CheckpointsRequest.open, CsError.NO_SPACE);
    const accepted = quorate ? view.ring : NO_QUORUM;
    const message = { session: this.sessions.of(client), accepted, limits, keepFor, create, name };
    this.send(client, 'open', ring.OpenMessage, message);
  }

  @Delivery(RingMessage.open, ring.OpenMessage)
  opened(message: Infer<typeof ring.OpenMessage>): void {
    const result = this.tables.open(message, this.admission.isAccepted(message));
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
    const found = openTable(this.tables, client, CheckpointsRequest.close, table);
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
    if (this.tables.lacksTables && !this.tables.has(name))
      return client.respond(CheckpointsRequest.unlink, CsError.TRY_AGAIN);
    this.propose(client, 'unlink', ring.UnlinkMessage, { name }, this.tables.isDurable(name));
  }

  @Delivery(RingMessage.unlink, ring.UnlinkMessage)
  unlinked(message: Infer<typeof ring.UnlinkMessage>): void {
    const durable = this.tables.durable.all.size > 0;
    const result = this.admission.isAccepted(message) ? this.tables.unlink(message.name) : CsError.TRY_AGAIN;
    this.answers.toSender(message, CheckpointsRequest.unlink, result, durable);
  }

  @Request(CheckpointsRequest.keep, wire.Keep, { flowControl: true })
  keep({ table, keepFor }: Infer<typeof wire.Keep>, client: Client): void {
    if (openTable(this.tables, client, CheckpointsRequest.keep, table) === undefined) return;
    this.propose(client, 'keep', ring.KeepMessage, { table, keepFor }, this.isDurable(table));
  }

  @Delivery(RingMessage.keep, ring.KeepMessage)
  kept(message: Infer<typeof ring.KeepMessage>): void {
    const { table, keepFor } = message;
    const result = this.admission.isAccepted(message) ? this.tables.keep(table, keepFor) : CsError.TRY_AGAIN;
    this.answers.toSender(message, CheckpointsRequest.keep, result, this.isDurable(table));
  }

  @Request(CheckpointsRequest.write, wire.Write, { flowControl: true })
  write(request: Infer<typeof wire.Write>, client: Client): void {
    const { key, data, ifVersion, expires, offset, flags } = request;
    const { writes } = programOf(client);
    const reply = writes.add();
    const refuse = (error: CsError) => reply.respond(CheckpointsRequest.write, error);
    const table = openTable(this.tables, client, CheckpointsRequest.write, request.table, reply);
    if (table === undefined) return;
    if (data.length > MAX_PIECE) return refuse(CsError.TOO_BIG);
    const size = offset + data.length;
    const discards = (flags & WriteFlag.more) !== 0 && size === 0 && key.length <= MAX_KEY;
    const refusal = discards ? undefined : this.admission.refusal(client, table, key, size);
    if (refusal !== undefined) return refuse(refusal);
    const message = this.admission.accept(client, CheckpointsRequest.write, table.record.durable, reply);
    if (message === undefined) return;
    const { session, accepted } = message;
    const until = this.until(expires);
    const updated = Math.max(0, this.clock.wall());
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
    const { write } = CheckpointsRequest;
    if (!this.admission.isAccepted(message)) return respond(reply, write, CsError.TRY_AGAIN);
    if ((flags & WriteFlag.more) !== 0) {
      const kept = this.uploads.add(message);
      return respond(reply, write, kept === CsError.OK ? { version: 0 } : kept);
    }
    const part = (flags & WriteFlag.part) !== 0;
    const data = part ? message.data : this.uploads.complete(message);
    if (data === undefined) return respond(reply, write, CsError.TRY_AGAIN);
    const result = this.tables.write(message, data);
    if (reply !== undefined) this.answers.to(reply, write, result, this.isDurable(message.table), flags);
  }

  @Request(CheckpointsRequest.room, wire.Room, { readOnly: true })
  room({ table, size, key }: Infer<typeof wire.Room>, client: Client): void {
    const found = openTable(this.tables, client, CheckpointsRequest.room, table);
    if (found === undefined) return;
    const refusal = this.admission.refusal(client, found, key, size) ?? found.refusal(text(key), size);
    client.respond(CheckpointsRequest.room, refusal ?? CsError.OK);
  }

  @Request(CheckpointsRequest.follow, empty, { readOnly: true })
  follow(_: undefined, client: Client): void {
    this.followers.add(client, this.stale);
    client.respond(CheckpointsRequest.follow, CsError.OK);
  }

  @Request(CheckpointsRequest.expire, wire.Expire, { flowControl: true })
  expire(request: Infer<typeof wire.Expire>, client: Client): void {
    if (openTable(this.tables, client, CheckpointsRequest.expire, request.table) === undefined) return;
    const change = { ...request, until: this.until(request.expires) };
    this.propose(client, 'expire', ring.ExpireMessage, change, this.isDurable(request.table));
  }

  @Delivery(RingMessage.expire, ring.ExpireMessage)
  expirySet(message: Infer<typeof ring.ExpireMessage>): void {
    const result = this.admission.isAccepted(message) ? this.tables.expire(message) : CsError.TRY_AGAIN;
    this.answers.toSender(message, CheckpointsRequest.expire, result, this.isDurable(message.table));
  }

  @Request(CheckpointsRequest.delete, wire.Delete, { flowControl: true })
  delete(request: Infer<typeof wire.Delete>, client: Client): void {
    if (openTable(this.tables, client, CheckpointsRequest.delete, request.table) === undefined) return;
    this.propose(client, 'delete', ring.DeleteMessage, request, this.isDurable(request.table));
  }

  @Delivery(RingMessage.delete, ring.DeleteMessage)
  deleted(message: Infer<typeof ring.DeleteMessage>): void {
    const result = this.admission.isAccepted(message) ? this.tables.delete(message) : CsError.TRY_AGAIN;
    this.answers.toSender(message, CheckpointsRequest.delete, result, this.isDurable(message.table));
  }

  @Request(CheckpointsRequest.catchUp, empty, { flowControl: true })
  catchUp(_: undefined, client: Client): void {
    this.propose(client, 'catchUp', ring.CatchUpMessage, {}, false);
  }

  @Delivery(RingMessage.catchUp, ring.CatchUpMessage)
  caughtUp(message: Infer<typeof ring.CatchUpMessage>): void {
    const result = this.admission.isAccepted(message) ? CsError.OK : CsError.TRY_AGAIN;
    this.answers.toSender(message, CheckpointsRequest.catchUp, result, this.tables.durable.all.size > 0);
  }

  @Delivery(RingMessage.retain, ring.RetainMessage)
  retained({ table, closed, until }: Infer<typeof ring.RetainMessage>): void {
    this.tables.retain(table, closed, until);
  }

  @Delivery(RingMessage.offer, ring.OfferMessage)
  offered(message: Infer<typeof ring.OfferMessage>, from: NodeId): void {
    this.recovery.offered(message, from);
  }

  @Delivery(RingMessage.recover, ring.RecoverMessage)
  recovered(message: Infer<typeof ring.RecoverMessage>, from: NodeId): void {
    if (this.recovery.received(message, from))
      for (const record of this.tables.unsettled) this.retain(record);
  }

  /** A node that was paused has not noticed yet that it may have lost quorum, but its lease has ended. */
  protected get isCurrent(): boolean {
    return !this.stale && this.cluster.lease !== 0;
  }

  /** Whether another partition may have changed the tables. Quorum can come back before their state does. */
  private get stale(): boolean {
    return !this.cluster.quorate || this.cluster.synchronising || !this.complete;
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

  private isDurable(table: number): boolean {
    return this.tables.get(table)?.record.durable ?? false;
  }

  /** Sends a change to the members, if this node takes it. */
  private propose<T>(
    client: Client,
    kind: Kind,
    codec: Codec<T & Accepted>,
    change: T,
    durable: boolean,
  ): void {
    const accepted = this.admission.accept(client, CheckpointsRequest[kind], durable);
    if (accepted !== undefined) this.send(client, kind, codec, { ...change, ...accepted });
  }

  private send<T>(client: Client, kind: Kind, codec: Codec<T>, message: T): void {
    if (!this.cluster.multicast(RingMessage[kind], codec, message))
      client.respond(CheckpointsRequest[kind], CsError.TRY_AGAIN);
  }
}
