import { BroadcastChannel } from 'node:worker_threads';
import type { Client, Timer, Timers } from '@coterie/contract';
import type { PagedStore } from '../../storage/paged-store.js';
import type { Hold } from '../../storage/memory/versions.js';
import type { Version } from '../../definition/version.js';
import { Control, LAYOUT, type Published } from '../../workers/queries/control.js';
import { sharedVersionOf, type FeedNote } from '../../workers/queries/feed-protocol.js';
import type { Report } from '../../handlers/query-job.js';
import type { ReadSource, Threads } from './node-reads.js';

/** A program reads for at most this long after the node has hung, even if the node's own lease is longer. */
const MAX_LEASE_MS = 2500;
/** The programs' lease is renewed after this share of its time, so that it never ends on a healthy node. */
const RENEWAL_SHARE = 0.4;
const MIN_RENEWAL_MS = 20;

export interface FeedSource extends ReadSource {
  readonly version: Version;
  /** Undefined if other threads cannot import the engine. */
  readonly threads: Threads | undefined;
  /** Whether programs may read the tables directly. Otherwise every query has to come to the node. */
  isOpen(): boolean;
  /** The milliseconds for which no command can be acknowledged without this node. */
  lease(): number;
  report(report: Report): void;
}

/** Publishes the safe versions of one store to one program, and holds those that it reads. */
export class Publication {
  readonly control = new Control();
  /** The number of chunks that the program was sent. */
  chunks = 0;
  /** The version in each slot. */
  private readonly holds = new Map<number, Hold>();

  constructor(
    readonly store: PagedStore,
    private readonly lease: () => number,
  ) {}

  /** @param hold undefined for an empty store */
  set(published: Published, hold: Hold | undefined): void {
    const slot = this.control.publish(published, this.lease);
    this.release(slot);
    if (hold !== undefined) this.holds.set(slot, this.store.versions.share(hold));
    this.releaseUnread();
  }

  /** Withdraws the publication. Returns true once the program reads none of its versions any more. */
  end(): boolean {
    this.control.withdraw();
    this.releaseUnread();
    return this.holds.size === 0;
  }

  private releaseUnread(): void {
    const inUse = this.control.slotsInUse();
    for (const slot of this.holds.keys()) if (!inUse.includes(slot)) this.release(slot);
  }

  private release(slot: number): void {
    const hold = this.holds.get(slot);
    if (this.holds.delete(slot)) this.store.versions.release(hold!);
  }
}

interface Program {
  readonly channel: BroadcastChannel;
  publication: Publication | undefined;
}

/**
 * Shares the tables with the programs in this process. A write costs no message, unless the store has got a new chunk.
 */
export class Feed {
  private readonly programs = new Map<Client, Program>();
  /** The publications that have ended while a program was reading. */
  private ending: Publication[] = [];
  private readonly renewal: Timer;

  constructor(
    timers: Timers,
    private readonly source: FeedSource,
  ) {
    this.renewal = timers.timer(() => {
      this.ending = this.ending.filter((publication) => !publication.end());
      source.threads?.node.updateBudget();
      this.update();
      if (this.programs.size + this.ending.length > 0) this.scheduleRenewal();
    });
  }

  /** @param name the channel on which the client listens. A client in another process receives nothing. */
  add(client: Client, name: string): void {
    this.drop(client);
    const channel = new BroadcastChannel(name).unref();
    channel.onmessage = (message) => this.source.report((message as { data: Report }).data);
    this.programs.set(client, { channel, publication: undefined });
    this.source.threads?.node.updateBudget();
    this.update();
    this.scheduleRenewal();
  }

  drop(client: Client): void {
    const program = this.programs.get(client);
    if (program === undefined) return;
    this.programs.delete(client);
    this.retire(program);
    program.channel.close();
  }

  stop(): void {
    for (const client of this.programs.keys()) this.drop(client);
  }

  update(): void {
    if (this.programs.size === 0) return;
    const { source } = this;
    const { hold, store, unsafeKeys } = source.safe;
    // Until the first step, the settings are this node's own.
    const unused = store.isEmpty && source.version.spec.settings === undefined ? 0 : undefined;
    const root = source.isCurrent() && source.isOpen() ? (hold?.root ?? unused) : undefined;
    for (const program of this.programs.values()) {
      const publication = this.announce(program, store);
      if (root === undefined) publication.end();
      else publication.set({ root, now: source.now(), unsafeKeys }, hold);
    }
  }

  private readonly lease = (): number => Math.min(this.source.lease(), MAX_LEASE_MS);

  private scheduleRenewal(): void {
    this.renewal.start(Math.max(MIN_RENEWAL_MS, Math.floor(RENEWAL_SHARE * this.lease())));
  }

  /** Sends the program the memory that it lacks. */
  private announce(program: Program, store: PagedStore): Publication {
    const { arena } = store.versions;
    const tell = (note: FeedNote): void => program.channel.postMessage(note);
    if (program.publication?.store !== store) {
      this.retire(program);
      const { control } = (program.publication = new Publication(store, this.lease));
      const { version, threads } = this.source;
      const pools = threads && { code: threads.code, limits: threads.node.limits };
      const source = { ...version.source, version: sharedVersionOf(version) };
      tell({ kind: 'store', layout: LAYOUT, control: control.memory, source, pools });
    }
    const { publication } = program;
    if (publication.chunks < arena.chunks.length)
      tell({ kind: 'chunks', chunks: arena.memoryFrom(publication.chunks) });
    publication.chunks = arena.chunks.length;
    return publication;
  }

  private retire({ publication }: Program): void {
    if (publication?.end() === false) this.ending.push(publication);
  }
}
