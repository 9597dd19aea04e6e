import type { Configuration } from '@coterie/config';
import { DurableStores, PeerCredentials, Votes, type FrontEnd, type Transport } from '@coterie/sdk';
import { engineIdentity } from '@coterie/sdk/host';
import type { EngineOutbox } from '../engines/engine-outbox.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { StateKeys } from '../engines/state-keys.js';
import { EngineHost } from './engine-host.js';
import type { Offer } from './offer.js';
import type { OpenPlugins } from './open-plugins.js';
import { servicePorts } from './plugin-ports.js';

/** Everything that plugins contribute to this node, built and connected, not started. */
export interface Composition {
  /** In the order in which they start. */
  readonly engines: readonly RunningEngine[];
  readonly transport: Transport;
  readonly frontEnds: readonly FrontEnd[];
  /** Undefined: no plugin can tell which user is at the other end of a socket. */
  readonly credentials: PeerCredentials | undefined;
  /** The engines' outboxes in which messages wait. */
  readonly outboxes: ReadonlySet<EngineOutbox>;
  /** Tells plugins about a reload, each what has changed for it. */
  reload(configuration: Configuration): void;
  /** Stops the timers of the engine's instance and removes its listeners. */
  end(running: RunningEngine): void;
  /** Replaces an instance that has ended by a new one. @throws CoterieError COTERIE_E_INJECT_* */
  renew(running: RunningEngine): void;
  /** As {@link end}, for all engines and for the plugins' own timers. */
  endAll(): void;
}

/** Constructs the engines and front-ends of all plugins. @throws CoterieError COTERIE_E_INJECT_* */
export function compose({ all, containers, nodelist, transport }: OpenPlugins, offer: Offer): Composition {
  containers.add(servicePorts(transport, offer.clientRouter, offer.observations));
  const stateKeys = new StateKeys(offer.database, offer.state);
  const forEngines = {
    ...offer,
    nodelist,
    stateKeys,
    votes: () => containers.provided(Votes),
    stores: () => containers.provided(DurableStores),
  };
  const hosts = new Map<RunningEngine, EngineHost>();
  const frontEnds: FrontEnd[] = [];
  for (const { plugin, container } of all) {
    for (const type of plugin.plugin.engines) {
      const { services } = plugin.manifest;
      const range = services.find(({ number }) => number === engineIdentity(type)?.service)?.wire;
      const host = new EngineHost(type, container, forEngines, range);
      const running = host.open();
      if (running !== undefined) hosts.set(running, host);
    }
    for (const type of plugin.plugin.frontEnds) frontEnds.push(container.construct(type, new Map()));
  }
  stateKeys.watch([...hosts.keys()]);
  return {
    engines: [...hosts.keys()],
    transport,
    frontEnds,
    credentials: containers.provided(PeerCredentials),
    outboxes: offer.outboxes,
    reload: (next) => {
      nodelist.reload(next);
      for (const { section } of all) section.reload(next);
    },
    end: (running) => hosts.get(running)?.end(),
    renew: (running) => hosts.get(running)?.renew(),
    endAll: () => {
      for (const { timers } of all) timers.end();
      for (const host of hosts.values()) host.end();
    },
  };
}
