import type { Instance } from './instance.js';
import type { RingFollower } from './ring-follower.js';
import { FIRST_FREE_SERVICE } from './service-numbers.js';

const REASON =
  'needs a quorum provider, because the nodelist has several nodes: add a section "quorum" with "provider: corosync_votequorum" to corosync.conf, and restart the nodes';

/**
 * Stops an engine from serving while the nodelist has several nodes but there is no quorum provider. Each side of a
 * partition would accept writes, and the writes of all sides but one would be lost when the partition heals. The engine
 * still receives messages and states, so that it keeps the data while a rolling restart adds the provider.
 */
export class ProviderRequirement implements RingFollower {
  private stopFollowing: (() => void) | undefined;

  constructor(private readonly instance: Instance) {}

  /** Called for a state that cannot be merged. */
  enforce(): void {
    const { nodelist, cluster, guard, stateKeys, clientRouter, identity, participation } = this.instance;
    this.judge();
    // The first verdict is no change, so the listeners are not told.
    cluster.judged(() => undefined);
    this.stopFollowing ??= nodelist.onReload(() => {
      this.judge();
      cluster.judged((call) => guard.runLocal('a listener of quorum', call, undefined));
      stateKeys.update();
      if (participation.lacksProvider)
        clientRouter.closeService(identity.service, `${identity.name} ${REASON}`);
    });
  }

  end(): void {
    this.stopFollowing?.();
  }

  private judge(): void {
    const { nodelist, participation, identity, guard } = this.instance;
    const lacks = nodelist.nodes.length > 1;
    // The built-in engines are also installed in clusters that use only corosync's services.
    if (lacks && !participation.lacksProvider && identity.service >= FIRST_FREE_SERVICE)
      guard.log.error(REASON, { code: 'COTERIE_E_QUORUM_PROVIDER' });
    participation.lacksProvider = lacks;
    participation.verdict = { kind: lacks ? 'waiting' : 'writable', reason: lacks ? REASON : '', voters: [] };
  }
}
