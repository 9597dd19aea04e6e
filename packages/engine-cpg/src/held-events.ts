import type { NodeId } from '@coterie/sdk';
import type { Address } from './client-messages.js';
import type { Connection } from './connection.js';

/** A change of a group, and the connections that are notified of it. */
export interface Change {
  /** The members after the change. */
  readonly members: readonly Address[];
  readonly joined: readonly Address[];
  readonly left: readonly Address[];
  readonly listeners: readonly Connection[];
  /** The connections that get the events after the change. */
  readonly remaining: readonly Connection[];
}

/** The state of a group, as its programs have seen it so far. */
export type Known = Pick<Change, 'members' | 'remaining'>;

interface Message {
  /**
   * Whether the message is stable, or undefined until that is known. It is true for a message without safe delivery.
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
 * Holds back the events of groups that wait for a message with safe delivery. The engine has already handled them, and
 * only its programs get them later. If the ring changes before the message is known to be stable, it is delivered after
 * the configuration in which nodes have left, and so are the later events of its group. So a message's position tells a
 * program who has it.
 */
export class HeldEvents {
  private readonly queues = new Map<string, Queue>();

  /** @param sendChange notifies the listeners of a change */
  constructor(private readonly sendChange: (group: string, change: Change) => void) {}

  /** The groups with events that wait. */
  get groups(): Iterable<string> {
    return this.queues.keys();
  }

  has(group: string): boolean {
    return this.queues.has(group);
  }

  /**
   * Holds a message until the returned function is called.
   * @param known returns the programs' view, if nothing is held yet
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

  /** Queues a message of a group that has held events. */
  follow(group: string, send: () => void): void {
    this.queues.get(group)?.steps.push({ settled: true, send });
  }

  change(group: string, change: Change): void {
    const queue = this.queues.get(group);
    if (queue === undefined) this.sendChange(group, change);
    else queue.steps.push(change);
  }

  /**
   * Called when the ring has changed, so that no more messages of the former one can become stable. Reports the members
   * on nodes that have left, and then releases all held events.
   * @param reason why these members have left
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
