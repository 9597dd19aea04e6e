import type { NodeId } from '@coterie/sdk';
import type { TraceEvent } from '../trace/event.js';
import type { Checker, Report } from './checker.js';

/** The message of a daemon that ends because it cannot store its ring sequence. That is correct behaviour. */
const STORAGE = 'COTERIE_E_STATE_WRITE';

/**
 * Checks that no daemon ends because of an error (property `alive`), and that no daemon sends more messages during one
 * visit of the token than `totem.max_messages` allows (property F1).
 */
export class DaemonChecker implements Checker {
  /** Number of messages that each node sent at its last token visit; a visit takes no virtual time. */
  private readonly visits = new Map<NodeId, { at: number; messages: number }>();

  /** @param maxMessages the value of `totem.max_messages` */
  constructor(private readonly maxMessages: number) {}

  observe(event: TraceEvent, report: Report): void {
    if (event.kind === 'originate') this.originate(event, report);
    else if (event.kind === 'fail' && event.how.startsWith('failure:') && !event.how.includes(STORAGE))
      report('alive', `${event.node}.${event.life} ended: ${event.how}`, event);
  }

  private originate(event: TraceEvent, report: Report): void {
    const { node, life, at } = event;
    let visit = this.visits.get(node);
    if (visit?.at !== at) this.visits.set(node, (visit = { at, messages: 0 }));
    if (++visit.messages === this.maxMessages + 1)
      report('F1', `${node}.${life} sent more than ${this.maxMessages} messages at once`, event);
  }

  finish(): void {}
}
