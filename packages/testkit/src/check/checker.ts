import type { TraceEvent } from '../trace/event.js';

/** A report that a run has violated one of the checked properties. */
export interface Violation {
  /** The name of the violated property. `properties` contains a description for each name. */
  readonly property: string;
  readonly message: string;
  /** The virtual time of the violation, in milliseconds. */
  readonly at: number;
}

export type Report = (property: string, message: string, event?: TraceEvent) => void;

/** Observes the events of a run, and reports violations of the properties that it checks. */
export interface Checker {
  observe(event: TraceEvent, report: Report): void;
  /** Called when the run is over. */
  finish(report: Report): void;
}

/** The events of one kind, or of several. */
export type Kind<K extends TraceEvent['kind']> = Extract<TraceEvent, { kind: K }>;
