import type { NodeId } from '@coterie/sdk';
import type { Address } from './client-messages.js';
import type { Connection } from './connection.js';

/** A change in a group's membership, together with the connections that must be notified of it. */
export interface Change {
  /** The members after the change. */
  readonly members: readonly Address[];
  readonly joined: readonly Address[];
  readonly left: readonly Address[];
  readonly listeners: readonly Connection[];
  /** The connections that remain in the group, and so receive the events that follow the change. */
  readonly remaining: readonly Connection[];
}

/** The state of a group, as its programs have seen it so far. */
export type Known = Pick<Change, 'members' | 'remaining'>;

interface Message {
  /**
   * Whether the message is stable, or undefined while that is not yet known. It is always true for a message that does
   * not use safe delivery.
   */
  settled: boolean | undefined;
  readonly send: (stable: boolean) => void;
}

type Step = Message | Change;

interface Queue {
  known: Known;
  readonly steps: Step[];
}

/**
 * Holds back a group's events while a message with safe delivery is not yet known to be stable. The engine has already
 * processed these events. Only their delivery to the programs is delayed.
 *
 * If the ring changes before the message is known to be stable, the programs first receive the configuration event that
 * reports the departed nodes. They then receive the message and the group's later events. A program can therefore tell
 * from the position of a message which nodes have received it.
 */
export class HeldEvents {
  private readonly queues = new Map<string, Queue>();

  /** @param sendChange notifies the listeners of a change */
  constructor(private readonly sendChange: (group: string, change: Change) => void) {}

  /** The names of the groups whose events are being held. */
  get groups(): Iterable<string> {
    return this.queues.keys();
  }

  has(group: string): boolean {
    return this.queues.has(group);
  }

  /**
   * Holds a message until the returned function is called with `true`, or until the ring changes.
   * @param known returns the group's state as the programs see it; called only if no events are being held yet
   */
  hold(group: string, known: () => Known, send: Message['send']): (stable: boolean) => void {
    let queue = this.queues.get(group);
    if (queue === undefined) this.queues.set(group, (queue = { known: known(), steps: [] }));
    const { steps } = queue;
    const message: Message = { settled: undefined, send };
    steps.push(message);
    return (stable) => {
      message.settled = stable;
      this.releaseSettled(group);
    };
  }

  /** Queues a message behind the events that are already being held for its group. */
  follow(group: string, send: () => void): void {
    this.queues.get(group)?.steps.push({ settled: true, send });
  }

  change(group: string, change: Change): void {
    const queue = this.queues.get(group);
    if (queue === undefined) this.sendChange(group, change);
    else queue.steps.push(change);
  }

  /**
   * Called when the ring has changed, after which no more messages of the previous ring can become stable. Reports the
   * group members whose nodes have left, and then releases all held events.
   * @param reason the reason that is reported for these members
   */
  ringChanged(group: string, departed: ReadonlySet<NodeId>, reason: number): void {
    const queue = this.queues.get(group);
    if (queue === undefined) return;
    this.queues.delete(group);
    const { members, remaining } = queue.known;
    const here = ({ nodeId }: Address) => !departed.has(nodeId);
    const left = members.filter((member) => !here(member)).map((member) => ({ ...member, reason }));
    if (left.length > 0)
      this.sendChange(group, {
        members: members.filter(here),
        joined: [],
        left,
        listeners: remaining,
        remaining,
      });
    for (const step of queue.steps) {
      if ('send' in step) step.send(step.settled === true);
      else {
        const change = {
          ...step,
          members: step.members.filter(here),
          joined: step.joined.filter(here),
          left: step.left.filter(here),
        };
        if (change.joined.length + change.left.length > 0) this.sendChange(group, change);
      }
    }
  }

  private releaseSettled(group: string): void {
    const queue = this.queues.get(group);
    if (queue === undefined) return;
    const { steps } = queue;
    for (let first = steps[0]; first !== undefined; first = steps[0]) {
      if ('send' in first) {
        if (first.settled !== true) return;
        first.send(true);
      } else {
        this.sendChange(group, first);
        queue.known = first;
      }
      steps.shift();
    }
    this.queues.delete(group);
  }
}
