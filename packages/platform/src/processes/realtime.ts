import { getPriority } from 'node:os';
import { getSystemErrorName } from 'node:util';
import { loadNative } from '@coterie/contract/native';
import type { IdleVisits } from './idle-visits.js';

/** The exports of native/addon.cc. */
interface Addon {
  /** Returns an errno, or 0. */
  start(): number;
  /** Two u32 that the guard reads. */
  readonly ringCounters: ArrayBuffer;
}

/**
 * Puts the main thread under SCHED_RR, so that it runs as soon as a packet arrives. On a busy host the other threads
 * get it too, while `idle` counts packets. Child processes do not inherit it. A guard thread demotes a thread to its
 * nice value when it exceeds its budget (native/budgets.h), so neither load nor an endless loop starves other programs.
 * A process that was started with a positive nice value, or with another policy, stays as it is.
 * @throws Error if the system does not allow it, or the native part does not load
 */
export function takeRealtime(idle?: IdleVisits): void {
  if (getPriority() > 0) return;
  const addon = loadNative<Addon>(new URL('../../', import.meta.url));
  if (idle !== undefined) idle.count = new Uint32Array(addon.ringCounters);
  const errno = addon.start();
  if (errno !== 0) throw new Error(`SCHED_RR is refused with ${getSystemErrorName(-errno)}`);
}
