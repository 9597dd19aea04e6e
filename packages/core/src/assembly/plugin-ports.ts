import {
  ClientFiles,
  ClientRouter,
  Clock,
  Config,
  ConfigurationFile,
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
  Storage,
  Timers,
  type KeptLines,
  type Transport,
} from '@coterie/sdk';
import type { Ports } from '../plugins/container.js';
import type { EngineOffer, PluginOffer } from './offer.js';

/** The ports that all plugins share. */
export function daemonPorts(offer: PluginOffer, nodelist: Nodelist): Ports {
  const { recentLog: log, hostPorts = [] } = offer;
  // Plugins may read, and not write.
  const recentLog: KeptLines | undefined = log && { read: (wanted, bytes) => log.read(wanted, bytes) };
  const ports = given(
    [Clock, offer.clock],
    [Random, offer.random],
    [Storage, offer.storage],
    [Database, offer.database],
    [Nodelist, nodelist],
    [QuorumControl, offer.state],
    [Processes, offer.processes],
    [ClientFiles, offer.clientFiles],
    [HttpListener, offer.httpListener],
    [ConfigurationFile, offer.configurationFile],
    [RecentLog, recentLog],
  );
  return new Map([...ports, ...hostPorts]);
}

/** The ports of one plugin; each of its engines has further ports of its own. */
export function pluginPorts(
  { logs, counters }: PluginOffer,
  name: string,
  section: Config,
  timers: Timers,
): Ports {
  return given([Config, section], [Logger, logs(name)], [Counters, counters.of(name)], [Timers, timers]);
}

/** The ports that engines and front-ends of all plugins have besides: a transport is built before them. */
export function servicePorts({ clientRouter, observations }: EngineOffer, transport: Transport): Ports {
  const links: Links = {
    status: () => transport.links(),
    addressOf: (node, link) => transport.addressOf?.(node, link),
  };
  return given(
    [ClientRouter, clientRouter],
    [Observations, observations],
    [Links, links],
    [KeyChange, transport.keyChange],
  );
}

/** Leaves out the ports that this daemon does not have: a plugin that needs one is then refused. */
function given(...ports: readonly (readonly [symbol, unknown])[]): Ports {
  return new Map(ports.filter(([, port]) => port !== undefined));
}
