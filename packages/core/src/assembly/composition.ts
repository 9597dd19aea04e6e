import { sealedContext, type Configuration } from '@coterie/config';
import {
  ClientFiles,
  ClientRouter,
  Clock,
  Config,
  type ConfigurationFault,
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
  type KeptLines,
  type Transport,
} from '@coterie/contract';
import {
  CallMonitor,
  engineIdentity,
  GuardedAuthenticator,
  PerProcessServices,
} from '@coterie/contract/host';
import { EngineTimers } from '../engines/engine-timers.js';
import type { Guard } from '../engines/guard.js';
import type { RunningEngine } from '../engines/running-engine.js';
import { PluginContainers, type PluginContainer, type Ports } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import type { HookedCalls } from '../routing/call-monitor.js';
import { authenticatorOf } from './authenticator.js';
import { monitorOf } from './call-hooks.js';
import { EngineHost } from './engine-host.js';
import { LiveNodelist, LiveSection } from './live.js';
import type { EngineOffer, PluginOffer } from '../offer.js';
import { guardOf, type Part, partOf, perProcessServices, runAsWork } from './services.js';

interface OpenPlugin extends LoadedPlugin {
  readonly container: PluginContainer;
  readonly timers: EngineTimers;
  readonly guard: Guard;
}

/** Everything that plugins contribute to this node. It is constructed and connected here, but not started. */
export class Composition {
  readonly nodelist: LiveNodelist;
  readonly containers: PluginContainers;
  readonly transport: Transport;
  readonly frontEnds: (Part & { check?(): readonly ConfigurationFault[] })[] = [];
  private readonly hosts = new Map<RunningEngine, EngineHost>();
  private readonly sections: LiveSection[] = [];
  private readonly openSection: (nameIn: (configuration: Configuration) => string) => LiveSection;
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
    this.openSection = (nameIn) => {
      const section = new LiveSection(configuration, nameIn, failed);
      this.sections.push(section);
      return section;
    };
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
      const guard = guardOf(plugin, offer);
      const timers = new EngineTimers(offer.timers, guard);
      const own = given(
        [Config, this.openSection(() => name)],
        [Logger, guard.log],
        [Counters, counters.of(name)],
        [Refusals, offer.refusals.of(name)],
        [Timers, timers],
      );
      const container = this.containers.open(plugin, own, () => offer.owners.open(name, guard));
      return { ...plugin, container, timers, guard };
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
    for (const { container } of this.all) container.constructServices();
    this.scheduleReadyHooks(offer);
    this.monitor = offer.clientRouter.monitor = monitorOf(containers.services, offer);
    const enginesOf = new Map<string, RunningEngine[]>(this.all.map(({ manifest }) => [manifest.name, []]));
    containers.add(
      given(
        [GuardedAuthenticator, authenticatorOf(containers.services, enginesOf, offer)],
        [CallMonitor, this.monitor],
        [PerProcessServices, perProcessServices(containers.services)],
      ),
    );
    const engines: RunningEngine[] = [];
    for (const { plugin, manifest, container, guard } of this.all) {
      for (const type of plugin.engines) {
        const { name = '', wire } =
          manifest.services.find(({ number }) => number === engineIdentity(type)?.service) ?? {};
        const settings = this.openSection((now) => (now.hasOwnSection?.(name) ? name : manifest.name));
        const host = new EngineHost(type, { name: manifest.name, container, guard, settings }, offer, wire);
        const running = host.open();
        if (running === undefined) continue;
        this.hosts.set(running, host);
        engines.push(running);
        enginesOf.get(manifest.name)!.push(running);
      }
      for (const type of plugin.frontEnds) {
        const owner = offer.owners.open(manifest.name, guard);
        const frontEnd = container.construct(type, new Map(), owner);
        this.frontEnds.push({
          check: () => guard.runLocal('check', () => frontEnd.check?.() ?? [], []),
          start: () => owner.run('start', () => frontEnd.start?.()),
          stop: () => owner.run('stop', () => frontEnd.stop()),
          log: guard.log,
        });
      }
    }
    return engines;
  }

  /** The services with hooks, in the order of their start. */
  get serviceParts(): [what: string, part: Part][] {
    return this.containers.services.flatMap(partOf);
  }

  /** See {@link EngineHost.load}. */
  load(running: RunningEngine): Promise<boolean> {
    return this.hosts.get(running)!.load(running);
  }

  validate(configuration: Configuration): ConfigurationFault[] {
    return this.sections.flatMap((section) => section.validate(configuration));
  }

  /** Notifies each plugin of what a reload has changed for it. */
  reload(configuration: Configuration): void {
    this.nodelist.reload(configuration);
    for (const section of this.sections) section.reload(configuration);
  }

  /** Stops the timers of all plugins and engines, and removes the engines' listeners. */
  end(): void {
    this.monitor?.flush();
    for (const { timers } of this.all) timers.end();
    for (const host of this.hosts.values()) host.end();
  }

  private scheduleReadyHooks({ stateKeys, timers, state }: EngineOffer): void {
    const services = this.containers.services.filter(({ provision }) => provision.lifecycle?.ready);
    if (services.length === 0) return;
    // The node becomes ready in a delivery, where no hook may run.
    const turn = timers.timer(() => {
      if (!state.leaving) for (const service of services) runAsWork(service, 'ready');
    });
    stateKeys.firstReady = () => turn.start(0);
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
