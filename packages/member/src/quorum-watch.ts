import type { Cluster, ConfiguredNode, Database, Logger, Nodelist, Timer, Timers } from '@coterie/sdk';
import { WARNING_INTERVAL_MS } from './wait-warning.js';

/** Only a longer wait gets a warning, because replicas that start together always wait a little for each other. */
export const LASTING_WAIT_MS = 5000;
/** Marks the line which says that no engine waits any more. */
export const READY_CODE = 'ready';

/** Says for whom a member waits. Its program only sees calls that do not return. */
export class QuorumWatch {
  private readonly timer: Timer;
  private warned = false;
  private hasLostQuorum = false;

  constructor(
    private readonly cluster: Cluster,
    private readonly nodelist: Nodelist,
    private readonly database: Database,
    timers: Timers,
    private readonly log: Logger,
  ) {
    this.timer = timers.timer(() => this.warn());
  }

  start(): void {
    this.timer.start(LASTING_WAIT_MS);
    let wasReady = false;
    this.database.track('runtime.state.ready', false, ({ value }) => {
      if (value?.value === 1 && !wasReady)
        this.log.info(`is ready, with members ${this.cluster.view.members.join(', ')}`, { code: READY_CODE });
      wasReady = value?.value === 1;
    });
    this.cluster.onQuorum((quorate) => {
      if (!quorate) {
        if (this.timer.running) return;
        // The warning follows when quorum returns or the wait lasts, so that stopping the whole cluster stays quiet.
        this.log.info('has lost quorum');
        this.hasLostQuorum = true;
        this.timer.start(LASTING_WAIT_MS);
        return;
      }
      this.timer.stop();
      const members = this.cluster.view.members.join(', ');
      // This line is a warning too, so that whoever saw the wait also sees its end.
      if (this.warned) this.log.warn(`has quorum now, with members ${members}`);
      else if (this.hasLostQuorum)
        this.log.warn(`had lost quorum, and with it any locks. It has quorum now, with members ${members}`);
      this.warned = this.hasLostQuorum = false;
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
