import { reportProblem, type Timer } from '@coterie/contract';
import type { Action } from '../../definition/action.js';
import type { Ports } from '../ports.js';
import { leasesOf } from '../../storage/action-rows.js';
import { successor } from '../../storage/keyspace.js';
import type { PagedStore } from '../../storage/paged-store.js';
import { firstTimerOf, queueOf } from '../../storage/timer-queue.js';
import type { ActionBacklog } from '../../wire/reports.js';
import { counterNameOf } from '../call-statistics.js';

const REFRESH_MS = 1000;
/** The ring waits while this node counts, so it counts in slices of this many characters, and pauses after each. */
const SLICE_CHARS = 100_000;
const SLICE_PAUSE_MS = 10;
/** The status warns when the oldest job has waited this long, and longer than the oldest job had this long ago. */
const GROWTH_MS = 30_000;
/** A job that has a free slot, and has waited this long, has found no process on any node. */
const PROCESS_WAIT_MS = 3000;

/** Counts the jobs that are due and wait for a slot or a process, and warns when the workers fall behind. */
export class Backlog {
  /** The result of the last count. */
  current: readonly ActionBacklog[] = [];
  private readonly timer: Timer;
  private counting: Generator<void, void> | undefined;
  /** The counts of the last `GROWTH_MS`, and one before them. */
  private readonly earlier: { readonly at: number; readonly counts: readonly ActionBacklog[] }[] = [];

  constructor(
    private readonly engine: string,
    private readonly actions: readonly Action[],
    private readonly ports: Ports,
    private readonly source: { store(): PagedStore; now(): number; lacksMemory(): boolean },
  ) {
    this.timer = ports.Timers.timer(() => {
      if ((this.counting ??= this.count()).next().done) this.counting = undefined;
      else this.timer.start(SLICE_PAUSE_MS);
    });
  }

  changed(): void {
    if (this.actions.length > 0 && !this.timer.running) this.timer.start(REFRESH_MS);
  }

  stop(): void {
    for (const kind of ['backlog', 'job_memory'])
      reportProblem(this.ports.Database, this.engine, kind, undefined);
  }

  private *count(): Generator<void, void> {
    const { source } = this;
    const counts: ActionBacklog[] = [];
    let needsProcess = false;
    for (const { name, concurrency } of this.actions) {
      const now = source.now();
      const leases = leasesOf(source.store(), name);
      const waiting = leases.filter(({ mark }) => mark === 'waiting');
      const first = firstTimerOf(source.store(), name)?.due ?? now;
      const oldestMs = Math.round(now - Math.min(now, first, ...waiting.map(({ since = now }) => since)));
      const { prefix, dueBelow } = queueOf(name, now);
      let due = waiting.length;
      for (let from: string | undefined = prefix; from !== undefined;) {
        const pairs = source.store().scan(prefix, from, dueBelow);
        let chars = 0;
        from = undefined;
        for (const [key, line] of pairs) {
          due++;
          if ((chars += key.length + line.length) < SLICE_CHARS) continue;
          from = successor(key);
          break;
        }
        if (from !== undefined) yield;
      }
      counts.push({ name, due, oldestMs });
      needsProcess ||= oldestMs > PROCESS_WAIT_MS && leases.length - waiting.length < concurrency;
    }
    this.show(counts);
    this.showLackOfMemory(needsProcess && source.lacksMemory());
    // A job becomes due without a write.
    if (this.actions.some(({ name }) => firstTimerOf(source.store(), name) !== undefined)) this.changed();
  }

  private showLackOfMemory(holdsJobsBack: boolean): void {
    const { Cluster, Database } = this.ports;
    const problem = {
      what: `Jobs of the engine ${this.engine} wait, because node ${Cluster.nodeId} has too little free memory to start a further process for them.`,
      hint: 'Give that node, or its container, more memory. Until then, the jobs wait for the processes that are running.',
    };
    reportProblem(Database, this.engine, 'job_memory', holdsJobsBack ? problem : undefined);
  }

  private show(counts: readonly ActionBacklog[]): void {
    const { engine, earlier } = this;
    const { Clock, Counters, Database } = this.ports;
    this.current = counts;
    for (const { name, due, oldestMs } of counts) {
      Counters.counter(`backlog.${counterNameOf(name)}.due`).value = due;
      Counters.counter(`backlog.${counterNameOf(name)}.oldest_ms`).value = oldestMs;
    }
    const past = Clock.now() - GROWTH_MS;
    earlier.push({ at: Clock.now(), counts });
    while (earlier[1] !== undefined && earlier[1].at <= past) earlier.shift();
    const before = earlier[0]!.at <= past ? earlier[0]!.counts : [];
    const growing = counts.find(
      ({ oldestMs }, at) => oldestMs > Math.max(GROWTH_MS, before[at]?.oldestMs ?? Infinity),
    );
    const problem = growing && {
      // The status merges equal texts from several nodes, so this one contains no figures.
      what: `The jobs of the action ${growing.name} of the engine ${engine} wait longer and longer.`,
      hint: `Raise "concurrency" in "actionOptions", or find out why the jobs are slow. "coterie inspect ${engine}" shows the backlog.`,
    };
    reportProblem(Database, engine, 'backlog', problem);
  }
}
