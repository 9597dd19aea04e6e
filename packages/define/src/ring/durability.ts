import type { ConfigurationFault } from '@coterie/contract';
import type { Spec } from '../definition/version.js';
import type { MemoryReason } from '../wire/members.js';
import type { Ports } from './ports.js';

const MEMORY_ENGINES = 'system.memory_engines';

/**
 * Returns why this node keeps the engine's data only in memory, or undefined if it stores the data. Unless the
 * definition decides, each node decides for itself: the nodes of a ring may differ in this respect.
 */
export function memoryReasonOf(
  { name, durable }: Pick<Spec, 'name' | 'durable'>,
  { Cluster, Database }: Ports,
): MemoryReason | undefined {
  if (durable !== undefined) return durable ? undefined : 'definition';
  if (Cluster.agreement?.custody?.volatile === true) return 'noFolder';
  const listed = String(Database.get(MEMORY_ENGINES)?.value ?? '').split(/[\s,]+/);
  return listed.includes(name) ? 'setting' : undefined;
}

/** Returns the fault of a node that should store the engine's data, but has no plugin that can. */
export function missingStoreOf(spec: Spec, ports: Ports): ConfigurationFault[] {
  if (ports.DurableStores !== undefined || memoryReasonOf(spec, ports) !== undefined) return [];
  const inMemory =
    spec.durable === undefined
      ? `write "durable: false" in its definition, or list it in ${MEMORY_ENGINES}`
      : 'write "durable: false" in its definition';
  const message =
    `The engine ${spec.name} is durable, but this node has no plugin that stores data. ` +
    `Run "coterie plugins add @coterie/store-leveldb". To keep the data only in memory instead, ${inMemory}`;
  return [{ code: 'COTERIE_E_PLUGIN_REQUIRES', setting: MEMORY_ENGINES, message }];
}
