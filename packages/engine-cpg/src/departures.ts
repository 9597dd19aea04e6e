import type { Outbox } from '@coterie/sdk';
import { identity } from './local-processes.js';
import { Membership, Reason, RingMessage } from './ring-messages.js';

/**
 * Announces processes of this node that have ended without leaving. Each one stays in this list until its
 * announcement has come back from the ring. An announcement waits for the end of synchronisation, because messages of
 * that time overtake those queued before it, which may include a join. And if a leave follows the sender's join list,
 * corosync nodes keep the process, because they add the processes of join lists last.
 */
export class Departures {
  private readonly waiting = new Set<string>();

  constructor(private readonly outbox: Outbox) {}

  /** Whether the end of this process still has to be announced. */
  has(group: string, pid: number): boolean {
    return this.waiting.has(identity(group, pid));
  }

  add(group: string, pid: number): void {
    this.waiting.add(identity(group, pid));
    this.outbox.send(RingMessage.LEAVE, Membership, { group, pid, reason: Reason.PROCESS_DOWN });
  }

  delivered(group: string, pid: number): void {
    this.waiting.delete(identity(group, pid));
  }
}
