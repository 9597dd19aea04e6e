import { threadCpuMs } from '@coterie/sdk/internal';

/** The CPU time that an input may take on the reference machine. */
const MAX_INPUT_MS = 5;
/** What {@link yardstick} takes there. */
const YARDSTICK_MS = 2.5;

let limitMs: number | undefined;

/** The CPU time of this thread in milliseconds, which no other process can stretch. A reading takes microseconds. */
export function cpuMs(): number {
  // Linux brings the thread's figure up to date only at timer ticks, and for this call.
  process.cpuUsage();
  return threadCpuMs();
}

/** The CPU time that an input may take on this machine: more on a slower one, such as an emulator. */
export function maxInputMs(): number {
  limitMs ??= MAX_INPUT_MS * Math.max(1, Math.min(...Array.from({ length: 10 }, yardstick)) / YARDSTICK_MS);
  return limitMs;
}

/** Times fixed work that needs no warm-up. */
function yardstick(): number {
  const text = JSON.stringify(Array.from({ length: 5000 }, (_, n) => ({ n, name: `${n}` })));
  const began = cpuMs();
  JSON.stringify(JSON.parse(text));
  return cpuMs() - began;
}
