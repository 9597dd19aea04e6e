import {
  Clients,
  Clock,
  Cluster,
  Counters,
  CsError,
  Database,
  Delivery,
  HybridClock,
  Logger,
  Observations,
  Outbox,
  Owner,
  Request,
  ServiceEngine,
  Sessions,
  Stability,
  Storage,
  Timers,
  Votes,
  empty,
  inject,
  replicate,
  type Client,
  type Engine,
  type Infer,
  type NodeId,
  type Session,
  type Synchroniser,
} from '@coterie/sdk';
import { DeviceDelay } from './device-delay.js';
import { Heartbeats } from './heartbeats.js';
import { RESPONSE_LIMITS } from './limits.js';
import { LockDelay } from './lock-delay.js';
import { LockTable, type Claim, type ClaimListener } from './lock-table.js';
import { Programs, type GivenUp } from './programs.js';
import { Claimed, Purged, Released, RingMessage, State } from './ring-messages.js';
import { LOCK_DELAY_MS, PROGRAM_DELAY_MS } from './timing.js';
import * as wire from './wire.js';
import {
  ClaimState,
  Flag,
  LONGEST_NAME,
  LockEvent,
  LockRequest,
  MOST_CLAIMS,
  MOST_OF_A_PROGRAM,
  Mode,
  RUNS_PROGRAM,
  SERVICE,
} from './wire.js';
import { Watches } from './watches.js';

/** Claims in one {@link wire.Listed}. */
const LISTED_AT_ONCE = 1000;
const ALL_FLAGS = Flag.ifAvailable | Flag.keep | Flag.steal;
/** The keys under which corosync and Coterie list the programs that a daemon supervises. */
const SUPERVISED_KEYS = 'resources.process.';

/**
 * Locks for programs on all nodes. All members have the same {@link LockTable}, which changes in deliveries and when
 * sessions end. Each node tells its own programs what becomes of their claims.
 */
@ServiceEngine({ name: 'locks', service: SERVICE, onFailure: 'restart' })
export class LocksEngine implements Engine, ClaimListener {
  readonly responseLimits = RESPONSE_LIMITS;
  readonly table: LockTable = new LockTable(this);
  readonly sync: Synchroniser;

  private readonly fences: HybridClock;
  private readonly programs: Programs;
  private readonly watches: Watches;
  private readonly heartbeats: Heartbeats | undefined;
  private readonly delay: LockDelay | undefined;
  private readonly programDelay: LockDelay | undefined;
  private readonly deviceDelay: DeviceDelay | undefined;
  /** The locks that programs lost when this node lost quorum. They are released when the lock-delay ends. */
  private readonly givenUp: GivenUp[] = [];
  /** Set when the node has begun to stop. Lets the stop continue. */
  private workEnded: (() => void) | undefined;

  constructor(
    @inject(Cluster) private readonly cluster: Cluster,
    @inject(Clients) private readonly clients: Clients,
    @inject(Sessions) sessions: Sessions,
    @inject(Outbox) private readonly outbox: Outbox,
    @inject(Stability) private readonly stability: Stability,
    @inject(Counters) counters: Counters,
    @inject(Clock) clock: Clock,
    @inject(Storage) storage: Storage,
    @inject(Logger) log: Logger,
    @inject(Timers) timers?: Timers,
    @inject(Votes, { optional: true }) votes?: Votes,
    @inject(Observations, { optional: true }) observations?: Observations,
    @inject(Owner) private readonly owner?: Owner,
    @inject(Database) private readonly database?: Database,
  ) {
    this.fences = new HybridClock({ name: 'locks', since: 2, cluster, clock, storage, log });
    const replication = replicate(
      State,
      {
        snapshot: () => this.table.snapshot(),
        restore: (state) => this.table.restore(state),
      },
      { ephemeral: true },
    );
    const sync = this.fences.around(replication);
    // Every member renumbers when they have agreed, before any message comes.
    const activate = (): void => {
      sync.activate();
      this.table.renumber(this.fences.now);
    };
    this.sync = { ...sync, activate };
    this.programs = new Programs(
      clients,
      sessions,
      counters,
      (name) => this.counts(name),
      (name) => this.table.next(name),
    );
    this.watches = new Watches(
      (name) => (this.counts(name) ? this.table.holder(name) : undefined),
      ({ owner }, client) => sessions.client(owner) === client,
    );
    if (timers !== undefined && cluster.failureTimeouts !== undefined) {
      const hasClaims = (client: Client): boolean => this.programs.size(client) > 0;
      this.heartbeats = new Heartbeats(timers, () => cluster.failureTimeouts!, hasClaims);
    }
    const delayEnded = (): void => {
      for (const each of this.givenUp.splice(0))
        if (this.isDelayed(each.name)) this.givenUp.push(each);
        else this.send(each);
      this.programs.tellAll();
      this.watches.changedAll();
    };
    this.delay = timers && new LockDelay(timers, LOCK_DELAY_MS, delayEnded);
    this.programDelay = timers && new LockDelay(timers, PROGRAM_DELAY_MS, delayEnded);
    this.deviceDelay =
      timers && votes && new DeviceDelay({ cluster, votes, clock, timers, log }, this.table, delayEnded);
    observations?.follow((event) => this.deviceDelay?.follow(event));
    sessions.onEnd((ended, only) => this.sessionsEnded(ended, only));
    cluster.onQuorum((quorate) => this.quorumChanged(quorate));
    owner?.signal.addEventListener('abort', () => this.recall(owner));
  }

  /**
   * Lets the holders end their work while the other engines end their jobs. A program that the daemon supervises has
   * its own order and timeout for a stop, so with such programs the recall waits until the engines have finished.
   */
  quiesce(): Promise<void> {
    const { owner, database } = this;
    if (owner !== undefined && database?.keys(SUPERVISED_KEYS).length === 0) {
      // The stop waits for this child later, together with the work of the services.
      const child = owner.child();
      this.recall(child);
      void child.end('its node is stopping');
    }
    return Promise.resolve();
  }

  onSynchronised(): void {
    this.heartbeats?.beat();
    this.deviceDelay?.update();
    this.programs.agreedAll();
    this.watches.changedAll();
  }

  onDisconnect(client: Client): void {
    this.watches.disconnected(client);
    this.heartbeats?.delete(client);
    this.continueStop();
  }

  dump(): unknown {
    return { claims: this.table.size };
  }

  @Request(LockRequest.claim, wire.Claim, { flowControl: true })
  claim({ number, signal, mode, flags, name }: Infer<typeof wire.Claim>, client: Client): void {
    let error = claimError(mode, flags, name);
    if (this.table.size >= MOST_CLAIMS || this.programs.size(client) >= MOST_OF_A_PROGRAM)
      error ??= CsError.NO_RESOURCES;
    // A node that stops grants no more locks. The program waits until its connection ends, and then asks again.
    const isTooLate = this.workEnded !== undefined && this.followsRecall(client);
    if ((flags & Flag.ifAvailable) !== 0 && (isTooLate || !this.cluster.quorate)) error ??= CsError.TRY_AGAIN;
    if (error !== undefined || isTooLate) return client.respond(LockRequest.claim, error ?? CsError.OK);
    const owner = this.programs.add(client, number, name, flags);
    if (owner === undefined) return client.respond(LockRequest.claim, CsError.EXIST);
    const claimed = { signal, number, owner, pid: client.pid, mode, flags, name: Buffer.from(name) };
    this.outbox.send(RingMessage.claimed, Claimed, claimed);
    client.respond(LockRequest.claim, CsError.OK);
  }

  @Request(LockRequest.release, wire.Release)
  release({ number, orphan }: Infer<typeof wire.Release>, client: Client): void {
    const released = this.programs.release(client, number, orphan !== 0);
    if (released !== undefined) this.send(released);
    client.respond(LockRequest.release, released === undefined ? CsError.NOT_EXIST : CsError.OK);
    this.continueStop();
  }

  @Request(LockRequest.list, wire.List, { readOnly: true })
  list({ number, name }: Infer<typeof wire.List>, client: Client): void {
    const items = Array.from(this.table.claims(name === '' ? undefined : name), listingOf);
    for (let at = 0; at < items.length; at += LISTED_AT_ONCE) {
      const some = { number, items: items.slice(at, at + LISTED_AT_ONCE) };
      if (!client.dispatch(LockEvent.listed, wire.Listed, some)) return;
    }
    client.respond(LockRequest.list, CsError.OK);
  }

  @Request(LockRequest.purge, wire.Purge, { flowControl: true })
  purge({ name }: Infer<typeof wire.Purge>, client: Client): void {
    const exists = this.table.hasOrphan(name);
    if (exists) this.outbox.send(RingMessage.purged, Purged, { name: Buffer.from(name) });
    client.respond(LockRequest.purge, exists ? CsError.OK : CsError.NOT_EXIST);
  }

  @Request(LockRequest.watch, wire.Watch, { readOnly: true })
  watch({ number, name }: Infer<typeof wire.Watch>, client: Client): void {
    const { watches } = this;
    let error = nameError(name);
    if (watches.has(client, number)) error = CsError.EXIST;
    else if (watches.count(client) >= MOST_OF_A_PROGRAM) error = CsError.NO_RESOURCES;
    client.respond(LockRequest.watch, error ?? CsError.OK);
    if (error === undefined) watches.add(client, number, name);
  }

  @Request(LockRequest.unwatch, wire.Unwatch, { readOnly: true })
  unwatch({ number }: Infer<typeof wire.Unwatch>, client: Client): void {
    const known = this.watches.delete(client, number);
    client.respond(LockRequest.unwatch, known ? CsError.OK : CsError.NOT_EXIST);
  }

  @Request(LockRequest.heartbeats, empty, { readOnly: true })
  sendHeartbeats(_: undefined, client: Client): void {
    const { heartbeats } = this;
    if (heartbeats === undefined) return client.respond(LockRequest.heartbeats, CsError.NOT_SUPPORTED);
    heartbeats.add(client);
    client.respond(LockRequest.heartbeats, CsError.OK, wire.Heartbeat, heartbeats.terms);
  }

  @Delivery(RingMessage.claimed, Claimed)
  claimed({ name: bytes, ...claim }: Infer<typeof Claimed>, from: NodeId): void {
    const name = textOf(bytes);
    if (claim.owner.node !== from || claimError(claim.mode, claim.flags, name) !== undefined) return;
    this.table.claim({ ...claim, name, fence: 0n, orphan: false }, this.fences.now);
  }

  @Delivery(RingMessage.released, Released)
  released({ name, owner, number, keep }: Infer<typeof Released>, from: NodeId): void {
    if (owner.node === from) this.table.release(textOf(name), owner, number, keep !== 0, this.fences.now);
  }

  @Delivery(RingMessage.purged, Purged)
  purged({ name }: Infer<typeof Purged>): void {
    this.table.purge(textOf(name), this.fences.now);
  }

  granted(claim: Claim): void {
    this.programs.granted(claim);
    // Programs learn of a change once all members have it. After a change of the ring, that is when synchronisation ends.
    if (claim.owner.node === this.cluster.nodeId && !this.cluster.synchronising)
      this.stability.reached(() => this.programs.agreed(claim));
  }

  denied(claim: Claim, reason: number): void {
    this.programs.denied(claim, reason);
  }

  stolen(claim: Claim): void {
    this.programs.stolen(claim);
    this.continueStop();
  }

  wanted(holder: Claim, waiting: Claim): void {
    this.programs.wanted(holder, waiting);
  }

  changed(name: string): void {
    this.watches.changed(name);
  }

  /**
   * Returns whether programs may be told what this node knows, because no other part of the cluster can know better.
   */
  private counts(name: string): boolean {
    const { cluster, deviceDelay } = this;
    return cluster.quorate && !cluster.synchronising && !this.isDelayed(name) && !deviceDelay?.covers(name);
  }

  private isDelayed(name: string): boolean {
    return this.delay?.covers(name) === true || this.programDelay?.covers(name) === true;
  }

  private beginDelay({ name, signal }: Pick<GivenUp, 'name' | 'signal'>): void {
    (signal === RUNS_PROGRAM ? this.programDelay : this.delay)?.begin(name);
  }

  /** Asks the programs to end the work under their locks, and keeps the node from stopping until they have done so. */
  private recall(owner: Owner): void {
    if (this.workEnded !== undefined) return;
    const ended = new Promise<void>((resolve) => (this.workEnded = resolve));
    for (const each of this.programs.recall((client) => this.followsRecall(client))) this.send(each);
    if (this.hasHolders) void owner.waitFor(ended);
  }

  /** Only `LocksClient` asks for heartbeats. The locks of plugins end with their owners, which the node waits for. */
  private followsRecall(client: Client): boolean {
    return this.heartbeats?.has(client) === true;
  }

  private get hasHolders(): boolean {
    return [...this.clients].some((client) => this.followsRecall(client) && this.programs.size(client) > 0);
  }

  private continueStop(): void {
    if (this.workEnded !== undefined && !this.hasHolders) this.workEnded();
  }

  /** @param only undefined: the sessions have ended with their node, and their programs may not know it yet */
  private sessionsEnded(ended: (session: Session) => boolean, only: Session | undefined): void {
    if (only === undefined) {
      for (const claim of this.table.heldBy(ended)) this.beginDelay(claim);
      this.deviceDelay?.sessionsEnded(ended);
    }
    this.table.end(ended, this.fences.now, only);
  }

  private quorumChanged(quorate: boolean): void {
    this.deviceDelay?.quorumChanged(quorate);
    if (quorate) this.programs.tellAll();
    // Another partition may give the same locks to its programs.
    else for (const each of this.programs.giveUp()) this.giveUp(each);
    this.watches.changedAll();
    this.continueStop();
  }

  /** Releases a held lock only after the lock-delay: quorum may return before its holder has noticed the loss. */
  private giveUp(claim: GivenUp): void {
    if (!claim.keep || this.delay === undefined) return this.send(claim);
    this.givenUp.push(claim);
    this.beginDelay(claim);
  }

  private send({ owner, number, name, keep }: GivenUp): void {
    const released = { owner, number, keep: keep ? 1 : 0, name: Buffer.from(name) };
    this.outbox.send(RingMessage.released, Released, released);
  }
}

function nameError(name: string): CsError | undefined {
  if (name === '') return CsError.INVALID_PARAM;
  return Buffer.byteLength(name) > LONGEST_NAME ? CsError.NAME_TOO_LONG : undefined;
}

function claimError(mode: number, flags: number, name: string): CsError | undefined {
  if (mode !== Mode.shared && mode !== Mode.exclusive) return CsError.INVALID_PARAM;
  if ((flags & ~ALL_FLAGS) !== 0) return CsError.BAD_FLAGS;
  return nameError(name);
}

function textOf(name: Uint8Array): string {
  return Buffer.from(name.buffer, name.byteOffset, name.length).toString();
}

function listingOf({ fence, owner, pid, mode, orphan, name }: Claim): wire.Listing {
  const state = orphan ? ClaimState.orphan : fence > 0n ? ClaimState.held : ClaimState.waits;
  return { fence, nodeId: owner.node, pid, mode, state, name };
}
