import { createHash } from 'node:crypto';
import type { Client, Timer } from '@coterie/contract';
import { invalid } from '../../handlers/invocation.js';
import { WATCHES } from '../limits/refusals.js';
import type { Ports } from '../ports.js';
import type { Watcher } from '../queries.js';
import { Prefix } from '../../storage/keyspace.js';
import { detached } from '../../storage/page.js';
import { Admitted, isSuccess, type QueryOutcome, type WatchRequest } from '../../wire/index.js';
import { IntervalTree, type IntervalNode } from './interval-tree.js';
import { Outlet, type Recipient } from './outlet.js';
import { Rechecks } from './rechecks.js';
import { cover, isCovered, type KeyInterval } from '../../handlers/read-set.js';

/** The limits for one engine on one node. */
const MAX_WATCHES = 100_000;
const MAX_CHARS = 32 * 1024 * 1024;
/**
 * With this many intervals in total, a watch also covers the keys between those that it has read, and may
 * rerun needlessly.
 */
const MAX_INTERVALS = 1_000_000;
/** With more writes during its run, a watch runs again whatever it has read. */
const MAX_CHECKED_WRITES = 2000;
const WATCHES_PER_TURN = 256;
const RETRY_MS = 100;

/** A client's loop over a live query. */
interface Subscriber extends Recipient {
  readonly outlet: Outlet<Subscriber>;
  readonly watch: Watch;
  /** The digest of the last result that was sent. Undefined before the first. */
  digest: string | undefined;
}

/** All equal live queries of this node. */
interface Watch {
  readonly line: string;
  /** Whether the results tell clients when they may pass events to an end user. */
  readonly isAdmission: boolean;
  /** Whoever has gone without a result for the longest time comes first. */
  readonly subscribers: Set<Subscriber>;
  reads: IntervalNode<Watch>[];
  /** Whether a subscriber has joined or caught up since the last run began. */
  isAwaited: boolean;
  /** A `stale` watch is running, and has to run again afterwards. */
  phase: 'idle' | 'running' | 'stale' | 'ended';
}

/**
 * A linked list of the writes that have become safe. A run holds the tail from its start, and so sees all
 * later writes.
 */
interface Change {
  readonly writes: readonly string[];
  /** The number of writes up to and including these. */
  readonly total: number;
  next: Change | undefined;
}

export interface WatchSource {
  /** Whether this node can answer queries now. */
  isCurrent(): boolean;
  /** Whether this is the query `LISTEN`. */
  isAdmission(call: string): boolean;
  /** Runs a query. */
  ask(call: string, linearizable: boolean, watcher: Watcher): void;
}

/**
 * The live queries of this node's clients. A watch runs again when a write falls into the keys that it has
 * read. It has at most one run in flight, so results come in order, and a burst of writes becomes one result.
 * A subscriber's first result is from a linearizable run that began after it subscribed, so it is never older
 * than what its client has seen on another node.
 */
export class Watches {
  private readonly outlets = new Map<Client, Outlet<Subscriber>>();
  private readonly byLine = new Map<string, Watch>();
  private readonly tree = new IntervalTree<Watch>();
  private readonly dirty = new Set<Watch>();
  /** The subscribers that wait for quorum, an index or their slow client. */
  private readonly postponed = new Set<Subscriber>();
  /** The last change that each run has seen, the oldest first. A run that falls too far behind is removed. */
  private readonly seen = new Map<Watch, Change>();
  private lastChange: Change = { writes: [], total: 0, next: undefined };
  /** The answers for many users are often equal, and comparing them is faster than hashing them. */
  private lastHashed = { answer: '', digest: '' };
  private count = 0;
  private chars = 0;
  private readonly turn: Timer;
  private readonly retry: Timer;
  private readonly rechecks: Rechecks<Watch>;

  constructor(
    private readonly ports: Ports,
    private readonly source: WatchSource,
  ) {
    this.turn = ports.Timers.timer(() => this.run());
    this.retry = ports.Timers.timer(() => {
      if (source.isCurrent()) this.resume();
      if (this.postponed.size > 0) this.retry.start(RETRY_MS);
    });
    this.rechecks = new Rechecks(ports.Timers, (watch, done) => this.recheck(watch, done));
  }

  set(client: Client, request: WatchRequest): void {
    const { watch: number } = request;
    const outlet = this.outlets.get(client) ?? new Outlet<Subscriber>(client);
    this.outlets.set(client, outlet);
    const earlier = outlet.get(number);
    if (earlier !== undefined) this.end(earlier);
    if (request.kind === 'end') return;
    const { call: line, readsRepeats = false } = request;
    if (this.count >= MAX_WATCHES || this.chars + line.length > MAX_CHARS) {
      this.ports.Refusals?.report(WATCHES);
      return outlet.sendFailure(
        number,
        invalid(`a node takes ${MAX_WATCHES} watches, with 32 MiB of arguments`),
      );
    }
    const watch = this.byLine.get(line) ?? {
      line,
      isAdmission: this.source.isAdmission(line),
      subscribers: new Set(),
      reads: [],
      isAwaited: true,
      phase: 'idle',
    };
    const subscriber = { outlet, number, readsRepeats, watch, digest: undefined };
    this.byLine.set(line, watch);
    if (watch.isAdmission) this.rechecks.add(watch);
    watch.subscribers.add(subscriber);
    outlet.add(subscriber);
    this.count++;
    this.chars += line.length;
    this.request(watch);
  }

  drop(client: Client): void {
    for (const subscriber of this.outlets.get(client)?.all ?? []) this.end(subscriber);
    this.outlets.delete(client);
  }

  /** @param writes lines from `writeLine`, or undefined if anything may have changed */
  changed(writes?: readonly string[]): void {
    if (this.count === 0) return;
    if (writes === undefined) {
      for (const watch of this.byLine.values()) this.invalidate(watch);
      return;
    }
    // A large `clear` only marks its table in the catalog, and deletes the rows that a guard has read later.
    if (writes.some(marksClearing))
      for (const watch of this.byLine.values()) if (watch.isAdmission) this.invalidate(watch);
    const change = { writes, total: this.lastChange.total + writes.length, next: undefined };
    this.lastChange.next = change;
    this.lastChange = change;
    for (const [watch, { total }] of this.seen) {
      if (change.total - total <= MAX_CHECKED_WRITES) break;
      this.seen.delete(watch);
    }
    const found = new Set<Watch>();
    for (const write of writes) {
      this.tree.stab(keyOf(write), found);
      // Invalidating removes a watch's intervals, so further writes do not find it again.
      for (const watch of found) this.invalidate(watch);
      if (found.size > 0) found.clear();
    }
  }

  private resume(): void {
    const outlets = new Set(Array.from(this.postponed, ({ outlet }) => outlet));
    const overdue = [...outlets].flatMap((outlet) => (outlet.client.behind ? [] : outlet.beginRound()));
    for (const subscriber of [...overdue, ...this.postponed])
      if (!subscriber.outlet.client.behind && this.postponed.delete(subscriber))
        this.request(subscriber.watch);
  }

  private request(watch: Watch): void {
    watch.isAwaited = true;
    if (watch.phase === 'idle') this.invalidate(watch);
  }

  private invalidate(watch: Watch): void {
    this.track(watch, []);
    if (watch.phase === 'running') watch.phase = 'stale';
    if (watch.phase !== 'idle') return;
    if (watch.isAdmission && !this.dirty.has(watch)) this.suspend(watch);
    this.dirty.add(watch);
    if (!this.turn.running) this.turn.start(0);
  }

  /** The notice has to precede the events of the write that may have banned the user, so it cannot wait for a turn. */
  private suspend({ subscribers }: Watch): void {
    const digest = this.digestOf(Admitted.unknown);
    for (const subscriber of subscribers) {
      // Before the first result, the client holds the events anyway.
      if (subscriber.digest === undefined || subscriber.digest === digest) continue;
      subscriber.digest = digest;
      subscriber.outlet.sendResult(subscriber, Admitted.unknown, digest);
    }
  }

  private run(): void {
    let left = WATCHES_PER_TURN;
    for (const watch of this.dirty) {
      if (left-- === 0) return this.turn.start(0);
      this.dirty.delete(watch);
      watch.isAwaited = false;
      const isCurrent = this.source.isCurrent();
      const served: Subscriber[] = [];
      for (const subscriber of watch.subscribers)
        if (!isCurrent) this.postpone(subscriber);
        // A guard takes no turns, because it would miss a ban that is lifted while it waits.
        else if (watch.isAdmission || subscriber.outlet.admits(subscriber)) served.push(subscriber);
        else this.passOver(subscriber);
      if (served.length === 0) continue;
      watch.phase = 'running';
      const hasNewcomer = served.some(({ digest }) => digest === undefined);
      this.begin(watch);
      this.source.ask(watch.line, hasNewcomer, {
        began: () => {
          this.begin(watch);
          if (watch.phase === 'stale') watch.phase = 'running';
        },
        read: (intervals) => this.read(watch, intervals),
        answer: (outcome) => this.answered(watch, served, outcome),
      });
    }
  }

  /** This run holds no events back, so it only decides whether the guard needs an ordinary run. */
  private recheck(watch: Watch, done: () => void): void {
    this.source.ask(watch.line, false, {
      began: () => undefined,
      read: () => undefined,
      answer: (outcome) => {
        done();
        if (outcome.kind !== 'answered' || outcome.answer !== Admitted.yes) this.invalidate(watch);
      },
    });
  }

  private begin(watch: Watch): void {
    this.seen.delete(watch);
    this.seen.set(watch, this.lastChange);
  }

  private read(watch: Watch, intervals: readonly KeyInterval[]): void {
    if (watch.phase !== 'running') return;
    const before = this.seen.get(watch);
    if (before === undefined || hasMissed(intervals, before)) watch.phase = 'stale';
    else this.track(watch, this.tree.size < MAX_INTERVALS ? intervals : cover(intervals, 2));
  }

  private answered(watch: Watch, served: readonly Subscriber[], outcome: QueryOutcome): void {
    const { phase, subscribers } = watch;
    this.seen.delete(watch);
    if (phase === 'ended') return;
    watch.phase = 'idle';
    let answer = outcome.kind === 'answered' ? outcome.answer : undefined;
    if (watch.isAdmission && phase === 'stale' && answer === Admitted.yes) answer = Admitted.partly;
    for (const subscriber of served) {
      if (!subscribers.has(subscriber)) continue;
      if (answer !== undefined) this.deliver(subscriber, answer);
      else {
        subscriber.outlet.endTurn(subscriber);
        this.postpone(subscriber);
      }
    }
    if (watch.isAwaited || (phase === 'stale' && answer !== undefined)) this.invalidate(watch);
  }

  private deliver(subscriber: Subscriber, answer: string): void {
    const { outlet, watch } = subscriber;
    const digest = this.digestOf(answer);
    if (digest === subscriber.digest) return outlet.endTurn(subscriber);
    const isRefusal = watch.isAdmission && !isSuccess(answer);
    if (!isRefusal && !outlet.hasRoomFor(subscriber)) return this.passOver(subscriber);
    if (!isSuccess(answer)) {
      this.end(subscriber);
      return outlet.sendFailure(subscriber.number, answer);
    }
    subscriber.digest = digest;
    watch.subscribers.delete(subscriber);
    watch.subscribers.add(subscriber);
    outlet.endTurn(subscriber);
    outlet.sendResult(subscriber, answer, digest);
  }

  private digestOf(answer: string): string {
    if (answer !== this.lastHashed.answer)
      this.lastHashed = { answer, digest: createHash('sha256').update(answer).digest('base64') };
    return this.lastHashed.digest;
  }

  private passOver(subscriber: Subscriber): void {
    subscriber.outlet.passOver(subscriber);
    this.postpone(subscriber);
  }

  private postpone(subscriber: Subscriber): void {
    this.postponed.add(subscriber);
    if (!this.retry.running) this.retry.start(RETRY_MS);
  }

  private track(watch: Watch, intervals: readonly KeyInterval[]): void {
    for (const node of watch.reads) this.tree.delete(node);
    // Keys are slices of pages, which they must not keep in memory.
    watch.reads = intervals.map(([from, to]) => this.tree.add(detached(from), detached(to), watch));
  }

  private end(subscriber: Subscriber): void {
    const { outlet, watch } = subscriber;
    this.postponed.delete(subscriber);
    outlet.delete(subscriber);
    this.count--;
    this.chars -= watch.line.length;
    watch.subscribers.delete(subscriber);
    if (watch.subscribers.size > 0) return;
    watch.phase = 'ended';
    this.track(watch, []);
    this.dirty.delete(watch);
    this.byLine.delete(watch.line);
    this.rechecks.delete(watch);
  }
}

function marksClearing(write: string): boolean {
  return write[0] === Prefix.catalog && write[1] === '\t' && write.includes('"clearing":');
}

function hasMissed(intervals: readonly KeyInterval[], before: Change): boolean {
  for (let change = before.next; change !== undefined; change = change.next)
    for (const write of change.writes) if (isCovered(intervals, keyOf(write))) return true;
  return false;
}

function keyOf(write: string): string {
  const tab = write.indexOf('\t');
  return tab < 0 ? write : write.slice(0, tab);
}
