import {
  ClientRouter,
  Clock,
  Cluster,
  Config,
  Counters,
  Database,
  Logger,
  type NodeId,
  Outbox,
  Owner,
  Random,
  Refusals,
  Sessions,
  Stability,
  Timers,
  token,
} from '@coterie/contract';
import {
  type Audit,
  CallMonitor,
  EngineSettings,
  ImportableEngines,
  LoadedModules,
  NodeMemory,
  PerProcessServices,
  Terminator,
  TestHost,
  type TokenOutbox,
} from '@coterie/contract/host';
import { TimeLimits, type TimeLimit } from '../handlers/time-limit/port.js';
import { ActionFakes } from '../definition/action.js';
import type { Injected } from '../definition/spec.js';
import { RealTimeLimit } from '../handlers/time-limit/time-limit.js';

/** @deprecated Has no effect. The testkit of 0.1.3 imports it. */
export const StaleReads = token<true>('StaleReads');

/** What every defined engine injects. */
export const PORTS = {
  Cluster,
  Sessions,
  Stability,
  Outbox,
  Config,
  Clock,
  Timers,
  Random,
  Logger,
  Counters,
  ClientRouter,
  Database,
};
export const OPTIONAL_PORTS = {
  ActionFakes,
  CallMonitor,
  EngineSettings,
  ImportableEngines,
  LoadedModules,
  NodeMemory,
  Owner,
  PerProcessServices,
  Refusals,
  Terminator,
  TestHost,
  TimeLimits,
};
export type Ports = Injected<typeof PORTS> & Partial<Injected<typeof OPTIONAL_PORTS>>;

export function timeLimitOf(ports: Ports, limitMs: number): TimeLimit {
  return ports.TimeLimits?.(limitMs) ?? new RealTimeLimit(limitMs, ports.Terminator);
}

/** The members that run the engine, or all members if the executive does not report that. */
export function speakersOf({ agreement, view }: Cluster): readonly NodeId[] {
  return agreement?.custody?.speakers ?? view.members;
}

/** The listed nodes that have votes. Without a nodelist it is empty, and every member counts. */
export function votersOf({ agreement, nodes = [] }: Cluster): readonly NodeId[] {
  return agreement?.custody?.listed ?? nodes;
}

export function auditOf(ports: Ports): Audit | undefined {
  return ports.Cluster.agreement?.audit;
}

/**
 * Returns a function that schedules `listener` for the next token visit, or on a timer if the executive
 * cannot do that.
 */
export function tokenTrigger(ports: Ports, listener: () => void): () => void {
  const outbox: TokenOutbox = ports.Outbox;
  if (outbox.atToken !== undefined) return () => outbox.atToken!(listener);
  const timer = ports.Timers.timer(listener);
  return () => void (timer.running || timer.start(0));
}
