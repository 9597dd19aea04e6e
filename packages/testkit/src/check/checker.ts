import type { TraceEvent } from '../trace/event.js';

/** A property that does not hold. */
export interface Violation {
  /** The property's name, which properties.ts explains. */
  readonly property: string;
  readonly message: string;
  /** Virtual milliseconds. */
  readonly at: number;
}

export type Report = (property: string, message: string, event?: TraceEvent) => void;

/** Watches a run for violations of some properties. */
export interface Checker {
  observe(event: TraceEvent, report: Report): void;
  /** Called when the run is over. */
  finish(report: Report): void;
}

/** The events of one kind, or of several. */
export type Kind<K extends TraceEvent['kind']> = Extract<TraceEvent, { kind: K }>;
