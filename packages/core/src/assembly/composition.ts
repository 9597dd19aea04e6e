import type { Configuration } from '@coterie/config';
import { CoterieError, TransportContext, type FrontEnd, type Transport } from '@coterie/sdk';
import { engineIdentity } from '@coterie/sdk/host';
import { EngineTimers } from '../engines/engine-timers.js';
import { Guard } from '../engines/guard.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { PluginContainers, type PluginContainer } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { EngineHost } from './engine-host.js';
import { LiveNodelist, LiveSection } from './live.js';
import type { EngineOffer, PluginOffer } from './offer.js';
import { daemonPorts, pluginPorts, servicePorts } from './plugin-ports.js';
import { sealedContext } from './transport-context.js';

interface OpenPlugin extends LoadedPlugin {
  readonly container: PluginContainer;
  readonly section: LiveSection;
  readonly timers: EngineTimers;
}

/** Everything that plugins contribute to this node, built and connected, not started. */
export class Composition {
  readonly nodelist: LiveNodelist;
  readonly containers: PluginContainers;
  readonly transport: Transport;
  /** The engines, in the order in which they start. */
  readonly hosts = new Map<RunningEngine, EngineHost>();
  readonly frontEnds: FrontEnd[] = [];
  private readonly all: readonly OpenPlugin[];

  /**
   * Opens a container for each plugin and constructs the transport, from which the ring is built.
   * @throws CoterieError COTERIE_E_INJECT_*, COTERIE_E_CONFIG_TRANSPORT
   */
  constructor(plugins: readonly LoadedPlugin[], offer: PluginOffer) {
    const { configuration, logs, counters } = offer;
    const log = logs('main');
    const failed = (error: unknown) => log.error(`a listener of a reload threw: ${String(error)}`);
    this.nodelist = new LiveNodelist(configuration, failed);
    this.containers = new PluginContainers(daemonPorts(offer, this.nodelist));
    this.all = plugins.map((plugin) => {
      const { name } = plugin.manifest;
      const section = new LiveSection(configuration, name, failed);
      const counter = (what: string) => counters.at(`stats.${name}.${what}`);
      const guard = new Guard(logs(name), counter('failures'), counter('slow_handlers'), () => undefined);
      const timers = new EngineTimers(offer.timers, guard);
      const container = this.containers.open(plugin, pluginPorts(offer, name, section, timers));
      return { ...plugin, container, section, timers };
    });
    this.transport = this.constructTransport(configuration);
  }

  /** Constructs the engines and front-ends, once there is a ring. @throws CoterieError COTERIE_E_INJECT_* */
  constructServices(offer: EngineOffer): void {
    this.containers.add(servicePorts(offer, this.transport));
    for (const { plugin, manifest, container } of this.all) {
      for (const type of plugin.engines) {
        const range = manifest.services.find(({ number }) => number === engineIdentity(type)?.service)?.wire;
        const host = new EngineHost(type, container, offer, range);
        const running = host.open();
        if (running !== undefined) this.hosts.set(running, host);
      }
      for (const type of plugin.frontEnds) this.frontEnds.push(container.construct(type, new Map()));
    }
  }

  /** Tells plugins about a reload, each what has changed for it. */
  reload(configuration: Configuration): void {
    this.nodelist.reload(configuration);
    for (const { section } of this.all) section.reload(configuration);
  }

  /** Stops the timers of all plugins and engines, and removes the engines' listeners. */
  end(): void {
    for (const { timers } of this.all) timers.end();
    for (const host of this.hosts.values()) host.end();
  }

  private constructTransport(configuration: Configuration): Transport {
    for (const { plugin, container } of this.all) {
      const type = plugin.transports[configuration.transport];
      if (type === undefined) continue;
      return container.construct(type, new Map([[TransportContext, sealedContext(configuration)]]));
    }
    throw new CoterieError(
      'COTERIE_E_CONFIG_TRANSPORT',
      `${configuration.file}: totem.transport is ${configuration.transport}, which no installed plugin provides`,
    );
  }
}
