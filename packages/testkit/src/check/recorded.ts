import { CoterieError, type NodeId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import { formatEvent } from '../trace/format.js';
import { mergeTraces } from '../trace/merge.js';
import { readTrace } from '../trace/read.js';
import type { Violation } from './checker.js';
import { DeliveryChecker } from './delivery-checker.js';
import { LivenessChecker } from './liveness-checker.js';
import { MembershipChecker } from './membership-checker.js';
import { StabilityChecker } from './stability-checker.js';

export interface RecordedOptions {
  /**
   * Set this if the traces end while the cluster is idle and its nodes are still running. Liveness is then checked too.
   * Default false.
   */
  readonly atRest?: boolean;
  /** The number of events to show with each violation, ending at the point where it was found. Default 20. */
  readonly window?: number;
}

/** A violation in a recorded trace. */
export interface RecordedViolation extends Violation {
  /** The lines of the merged trace, ending where the violation was found. Times are relative to the first event. */
  readonly window: readonly string[];
}

export interface RecordedOutcome {
  readonly violations: readonly RecordedViolation[];
  readonly events: number;
  /** The ids of the nodes that have a trace, in ascending order. */
  readonly nodes: readonly NodeId[];
  /** The time of the first event, in milliseconds since the Unix epoch. */
  readonly began: number;
  /** The time from the first event to the last event, in milliseconds. */
  readonly duration: number;
}

/** Rings give no more information after this many violations. */
const MAX_ENTRIES = 100;

/**
 * Checks the trace files that `coteried --trace` wrote on the nodes of one cluster. It verifies that the nodes agree on
 * their rings, and that packets are delivered as extended virtual synchrony requires. If a ring member has no trace,
 * the check relies on what the other traces say about it.
 * @throws CoterieError COTERIE_E_TRACE_FILE, COTERIE_E_TRACE_FORMAT
 */
export function checkRecorded(files: readonly string[], options: RecordedOptions = {}): RecordedOutcome {
  const { atRest = false, window = 20 } = options;
  const nodes = new Set(files.flatMap(nodesOf));
  const traced = (node: NodeId) => nodes.has(node);
  const liveness = atRest ? [new LivenessChecker(traced)] : [];
  const checkers = [
    new MembershipChecker(),
    new DeliveryChecker(traced),
    new StabilityChecker(traced),
    ...liveness,
  ];
  const violations: RecordedViolation[] = [];
  const recent: TraceEvent[] = [];
  let events = 0;
  let began: number | undefined;
  let last = 0;
  const report = (property: string, message: string, event?: TraceEvent): void => {
    if (violations.length >= MAX_ENTRIES) return;
    const shown = event === undefined || recent.includes(event) ? recent : [event];
    violations.push({ property, message, at: event?.at ?? last, window: shown.map(formatEvent) });
  };
  const tell = (event: TraceEvent): void => {
    recent.push(event);
    if (recent.length > window) recent.shift();
    for (const checker of checkers) checker.observe(event, report);
  };
  for (const event of mergeTraces(files.map((file) => readTrace(file, atRest)))) {
    began ??= event.at;
    const at = event.at - began;
    last = Math.max(last, at);
    events++;
    tell({ ...event, at });
  }
  if (atRest) tell({ at: last, node: 0, life: 0, kind: 'quiet', patience: 0 });
  for (const checker of checkers) checker.finish(report);
  const ids = [...nodes].sort((a, b) => a - b);
  return { violations, events, nodes: ids, began: began ?? 0, duration: last };
}

/** Whose events are in the file: the first one tells. */
function nodesOf(file: string): NodeId[] {
  for (const { node } of readTrace(file)) return [node];
  throw new CoterieError('COTERIE_E_TRACE_FORMAT', `${file}: there is no event in it`);
}
