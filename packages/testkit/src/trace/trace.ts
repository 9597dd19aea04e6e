import type { NodeId } from '@coterie/sdk';
import type { Checker, Violation } from '../check/checker.js';
import type { Happening, Origin, TraceEvent } from './event.js';
import { formatEvent } from './format.js';
import { hashText } from './hash.js';

/** All events of a run, in order. Checkers see each event as it happens. */
export class Trace {
  readonly events: TraceEvent[] = [];
  readonly violations: Violation[] = [];
  private readonly checkers: Checker[] = [];

  /** @param now virtual milliseconds */
  constructor(private readonly now: () => number) {}

  /** Attaches a checker, which sees all later events. */
  attach(checker: Checker): void {
    this.checkers.push(checker);
  }

  /**
   * Records an event. It mutates `happening` into the event, because copying would take a twentieth of a run's time.
   */
  record(node: NodeId, life: number, happening: Happening): void {
    const event = happening as Happening & { -readonly [key in keyof Origin]: Origin[key] };
    event.at = this.now();
    event.node = node;
    event.life = life;
    this.events.push(event);
    for (const checker of this.checkers) checker.observe(event, this.report);
  }

  /** Ends the run, and lets the checkers judge it as a whole. */
  finish(): readonly Violation[] {
    for (const checker of this.checkers) checker.finish(this.report);
    return this.violations;
  }

  /** A hash of all events, to compare runs. */
  hash(): number {
    let hash = 0;
    for (const event of this.events) hash = hashText(formatEvent(event), hash);
    return hash >>> 0;
  }

  /** Formats the trace with one line per event. */
  text(): string {
    return this.events.map(formatEvent).join('\n');
  }

  /** Reports a violation that no checker has found. */
  violate(property: string, message: string): void {
    this.report(property, message);
  }

  private readonly report = (property: string, message: string, event?: TraceEvent): void => {
    this.violations.push({ property, message, at: event?.at ?? this.now() });
  };
}
