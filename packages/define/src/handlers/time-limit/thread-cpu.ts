import { openSync, readSync } from 'node:fs';

type CpuClock = () => number;

let clock: CpuClock | undefined;

/**
 * The CPU time of this thread. That of the process is the last resort: it includes the garbage collector and LevelDB.
 */
export function threadCpuMs(): number {
  clock ??= runtimeClock() ?? kernelClock() ?? (() => milliseconds(process.cpuUsage()));
  return clock();
}

/** Returns undefined on Node.js 20, which lacks `threadCpuUsage`. */
function runtimeClock(): CpuClock | undefined {
  const usage = (process as { threadCpuUsage?(): NodeJS.CpuUsage }).threadCpuUsage?.bind(process);
  return usage && (() => milliseconds(usage()));
}

function kernelClock(): CpuClock | undefined {
  try {
    // The file stays open, so that a reading cannot fail for lack of descriptors. Its first field is in nanoseconds.
    const file = openSync('/proc/thread-self/schedstat', 'r');
    const line = Buffer.alloc(64);
    const read: CpuClock = () =>
      parseInt(line.toString('latin1', 0, readSync(file, line, 0, line.length, 0)), 10) / 1e6;
    // A kernel without scheduler statistics reports 0.
    return read() > 0 ? read : undefined;
  } catch {
    return undefined;
  }
}

function milliseconds({ user, system }: NodeJS.CpuUsage): number {
  return (user + system) / 1000;
}
