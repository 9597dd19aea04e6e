import type { NodeId } from '@coterie/contract';

/**
 * This node's part in the synchronisation of one service. If the node does not have the service, there is nothing to
 * do.
 */
export interface Participant {
  process(): 'done' | 'again';
  activate(): void;
}

/**
 * Synchronises the services one after the other. For each, every member calls `process`, sends a barrier when that is
 * done, and calls `activate` when the barriers of all members have come. All members get the messages in the same
 * order, so the barriers of one service all come before those of the next.
 */
export class ServiceList {
  /** The index of the current service. */
  index = 0;
  private announced = false;
  private readonly arrived = new Set<NodeId>();

  /** @param announce sends a barrier */
  constructor(
    private readonly members: readonly NodeId[],
    private readonly participants: readonly Participant[],
    private readonly announce: () => void,
  ) {}

  get complete(): boolean {
    return this.index === this.participants.length;
  }

  /** The index of the current service, and the members whose barriers for it are missing. */
  get awaited(): { readonly index: number; readonly nodes: readonly NodeId[] } {
    return { index: this.index, nodes: this.members.filter((member) => !this.arrived.has(member)) };
  }

  /** Whether this node has sent its last barrier. */
  get announcedAll(): boolean {
    return this.announced && this.index === this.participants.length - 1;
  }

  /** Continues with the current service. It is called whenever the ring has forwarded the token. */
  step(): void {
    const participant = this.participants[this.index];
    if (participant === undefined || this.announced) return;
    if (participant.process() === 'again') return;
    this.announced = true;
    this.announce();
  }

  barrier(from: NodeId): void {
    const participant = this.participants[this.index];
    if (participant === undefined || !this.members.includes(from)) return;
    this.arrived.add(from);
    if (this.arrived.size < this.members.length) return;
    this.arrived.clear();
    this.announced = false;
    this.index++;
    participant.activate();
  }
}
