import type { EngineOffer } from '../offer.js';
import type { StopPhase } from './inventory.js';

const GROUP = 'coterie-stop';
const POLL_MS = 5;

/**
 * Tells the members that lack an engine when a non-voter that runs it ends, so that they do not wait for its state. The
 * notice is the last inventory of that node. A goodbye would not do: a node that withdraws sends one too, and keeps its
 * state.
 */
export class StopNotice {
  /** The last notice of this node that all members have got. */
  private confirmed: Uint8Array = new Uint8Array();
  private inFlight = false;

  constructor(private readonly ports: EngineOffer) {
    const { inventory, observations, stable, state, totem } = ports;
    totem.join(GROUP, (from, view, offset, length) => {
      const notice = new Uint8Array(view.buffer, view.byteOffset + offset, length).slice();
      inventory.noticed(from, notice);
      if (from !== state.nodeId) return;
      stable.wait((isStable) => {
        this.inFlight = false;
        if (isStable) this.confirmed = notice;
      });
    });
    observations.follow((event) => event.kind === 'join' && event.crashed && inventory.seen.died(event.from));
  }

  /**
   * Resolves when the members have the notice, or after the time in which a new ring forms. Returns undefined if none
   * needs it.
   */
  send(phase: StopPhase): Promise<void> | undefined {
    const { inventory, state, timers, totem } = this.ports;
    // A process that moves to another id keeps its state.
    if (this.ports.carryOver?.wanted() || !inventory.stop(phase)) return undefined;
    const { token, consensus } = totem.failureTimeouts;
    return new Promise((resolve) => {
      const end = (): void => {
        poll.stop();
        deadline.stop();
        resolve();
      };
      const deadline = timers.timer(end);
      const poll = timers.timer(() => {
        // Clients are still connected, so a durable write may have outdated the notice.
        const notice = inventory.encode(state.view.ring);
        if (Buffer.compare(notice, this.confirmed) === 0) return end();
        if (!this.inFlight && !state.synchronising) this.inFlight = totem.multicast(GROUP, notice);
        poll.start(POLL_MS);
      });
      deadline.start(token + consensus);
      poll.start(0);
    });
  }
}
