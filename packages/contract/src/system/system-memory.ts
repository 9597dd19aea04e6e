import { freemem, totalmem } from 'node:os';
import { getHeapStatistics } from 'node:v8';
import type { MemoryLimits, NodeMemory } from '../ports/node-memory.js';
import { cgroupHeadroom, cgroupLimit } from './cgroup-memory.js';

const MIB_BYTES = 1024 * 1024;
/** The largest default of any Node.js. */
const YOUNG_GENERATION_BYTES = 192 * MIB_BYTES;

export interface MemoryReadings {
  /** V8's `heap_size_limit`. It includes the young generation, in which no row stays. */
  readonly heapSizeLimit: number;
  /** The options of Node.js. The last one counts. */
  readonly options: string;
  /** The limit of the cgroup, v1 or v2. Without one it is undefined, 0 or huge, depending on the version of Node.js. */
  readonly constrained: number | undefined;
  readonly total: number;
}

export function memoryLimitsOf({ heapSizeLimit, options, constrained, total }: MemoryReadings): MemoryLimits {
  const flag = Number([...options.matchAll(/--max[-_]old[-_]space[-_]size=(\d+)/g)].at(-1)?.[1]) * MIB_BYTES;
  return {
    heapBytes:
      flag > 0 && flag < heapSizeLimit
        ? flag
        : heapSizeLimit - Math.min(YOUNG_GENERATION_BYTES, heapSizeLimit / 4),
    processBytes: Math.min(constrained || Infinity, total),
  };
}

/**
 * Creates a `NodeMemory` with the memory limits of this process. Call it in the ring's thread, because each worker
 * thread has its own heap.
 */
export function systemMemory(): NodeMemory {
  const limits = memoryLimitsOf({
    heapSizeLimit: getHeapStatistics().heap_size_limit,
    options: [process.env['NODE_OPTIONS'], ...process.execArgv].join(' '),
    constrained: Math.min(process.constrainedMemory() || Infinity, cgroupLimit()),
    total: totalmem(),
  });
  return { ...limits, users: new Map() };
}

/**
 * Returns the bytes that this process and its children can still allocate. Unlike `process.availableMemory`, it does
 * not count the page cache of a container as used, and it considers the limits of parent cgroups.
 */
export function availableMemory(): number {
  return Math.min(freemem(), cgroupHeadroom());
}
