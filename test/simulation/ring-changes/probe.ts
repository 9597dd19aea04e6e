import { Cluster, definePlugin, inject, Observations, ServiceEngine } from '@coterie/sdk';
import type { SimulatedPlugin } from '@coterie/testkit';

/** An engine that shows a test what the engines of its node see, also while the node is paused. */
@ServiceEngine({ name: 'probe', service: 2000 })
export class Probe {
  /** The provider's last verdict. Reading `Cluster.quorate` instead would cause further notifications. */
  quorate = false;

  constructor(
    @inject(Cluster) readonly cluster: Cluster,
    @inject(Observations) observations: Observations,
  ) {
    observations.follow((event) => {
      if (event.kind === 'quorum') this.quorate = event.quorate;
    });
  }
}

export const probePlugin: SimulatedPlugin = { name: 'probe', plugin: definePlugin({ engines: [Probe] }) };
