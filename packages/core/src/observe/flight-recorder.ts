import { formatRing, type Clock, type GatherReason, type NodeId } from '@coterie/sdk';
import type { Configuration, RingState } from '@coterie/totem';
import type { MembershipFollower } from '../executive-ports.js';

const KEPT = 100;

/** A step of the membership: a change of the ring's state with its cause, or a configuration. */
export interface Transition {
  /** Milliseconds since the Unix epoch. */
  readonly at: number;
  readonly what: RingState | 'transitional configuration' | 'regular configuration' | 'synchronised';
  readonly cause?: string;
  readonly code?: GatherReason;
  readonly ring?: string;
  readonly members?: readonly NodeId[];
}

/** Keeps the last transitions of the membership, for people who look for the cause of an outage. */
export class FlightRecorder implements MembershipFollower {
  private readonly transitions: Transition[] = [];
  private listener: (transition: Transition) => void = () => undefined;

  constructor(private readonly clock: Clock) {}

  state(what: RingState, cause: string, code?: GatherReason): void {
    this.record({ at: this.clock.wall(), what, cause, ...(code && { code }) });
  }

  configuration({ kind, ring, members }: Configuration): void {
    this.record({ at: this.clock.wall(), what: `${kind} configuration`, ring: formatRing(ring), members });
  }

  synchronised(): void {
    this.record({ at: this.clock.wall(), what: 'synchronised' });
  }

  /** Calls `listener` for each transition from now on. */
  onTransition(listener: (transition: Transition) => void): void {
    this.listener = listener;
  }

  /** Oldest first. */
  dump(): readonly Transition[] {
    return this.transitions.slice();
  }

  private record(transition: Transition): void {
    this.transitions.push(transition);
    if (this.transitions.length > KEPT) this.transitions.shift();
    this.listener(transition);
  }
}
