import { BroadcastChannel } from 'node:worker_threads';
import type { Client, Timer, Timers } from '@coterie/contract';
import type { PagedStore } from '../../storage/paged-store.js';
import type { Hold } from '../../storage/memory/versions.js';
import type { Version } from '../../definition/version.js';
import { Control, LAYOUT, NO_ROOT } from '../../workers/queries/control.js';
import type { FeedNote } from '../../workers/queries/feed-protocol.js';
import type { Report } from '../../handlers/query-job.js';
import type { ReadSource } from './node-reads.js';

const RENEWAL_MS = 1000;
const LEASE_MS = 2500;

export interface FeedSource extends ReadSource {
  readonly version: Version;
  /** Whether other threads can import the engine. */
  hasThreads(): boolean;
  /** Whether programs may read the tables directly. Otherwise every query has to come to the node. */
  isOpen(): boolean;
  report(report: Report): void;
}

/** Publishes the safe versions of one store to one program, and holds those that it reads. */
class Publication {
  readonly control = new Control();
  /** The number of chunks that the program was sent. */
  chunks = 0;
  private holds: Hold[] = [];

  constructor(readonly store: PagedStore) {}

  set(root: number, hold: Hold | undefined, now: number): void {
    const { control, holds } = this;
    const { versions } = this.store;
    if (hold !== undefined && !holds.includes(hold)) holds.push(versions.share(hold));
    control.publish(root, now, LEASE_MS);
    this.holds = holds.filter(
      (each) => each === hold || control.isRead(each.root) || (versions.release(each), false),
    );
  }

  /** Withdraws the publication. Returns true once the program reads none of its versions any more. */
  end(): boolean {
    this.set(NO_ROOT, undefined, 0);
    return this.holds.length === 0;
  }
}

interface Program {
  readonly channel: BroadcastChannel;
  publication: Publication | undefined;
}

/** Shares the tables with the programs in this process. A write costs no message, unless the store has got a new chunk. */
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
      this.update();
      if (this.programs.size + this.ending.length > 0) this.renewal.start(RENEWAL_MS);
    });
  }

  /** @param name the channel on which the client listens. A client in another process receives nothing. */
  add(client: Client, name: string): void {
    this.drop(client);
    const channel = new BroadcastChannel(name).unref();
    channel.onmessage = (message) => this.source.report((message as { data: Report }).data);
    this.programs.set(client, { channel, publication: undefined });
    this.update();
    this.renewal.start(RENEWAL_MS);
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
    const { hold, store } = source.safe;
    // Until the first step, the settings are this node's own.
    const unused = store.isEmpty && source.version.spec.settings === undefined ? 0 : NO_ROOT;
    const root = source.isCurrent() && source.isOpen() ? (hold?.root ?? unused) : NO_ROOT;
    const now = root === NO_ROOT ? 0 : source.now();
    for (const program of this.programs.values())
      this.announce(program, store).set(root, root === NO_ROOT ? undefined : hold, now);
  }

  /** Sends the program the memory that it lacks. */
  private announce(program: Program, store: PagedStore): Publication {
    const { arena } = store.versions;
    const tell = (note: FeedNote): void => program.channel.postMessage(note);
    if (program.publication?.store !== store) {
      this.retire(program);
      const { control } = (program.publication = new Publication(store));
      const { source } = this.source.version;
      tell({
        kind: 'store',
        layout: LAYOUT,
        control: control.memory,
        source,
        hasThreads: this.source.hasThreads(),
      });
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
