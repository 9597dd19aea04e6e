import { getHeapStatistics, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { attempt } from '@coterie/contract';
import { RESERVE_BYTES } from './protocol.js';
import { processMemory } from './thread-statistics.js';

/** Less growth may be all in the young generation. */
const MIN_GROWTH_BYTES = 12 * 1024 * 1024;
/** The share of the free memory that a thread may keep as garbage. */
const GARBAGE_SHARE = 1 / 4;

/**
 * Frees what large queries have left in this thread, if the container is short of memory. V8 would keep it until the heap
 * has grown again, and the memory watchdog would blame the next query.
 */
export class GarbageCollector {
  private liveBytes = usedBytes();
  private gc: (() => void) | undefined = globalThis.gc;

  constructor(private readonly processBytes: number) {}

  collectIfNeeded(): void {
    const grownBytes = usedBytes() - this.liveBytes;
    if (grownBytes < MIN_GROWTH_BYTES) return;
    if (grownBytes < GARBAGE_SHARE * (this.processBytes - RESERVE_BYTES - processMemory().bytes)) return;
    (this.gc ??= attempt(exposeGc))?.();
    // Buffers are freed in the background, and a second collection waits for that.
    if (getHeapStatistics().external_memory >= MIN_GROWTH_BYTES) this.gc?.();
    this.liveBytes = usedBytes();
  }
}

function usedBytes(): number {
  const { used_heap_size: heap, external_memory: external } = getHeapStatistics();
  return heap + external;
}

/** The flag is global, so it is reset for the program's contexts. If another thread resets it first, this throws. */
function exposeGc(): () => void {
  setFlagsFromString('--expose-gc');
  try {
    return runInNewContext('gc') as () => void;
  } finally {
    setFlagsFromString('--no-expose-gc');
  }
}
