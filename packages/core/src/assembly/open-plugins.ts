import type { Configuration } from '@coterie/config';
import { CoterieError, TransportContext, type Transport } from '@coterie/sdk';
import { LiveNodelist, LiveSection } from './live.js';
import { EngineTimers } from '../engines/engine-timers.js';
import { Guard } from '../engines/guard.js';
import { PluginContainers, type PluginContainer } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import type { PluginOffer } from './offer.js';
import { daemonPorts, pluginPorts } from './plugin-ports.js';
import { sealedContext } from './transport-context.js';

/** A plugin and its ports. None of its classes is constructed yet, except for the transport. */
export interface OpenPlugin {
  readonly plugin: LoadedPlugin;
  readonly container: PluginContainer;
  readonly section: LiveSection;
  readonly timers: EngineTimers;
}

export interface OpenPlugins {
  readonly all: readonly OpenPlugin[];
  readonly containers: PluginContainers;
  readonly nodelist: LiveNodelist;
  readonly transport: Transport;
}

/**
 * Opens a container for each plugin and constructs the transport, from which the ring is built.
 * @throws CoterieError COTERIE_E_INJECT_*, COTERIE_E_CONFIG_TRANSPORT
 */
export function openPlugins(plugins: readonly LoadedPlugin[], offer: PluginOffer): OpenPlugins {
  const { configuration, logs } = offer;
  const log = logs('main');
  const failed = (error: unknown) => log.error(`a listener of a reload threw: ${String(error)}`);
  const nodelist = new LiveNodelist(configuration, failed);
  const containers = new PluginContainers(daemonPorts(offer, nodelist));
  const all = plugins.map((plugin): OpenPlugin => {
    const { name } = plugin.manifest;
    const section = new LiveSection(configuration, name, failed);
    const timers = pluginTimers(offer, name);
    const container = containers.open(plugin, pluginPorts(offer, name, section, timers));
    return { plugin, container, section, timers };
  });
  return { all, containers, nodelist, transport: constructTransport(all, configuration) };
}

function pluginTimers({ logs, counters, timers }: PluginOffer, name: string): EngineTimers {
  const counter = (what: string) => counters.at(`stats.${name}.${what}`);
  const guard = new Guard(logs(name), counter('failures'), counter('slow_handlers'), () => undefined);
  return new EngineTimers(timers, guard);
}

function constructTransport(plugins: readonly OpenPlugin[], configuration: Configuration): Transport {
  for (const { plugin, container } of plugins) {
    const chosen = plugin.plugin.transports[configuration.transport];
    if (chosen === undefined) continue;
    return container.construct(
      chosen,
      new Map<symbol, unknown>([[TransportContext, sealedContext(configuration)]]),
    );
  }
  throw new CoterieError(
    'COTERIE_E_CONFIG_TRANSPORT',
    `${configuration.file}: totem.transport is ${configuration.transport}, which no installed plugin provides`,
  );
}
