import type { Clock, NodeId } from '@coterie/contract';
import type { NodeSet } from './node-set.js';

/** So many messages in a row come over other members before a connection counts as broken: single packets get lost anywhere. */
const MIN_DETOURS = 3;

/** Messages of a member that other members had to retransmit, because they did not reach this node. */
interface Detour {
  /** When the first one came, milliseconds of the clock. */
  readonly since: number;
  messages: number;
}

/**
 * Notices members whose messages reach this node only through others. The ring works all the same, so nothing else would tell that
 * a connection is broken.
 */
export class OneWayLinkDetector {
  /** Since the last message that came straight from the member. Mostly empty. */
  private readonly detours = new Map<NodeId, Detour>();

  /**
   * This node has received a message that it lacked.
   * @param from the member that made it
   * @param sender the node that has sent it, perhaps again
   */
  came(from: NodeId, sender: NodeId, clock: Clock): void {
    if (sender === from) {
      if (this.detours.size > 0) this.detours.delete(from);
      return;
    }
    const detour = this.detours.get(from);
    if (detour === undefined) this.detours.set(from, { since: clock.now(), messages: 1 });
    else detour.messages++;
  }

  /** There is a new ring: what is known of its members stays true. */
  ringFormed(members: NodeSet): void {
    for (const id of this.detours.keys()) if (!members.includes(id)) this.detours.delete(id);
  }

  /** The members that this node has not heard for a token timeout, although they have sent messages. */
  unheard(now: number, token: number): NodeId[] {
    return [...this.detours]
      .filter(([, { since, messages }]) => messages >= MIN_DETOURS && now - since >= token)
      .map(([id]) => id);
  }
}
