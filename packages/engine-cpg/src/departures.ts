import type { Outbox } from '@coterie/sdk';
import { identity } from './local-processes.js';
import { Membership, Reason, RingMessage } from './ring-messages.js';

/**
 * Tells the ring about local processes that have ended without leaving their group. Each process stays in this list
 * until the ring has delivered its announcement.
 *
 * An announcement waits until synchronisation has ended, for two reasons:
 * - Messages that are sent during synchronisation overtake messages that were queued earlier, so the announcement could
 *   overtake the join of the same process.
 * - corosync nodes add the processes from join lists at the end of synchronisation. They would therefore keep a process
 *   whose leave arrived after its node's join list.
 */
export class Departures {
  private readonly waiting = new Set<string>();

  constructor(private readonly outbox: Outbox) {}

  /** Returns whether the announcement that this process has ended has yet to be delivered. */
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
