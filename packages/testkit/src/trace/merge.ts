import type { NodeId } from '@coterie/sdk';
import type { TraceEvent } from './event.js';

/** A trace that is being read. */
interface Source {
  readonly events: Iterator<TraceEvent>;
  /** Undefined if the trace is at its end. */
  next: TraceEvent | undefined;
}

/** Progress of a node: the sequence of its ring, and the highest message number seen there. */
interface Progress {
  readonly ring: number;
  readonly seq: number;
}

/**
 * Merges the traces of several nodes in order of time. The nodes' clocks differ, and may be changed while a node is
 * down, so the merge also ensures that no message is delivered before it is sent. The incarnations of each node are
 * numbered from 1.
 */
export function* mergeTraces(traces: readonly Iterable<TraceEvent>[]): Generator<TraceEvent> {
  const sources = traces.map((trace): Source => {
    const events = trace[Symbol.iterator]();
    return { events, next: follower(events) };
  });
  const lives = new Map<NodeId, number>();
  const progress = new Map<NodeId, Progress>();
  for (const { next } of sources) if (next !== undefined) progress.set(next.node, { ring: -1, seq: -1 });
  for (;;) {
    // If a node was killed before it had written everything, all traces may wait for each other; then time decides.
    const source = earliest(sources, (event) => caused(event, progress)) ?? earliest(sources, () => true);
    if (source?.next === undefined) return;
    const event = source.next;
    if (event.kind === 'start') lives.set(event.node, (lives.get(event.node) ?? 0) + 1);
    advance(progress, event);
    yield { ...event, life: lives.get(event.node) ?? 1 };
    source.next = follower(source.events);
    if (source.next === undefined) progress.delete(event.node);
  }
}

function follower(events: Iterator<TraceEvent>): TraceEvent | undefined {
  const { done, value } = events.next();
  return done ? undefined : value;
}

function earliest(sources: readonly Source[], eligible: (event: TraceEvent) => boolean): Source | undefined {
  let first: Source | undefined;
  for (const source of sources) {
    if (source.next === undefined || !eligible(source.next)) continue;
    if (first?.next === undefined || source.next.at < first.next.at) first = source;
  }
  return first;
}

/** Has the sender of a delivered message reached the point where it sent it? */
function caused(event: TraceEvent, progress: ReadonlyMap<NodeId, Progress>): boolean {
  if (event.kind !== 'deliver' || event.from === event.node) return true;
  const sender = progress.get(event.from);
  if (sender === undefined || sender.ring > event.ring.sequence) return true;
  return sender.ring === event.ring.sequence && sender.seq >= event.seq;
}

function advance(progress: Map<NodeId, Progress>, event: TraceEvent): void {
  if (event.kind === 'regular') progress.set(event.node, { ring: event.ring.sequence, seq: -1 });
  if (event.kind !== 'originate' && event.kind !== 'deliver') return;
  const { ring, seq } = progress.get(event.node) ?? { ring: -1, seq: -1 };
  if (event.seq > seq) progress.set(event.node, { ring, seq: event.seq });
}
