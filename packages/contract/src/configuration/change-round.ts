import type { ReloadReport } from '../ports/config.js';
import type { Timer, Timers } from '../ports/runtime.js';
import type { NodeId } from '../ring.js';

const MAX_REPORT_LINES = 200;
const MAX_LINE_CHARS = 400;

/**
 * The coordinator's side of a change of the configuration on all nodes, such as a two-phase commit. It numbers the
 * rounds, collects one vote from each node in each phase, and limits the wait. The engine sends the messages, and
 * decides on the votes.
 */
export class ChangeRound<Change, Phase extends string, Vote extends Pick<ReloadReport, 'errors'>> {
  private current: { readonly change: Change; phase?: Phase } | undefined;
  private count = 0;
  private awaited = new Set<NodeId>();
  private readonly received = new Map<NodeId, Vote>();
  private readonly timer: Timer;

  /** @param timedOut called when a phase times out with votes missing. The round stays open until {@link end}. */
  constructor(timers: Timers, timedOut: () => void) {
    this.timer = timers.timer(timedOut);
  }

  /** The change of the open round. Undefined if no round is open. */
  get change(): Change | undefined {
    return this.current?.change;
  }

  get phase(): Phase | undefined {
    return this.current?.phase;
  }

  /** The number of the latest round, to put into its messages: a u32, from 1. */
  get number(): number {
    return this.count;
  }

  /** The nodes that have not voted in this phase. */
  get missing(): NodeId[] {
    return [...this.awaited];
  }

  /** A copy of each node's latest vote in this round, in order of node id. */
  get votes(): Map<NodeId, Vote> {
    return new Map([...this.received].sort(([a], [b]) => a - b));
  }

  /** The errors in this round's votes, each with its node. */
  get errors(): string[] {
    return [...this.votes].flatMap(([node, { errors }]) => errors.map((error) => `node ${node}: ${error}`));
  }

  /** Opens the next round, replacing any open one. */
  begin(change: Change): void {
    this.end();
    this.count = (this.count % 0xffff_ffff) + 1;
    this.current = { change };
  }

  /** Begins a phase of the open round. Without `expect`, it takes no votes and has no timeout. */
  enter(phase: Phase, expect?: { readonly nodes: readonly NodeId[]; readonly timeoutMs: number }): void {
    if (this.current === undefined) return;
    this.current.phase = phase;
    this.awaited = new Set(expect?.nodes);
    if (expect === undefined) this.timer.stop();
    else this.timer.start(expect.timeoutMs);
  }

  /** Counts a vote, unless it is for another round or phase, repeated, or from a node that was not asked. */
  record(number: number, phase: Phase, from: NodeId, vote: Vote): 'ignored' | 'counted' | 'complete' {
    if (number !== this.count || phase !== this.phase || !this.awaited.delete(from)) return 'ignored';
    this.received.set(from, vote);
    if (this.awaited.size > 0) return 'counted';
    this.timer.stop();
    return 'complete';
  }

  end(): void {
    this.current = undefined;
    this.awaited.clear();
    this.received.clear();
    this.timer.stop();
  }
}

/** Truncates a node's report so that it fits into its vote. */
export function truncatedReport<Report extends Pick<ReloadReport, 'changed' | 'warnings' | 'errors'>>(
  report: Report,
): Report {
  const cut = (lines: readonly string[]): string[] =>
    lines.slice(0, MAX_REPORT_LINES).map((line) => line.slice(0, MAX_LINE_CHARS));
  return {
    ...report,
    changed: cut(report.changed),
    warnings: cut(report.warnings),
    errors: cut(report.errors),
  };
}
