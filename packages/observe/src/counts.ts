import type { Counter, Transport } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import type { CounterRegistry } from './counters.js';

/** The messages sent and received by one function of a service, as corosync counts them. */
export interface Traffic {
  readonly service: string;
  readonly fn: number;
  readonly sent: Counter;
  readonly received: Counter;
}

/** The messages of all engines. */
export interface EngineTraffic {
  /** Messages that reached no engine, by reason. */
  readonly dropped: Readonly<Record<string, number>>;
  traffic(): Iterable<Traffic>;
}

type Take = (key: string, count: number) => void;

export interface CountSources {
  readonly totem: Pick<Totem, 'counters'>;
  readonly transport: Pick<Transport, 'counters'>;
  readonly router: EngineTraffic;
  readonly counters: CounterRegistry;
}

/**
 * Calls `take` with every number that the parts of the daemon have counted since its start, and with its database key.
 */
export function eachCount(sources: CountSources, take: Take): void {
  eachStatistic(sources, take);
  for (const traffic of sources.router.traffic()) eachDirection(traffic, take);
}

/** The counts below `stats.`. */
export function eachStatistic({ totem, transport, router, counters }: CountSources, take: Take): void {
  for (const [name, count] of totem.counters()) take(`stats.${name}`, count);
  for (const [name, count] of transport.counters()) take(`stats.transport.${name}`, count);
  for (const [name, counter] of counters.entries()) take(name, counter.value);
  for (const [reason, count] of Object.entries(router.dropped))
    take(`stats.service.dropped.${reason}`, count);
}

export function eachDirection({ service, fn, sent, received }: Traffic, take: Take): void {
  take(`runtime.services.${service}.${fn}.tx`, sent.value);
  take(`runtime.services.${service}.${fn}.rx`, received.value);
}
