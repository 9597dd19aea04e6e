import type { Cluster, ConfiguredNode, Logger, Nodelist, Timer, Timers } from '@coterie/sdk';
import { FIRST_WARNING_MS, WARNING_INTERVAL_MS } from './wait-warning.js';

/** Says for whom a member waits. Its program only sees calls that do not return. */
export class QuorumWatch {
  private readonly timer: Timer;
  private warned = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly nodelist: Nodelist,
    timers: Timers,
    private readonly log: Logger,
  ) {
    this.timer = timers.timer(() => this.warn());
  }

  start(): void {
    this.timer.start(FIRST_WARNING_MS);
    this.cluster.onQuorum((quorate) => {
      if (!quorate) {
        if (!this.timer.running) this.timer.start(FIRST_WARNING_MS);
        return;
      }
      this.timer.stop();
      // At the level of the warning that it ends.
      if (this.warned) this.log.warn(`has quorum now, with members ${this.cluster.view.members.join(', ')}`);
      this.warned = false;
    });
  }

  private warn(): void {
    const { quorate, view, nodeId } = this.cluster;
    if (quorate) return;
    const missing = this.nodelist.nodes.filter(
      (node) => node.votes > 0 && !view.members.includes(node.nodeId),
    );
    const whom = missing.length === 0 ? '' : `; missing: ${missing.map(describe).join(', ')}`;
    this.log.warn(`COTERIE_W_MEMBER_WAITING: member ${nodeId} waits for quorum${whom}`);
    this.warned = true;
    this.timer.start(WARNING_INTERVAL_MS);
  }
}

function describe({ nodeId, address, links }: ConfiguredNode): string {
  const port = links?.[0]?.port;
  return `${nodeId} (${address || 'vacant'}${port ? ` port ${port}` : ''})`;
}
