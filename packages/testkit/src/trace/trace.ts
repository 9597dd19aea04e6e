import { crc32 } from 'node:zlib';
import type { NodeId } from '@coterie/sdk';
import type { Checker, Violation } from '../check/checker.js';
import type { Happening, Origin, TraceEvent } from './event.js';
import { formatEvent } from './format.js';

/** Records all events of a run, in order, and passes each event to the attached checkers as it happens. */
export class Trace {
  readonly events: TraceEvent[] = [];
  readonly violations: Violation[] = [];
  private readonly checkers: Checker[] = [];

  /** @param now returns the current virtual time in milliseconds */
  constructor(private readonly now: () => number) {}

  /** Attaches a checker, which sees all later events. */
  attach(checker: Checker): void {
    this.checkers.push(checker);
  }

  /**
   * Records an event. This adds the time and the node to `happening` itself instead of copying it, because copying
   * would take about 5% of a run's time.
   */
  record(node: NodeId, life: number, happening: Happening): void {
    const event = happening as Happening & { -readonly [key in keyof Origin]: Origin[key] };
    event.at = this.now();
    event.node = node;
    event.life = life;
    this.events.push(event);
    for (const checker of this.checkers) checker.observe(event, this.report);
  }

  /** Ends the run, lets the checkers make their final checks, and returns all violations. */
  finish(): readonly Violation[] {
    for (const checker of this.checkers) checker.finish(this.report);
    return this.violations;
  }

  /** Returns a hash of all events, which you can use to check that two runs are identical. */
  hash(): number {
    return this.events.reduce((hash, event) => crc32(formatEvent(event), hash), 0);
  }

  /** Formats the trace with one line per event. */
  text(): string {
    return this.events.map(formatEvent).join('\n');
  }

  /** Reports a violation directly, for code that finds one without being a checker. */
  violate(property: string, message: string): void {
    this.report(property, message);
  }

  private readonly report = (property: string, message: string, event?: TraceEvent): void => {
    this.violations.push({ property, message, at: event?.at ?? this.now() });
  };
}
