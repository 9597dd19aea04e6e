import { createHash } from 'node:crypto';
import type { Client } from '../../ports/clients.js';
import type { Timer } from '../../ports/runtime.js';
import { invalid } from '../invocation.js';
import type { Ports } from '../ports.js';
import type { Watcher } from '../queries.js';
import { detached } from '../storage/page.js';
import { EventId, WatchResult, isSuccess, type QueryOutcome, type WatchRequest } from '../wire.js';
import { IntervalTree, type IntervalNode } from './interval-tree.js';
import { cover, type KeyInterval } from './read-set.js';

/** For an engine on one node. */
const MAX_WATCHES = 100_000;
const MAX_CHARS = 32 * 1024 * 1024;
/** Beyond these, a watch covers the keys between those that it has read, and may run without need. */
const MAX_INTERVALS_OF_A_WATCH = 1000;
const MAX_INTERVALS = 1_000_000;
const WATCHES_PER_TURN = 256;
const RETRY_MS = 100;

interface Watch {
  readonly client: Client;
  readonly number: number;
  readonly line: string;
  reads: IntervalNode<Watch>[];
  /** Of the last result that was sent. Undefined: none was. */
  digest: string | undefined;
  /** `stale`: it runs, and has to run again afterwards. */
  phase: 'idle' | 'running' | 'stale' | 'ended';
}

export interface WatchSource {
  /** False: this node cannot answer queries now. */
  isCurrent(): boolean;
  /** Runs a query. */
  ask(client: Client, call: string, linearizable: boolean, watcher: Watcher): void;
}

/**
 * The live queries of this node's clients. A watch runs again when a write falls into the keys that it has read. It has one run
 * underway at most, so results come in order, and a burst of writes becomes one result. Its first run is linearizable: so it is
 * never older than what the client has seen on another node.
 */
export class Watches {
  private readonly byClient = new Map<Client, Map<number, Watch>>();
  private readonly tree = new IntervalTree<Watch>();
  private readonly dirty = new Set<Watch>();
  /** Those that wait for quorum, an index or their slow client. */
  private readonly postponed = new Set<Watch>();
  private count = 0;
  private chars = 0;
  private readonly turn: Timer;
  private readonly retry: Timer;

  constructor(
    ports: Ports,
    private readonly source: WatchSource,
  ) {
    this.turn = ports.Timers.timer(() => this.run());
    this.retry = ports.Timers.timer(() => {
      if (!source.isCurrent()) return this.retry.start(RETRY_MS);
      for (const watch of this.postponed) this.invalidate(watch);
      this.postponed.clear();
    });
  }

  set(client: Client, request: WatchRequest): void {
    const { watch: number } = request;
    const own = this.byClient.get(client) ?? new Map<number, Watch>();
    this.byClient.set(client, own);
    if (own.has(number)) this.end(own.get(number)!);
    if (request.kind === 'end') return;
    const { call: line } = request;
    if (this.count >= MAX_WATCHES || this.chars + line.length > MAX_CHARS)
      return send(client, number, invalid(`a node takes ${MAX_WATCHES} watches, with 32 MiB of arguments`));
    const watch: Watch = { client, number, line, reads: [], digest: undefined, phase: 'idle' };
    own.set(number, watch);
    this.count++;
    this.chars += line.length;
    this.invalidate(watch);
  }

  drop(client: Client): void {
    for (const watch of this.byClient.get(client)?.values() ?? []) this.end(watch);
    this.byClient.delete(client);
  }

  /** @param writes from `writeLine`. Undefined: anything may have changed. */
  changed(writes?: readonly string[]): void {
    if (this.count === 0) return;
    if (writes === undefined) {
      for (const own of this.byClient.values()) for (const watch of own.values()) this.invalidate(watch);
      return;
    }
    const found = new Set<Watch>();
    for (const write of writes) {
      const tab = write.indexOf('\t');
      this.tree.stab(tab < 0 ? write : write.slice(0, tab), found);
      // Without their intervals, further writes do not find them again.
      for (const watch of found) this.invalidate(watch);
      if (found.size > 0) found.clear();
    }
  }

  private invalidate(watch: Watch): void {
    this.track(watch, []);
    if (watch.phase === 'running') watch.phase = 'stale';
    if (watch.phase !== 'idle') return;
    this.dirty.add(watch);
    if (!this.turn.running) this.turn.start(0);
  }

  private run(): void {
    let left = WATCHES_PER_TURN;
    for (const watch of this.dirty) {
      if (left-- === 0) return this.turn.start(0);
      this.dirty.delete(watch);
      if (watch.client.behind || !this.source.isCurrent()) {
        this.postpone(watch);
        continue;
      }
      watch.phase = 'running';
      this.source.ask(watch.client, watch.line, watch.digest === undefined, {
        read: (intervals) => this.read(watch, intervals),
        answer: (outcome) => this.answered(watch, outcome),
      });
    }
  }

  /** Writes before this moment are in the result. */
  private read(watch: Watch, intervals: readonly KeyInterval[]): void {
    if (watch.phase === 'ended') return;
    watch.phase = 'running';
    this.track(watch, cover(intervals, this.tree.size < MAX_INTERVALS ? MAX_INTERVALS_OF_A_WATCH : 2));
  }

  private answered(watch: Watch, outcome: QueryOutcome): void {
    const { phase, client, number } = watch;
    if (phase === 'ended') return;
    watch.phase = 'idle';
    if (outcome.kind !== 'answered' || client.behind) return this.postpone(watch);
    const { answer } = outcome;
    const digest = createHash('sha256').update(answer).digest('base64');
    const differs = digest !== watch.digest;
    watch.digest = digest;
    if (!isSuccess(answer)) this.end(watch);
    else if (phase === 'stale') this.invalidate(watch);
    if (differs) send(client, number, answer);
  }

  private postpone(watch: Watch): void {
    this.postponed.add(watch);
    if (!this.retry.running) this.retry.start(RETRY_MS);
  }

  private track(watch: Watch, intervals: readonly KeyInterval[]): void {
    for (const node of watch.reads) this.tree.delete(node);
    // Keys are slices of pages, which they must not keep in memory.
    watch.reads = intervals.map(([from, to]) => this.tree.add(detached(from), detached(to), watch));
  }

  private end(watch: Watch): void {
    watch.phase = 'ended';
    this.track(watch, []);
    this.dirty.delete(watch);
    this.postponed.delete(watch);
    this.byClient.get(watch.client)!.delete(watch.number);
    this.count--;
    this.chars -= watch.line.length;
  }
}

function send(client: Client, watch: number, answer: string): void {
  client.dispatch(EventId.watched, WatchResult, { watch, answer });
}
