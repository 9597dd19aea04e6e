import { isHostName, type NodeSettings } from '@coterie/config';
import type { NodeId, Timer, Timers } from '@coterie/contract';

/** Milliseconds between two looks. */
const INTERVAL = 1000;

/**
 * Has the names of nodes resolved again while one of them is not a member: a container that was started again has another address
 * than before. Nodes that are listed by their addresses need no such look.
 */
export class SilentMembers {
  private readonly timer: Timer;

  /** @param resolve has the transport look up the names of the nodes that are not members */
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
    if (this.named.length > 0) this.timer.start(INTERVAL);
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
