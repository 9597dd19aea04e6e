import { isHostName, type NodeSettings } from '@coterie/config';
import type { NodeId, Timer, Timers } from '@coterie/contract';

const POLL_INTERVAL_MS = 1000;

/**
 * Re-resolves the names of nodes while one of them is not a member, because a restarted container may have a new
 * address. Nodes that are listed by address need no lookup.
 */
export class SilentMembers {
  private readonly timer: Timer;

  /** @param resolve makes the transport look up the names of the nodes that are not members */
  constructor(
    timers: Timers,
    private readonly nodes: () => readonly NodeSettings[],
    private readonly members: () => readonly NodeId[],
    resolve: () => void,
  ) {
    this.timer = timers.timer(() => {
      if (this.named.some(({ nodeId }) => !this.members().includes(nodeId))) resolve();
      this.start();
    });
  }

  start(): void {
    if (this.named.length > 0) this.timer.start(POLL_INTERVAL_MS);
  }

  stop(): void {
    this.timer.stop();
  }

  private get named(): readonly NodeSettings[] {
    return this.nodes().filter(({ address, links = [] }) =>
      [address, ...links.map((link) => link.address)].some(isHostName),
    );
  }
}
