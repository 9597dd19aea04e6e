import { sealedContext, type Configuration } from '@coterie/config';
import {
  ClientFiles,
  ClientRouter,
  Clock,
  Config,
  ConfigurationFile,
  CoterieError,
  Counters,
  Database,
  HttpListener,
  KeyChange,
  Links,
  Logger,
  Nodelist,
  Observations,
  Processes,
  QuorumControl,
  Random,
  RecentLog,
  Refusals,
  Storage,
  Timers,
  TransportContext,
  type FrontEnd,
  type KeptLines,
  type Transport,
} from '@coterie/contract';
import { CallMonitor, engineIdentity } from '@coterie/contract/host';
import { EngineTimers } from '../engines/engine-timers.js';
import { Guard } from '../engines/guard.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { PluginContainers, type PluginContainer, type Ports } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import type { HookedCalls } from '../routing/call-monitor.js';
import { EngineHost } from './engine-host.js';
import { LiveNodelist, LiveSection } from './live.js';
import type { EngineOffer, PluginOffer } from './offer.js';
import { monitorOf, type Part, partOf, superviseServices } from './services.js';

interface OpenPlugin extends LoadedPlugin {
  readonly container: PluginContainer;
  readonly section: LiveSection;
  readonly timers: EngineTimers;
  readonly guard: Guard;
}

/** Everything that plugins contribute to this node. It is constructed and connected here, but not started. */
export class Composition {
  readonly nodelist: LiveNodelist;
  readonly containers: PluginContainers;
  readonly transport: Transport;
  readonly frontEnds: FrontEnd[] = [];
  private readonly hosts = new Map<RunningEngine, EngineHost>();
  private readonly all: readonly OpenPlugin[];
  private monitor: HookedCalls | undefined;

  /**
   * Opens a container for each plugin and constructs the transport, from which the ring is built.
   * @throws CoterieError COTERIE_E_INJECT_*, COTERIE_E_CONFIG_TRANSPORT
   */
  constructor(plugins: readonly LoadedPlugin[], offer: PluginOffer) {
    const { configuration, logs, counters, recentLog: lines, hostPorts = [] } = offer;
    const log = logs('main');
    const failed = (error: unknown) => log.error(`a listener of a reload threw: ${String(error)}`);
    this.nodelist = new LiveNodelist(configuration, failed);
    // Plugins get read-only access.
    const recentLog: KeptLines | undefined = lines && { read: (wanted, bytes) => lines.read(wanted, bytes) };
    const shared = given(
      [Clock, offer.clock],
      [Random, offer.random],
      [Storage, offer.storage],
      [Database, offer.database],
      [Nodelist, this.nodelist],
      [QuorumControl, offer.state],
      [Processes, offer.processes],
      [ClientFiles, offer.clientFiles],
      [HttpListener, offer.httpListener],
      [ConfigurationFile, offer.configurationFile],
      [RecentLog, recentLog],
    );
    this.containers = new PluginContainers(new Map([...shared, ...hostPorts]));
    this.all = plugins.map((plugin) => {
      const { name } = plugin.manifest;
      const section = new LiveSection(configuration, name, failed);
      const counter = (what: string) => counters.at(`stats.${name}.${what}`);
      const guard = new Guard(logs(name), counter('failures'), counter('slow_handlers'), () => undefined);
      const timers = new EngineTimers(offer.timers, guard);
      const own = given(
        [Config, section],
        [Logger, guard.log],
        [Counters, counters.of(name)],
        [Refusals, offer.refusals.of(name)],
        [Timers, timers],
      );
      return { ...plugin, container: this.containers.open(plugin, own), section, timers, guard };
    });
    this.transport = this.constructTransport(configuration);
  }

  /**
   * Constructs the services, engines and front-ends, once there is a ring. Returns the engines in the order in which
   * they start.
   * @throws CoterieError COTERIE_E_INJECT_*
   */
  constructServices(offer: EngineOffer): readonly RunningEngine[] {
    const { transport, containers } = this;
    const links: Links = {
      status: () => transport.links(),
      addressOf: (node, link) => transport.addressOf?.(node, link),
    };
    containers.add(given([ClientRouter, offer.clientRouter], [Observations, offer.observations]));
    containers.add(given([Links, links], [KeyChange, transport.keyChange]));
    for (const open of this.all) superviseServices(open, open.guard, offer);
    for (const { container, guard } of this.all)
      guard.enclose('the constructor', () => container.constructServices(), false)();
    this.monitor = offer.clientRouter.monitor = monitorOf(containers.services, offer);
    containers.add(given([CallMonitor, this.monitor]));
    const engines: RunningEngine[] = [];
    for (const { plugin, manifest, container } of this.all) {
      for (const type of plugin.engines) {
        const range = manifest.services.find(({ number }) => number === engineIdentity(type)?.service)?.wire;
        const host = new EngineHost(type, container, offer, range);
        const running = host.open();
        if (running === undefined) continue;
        this.hosts.set(running, host);
        engines.push(running);
      }
      for (const type of plugin.frontEnds) this.frontEnds.push(container.construct(type, new Map()));
    }
    return engines;
  }

  /** The services with hooks, in the order of their start. */
  get serviceParts(): [what: string, part: Part][] {
    return this.containers.services.flatMap((service) =>
      partOf(service, this.all.find(({ plugin }) => plugin === service.plugin.plugin)!.guard),
    );
  }

  /** See {@link EngineHost.load}. */
  load(running: RunningEngine): Promise<boolean> {
    return this.hosts.get(running)!.load(running);
  }

  /** Notifies each plugin of what a reload has changed for it. */
  reload(configuration: Configuration): void {
    this.nodelist.reload(configuration);
    for (const { section } of this.all) section.reload(configuration);
  }

  /** Stops the timers of all plugins and engines, and removes the engines' listeners. */
  end(): void {
    this.monitor?.flush();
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

/** Omits the ports that this daemon does not have, so that a plugin which needs one is refused. */
function given(...ports: readonly (readonly [symbol, unknown])[]): Ports {
  return new Map(ports.filter(([, port]) => port !== undefined));
}
