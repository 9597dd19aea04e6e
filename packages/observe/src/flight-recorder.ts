import { formatRing, type Clock, type NodeEvent, type NodeId } from '@coterie/contract';
import type { RingState } from '@coterie/totem';

const KEPT = 100;

/** A step of the membership: a change of the ring's state with its cause, or a configuration. */
export interface Transition {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly what: RingState | 'transitional configuration' | 'regular configuration' | 'synchronised';
  readonly cause?: string;
  readonly ring?: string;
  readonly members?: readonly NodeId[];
}

/** Keeps the last transitions of the membership, for people who look for the cause of an outage. */
export class FlightRecorder {
  private readonly transitions: Transition[] = [];

  constructor(private readonly clock: Clock) {}

  follow(event: NodeEvent): void {
    if (event.kind === 'state') this.record({ what: event.state, cause: event.why });
    else if (event.kind === 'synchronised') this.record({ what: event.kind });
    else if (event.kind === 'transitional' || event.kind === 'regular')
      this.record({
        what: `${event.kind} configuration`,
        ring: formatRing(event.ring),
        members: event.members,
      });
  }

  /** Oldest first. */
  dump(): readonly Transition[] {
    return this.transitions.slice();
  }

  private record(transition: Omit<Transition, 'at'>): void {
    this.transitions.push({ at: this.clock.wall(), ...transition });
    if (this.transitions.length > KEPT) this.transitions.shift();
  }
}
