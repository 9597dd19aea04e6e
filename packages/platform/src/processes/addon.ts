import type { Terminator } from '@coterie/contract/host';
import { loadNative } from '@coterie/contract/native';

/** The exports of native/addon.cc. Each method returns an errno, or 0. */
interface Addon {
  closeOnExec(): number;
  lockCode(lazySymbol: string): Promise<number>;
  /** Puts the main thread under SCHED_RR, and starts the guard. */
  start(): number;
  /** Two u32 that the guard reads. */
  readonly ringCounters: ArrayBuffer;
  readonly runTerminable: Terminator | undefined;
}

/** @throws Error if the native part does not load */
export function loadAddon(): Addon {
  return loadNative<Addon>(new URL('../../', import.meta.url));
}
