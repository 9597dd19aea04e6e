import type { ReloadReport } from '../ports/config.js';
import type { Timer, Timers } from '../ports/runtime.js';
import type { NodeId } from '../ring.js';

const MAX_REPORT_LINES = 200;
const MAX_LINE_CHARS = 400;

/**
 * Tracks a configuration change across all nodes, such as a two-phase commit, on the node that coordinates it. The
 * class numbers the rounds, collects one vote from each node in each phase, and enforces a timeout. The engine that
 * uses it sends the messages and evaluates the votes.
 */
export class ChangeRound<Change, Phase extends string, Vote extends Pick<ReloadReport, 'errors'>> {
  private current: { readonly change: Change; phase?: Phase } | undefined;
  private count = 0;
  private awaited = new Set<NodeId>();
  private readonly received = new Map<NodeId, Vote>();
  private readonly timer: Timer;

  /**
   * @param timedOut called when a phase times out before all votes have arrived. The round stays open until you call
   * {@link end}.
   */
  constructor(timers: Timers, timedOut: () => void) {
    this.timer = timers.timer(timedOut);
  }

  /** The change that the open round is about, or undefined if no round is open. */
  get change(): Change | undefined {
    return this.current?.change;
  }

  get phase(): Phase | undefined {
    return this.current?.phase;
  }

  /**
   * The number of the latest round, an unsigned 32-bit integer that starts at 1. Include it in the round's messages.
   */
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

  /** The errors that this round's votes report. Each error is prefixed with the id of its node. */
  get errors(): string[] {
    return [...this.votes].flatMap(([node, { errors }]) => errors.map((error) => `node ${node}: ${error}`));
  }

  /** Opens the next round. If a round is still open, it is ended first. */
  begin(change: Change): void {
    this.end();
    this.count = (this.count % 0xffff_ffff) + 1;
    this.current = { change };
  }

  /**
   * Begins a phase of the open round. `expect` specifies the nodes that must vote and the timeout. If it is omitted,
   * the phase accepts no votes and never times out.
   */
  enter(phase: Phase, expect?: { readonly nodes: readonly NodeId[]; readonly timeoutMs: number }): void {
    if (this.current === undefined) return;
    this.current.phase = phase;
    this.awaited = new Set(expect?.nodes);
    if (expect === undefined) this.timer.stop();
    else this.timer.start(expect.timeoutMs);
  }

  /**
   * Records a vote. Returns `complete` if it was the last missing vote, and `counted` if others are still missing.
   * Returns `ignored` if the vote belongs to another round or phase, is a duplicate, or comes from a node that was not
   * asked.
   */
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

/** Truncates a node's reload report so that it fits into the message that carries the node's vote. */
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
