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
  type Token,
  type Transport,
} from '@coterie/sdk';
import type { LiveNodelist, LiveSection } from './live.js';
import type { EngineTimers } from '../engines/engine-timers.js';
import type { Ports } from '../plugins/container.js';
import type { PluginOffer } from './offer.js';

/** The ports that all plugins share. */
export function daemonPorts(offer: PluginOffer, nodelist: LiveNodelist): Ports {
  return new Map<symbol, unknown>([
    [Clock, offer.clock],
    [Random, offer.random],
    [Storage, offer.storage],
    [Database, offer.database],
    [Nodelist, nodelist],
    [QuorumControl, offer.state],
    ...ifGiven(Processes, offer.processes),
    ...ifGiven(ClientFiles, offer.clientFiles),
    ...ifGiven(HttpListener, offer.httpListener),
    ...ifGiven(ConfigurationFile, offer.configurationFile),
    ...ifGiven(RecentLog, readerOf(offer.recentLog)),
    ...(offer.hostPorts ?? []),
  ]);
}

/** The ports of one plugin; each of its engines has further ports of its own. */
export function pluginPorts(
  offer: PluginOffer,
  name: string,
  section: LiveSection,
  timers: EngineTimers,
): Ports {
  return new Map<symbol, unknown>([
    [Config, section],
    [Logger, offer.logs(name)],
    [Counters, offer.counters.of(name)],
    [Timers, timers],
  ]);
}

/** The ports that engines and front-ends of all plugins have besides: a transport is built before them. */
export function servicePorts(
  transport: Transport,
  clientRouter: ClientRouter,
  observations: Observations,
): Ports {
  return new Map<symbol, unknown>([
    [ClientRouter, clientRouter],
    [Observations, observations],
    [
      Links,
      {
        status: () => transport.links(),
        addressOf: (node, link) => transport.addressOf?.(node, link),
      } satisfies Links,
    ],
    ...ifGiven(KeyChange, transport.keyChange),
  ]);
}

/** Plugins may read, and not write. */
function readerOf(lines: KeptLines | undefined): KeptLines | undefined {
  return lines && { read: (wanted, bytes) => lines.read(wanted, bytes) };
}

/** Nothing for a port that this daemon does not have: a plugin that needs it is then refused. */
function ifGiven<T>(token: Token<T>, port: T | undefined): [symbol, T][] {
  return port === undefined ? [] : [[token, port]];
}
