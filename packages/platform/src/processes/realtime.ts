import { getPriority } from 'node:os';
import { getSystemErrorName } from 'node:util';
import { loadAddon } from './addon.js';
import type { IdleVisits } from './idle-visits.js';

/**
 * Puts the main thread under SCHED_RR, so that it runs as soon as a packet arrives. On a busy host the other threads
 * get it too, while `idle` counts packets. Child processes do not inherit it. A guard thread demotes a thread to its
 * nice value when it exceeds its budget (native/budgets.h), so neither load nor an endless loop starves other programs.
 * A process that was started with a positive nice value, or with another policy, stays as it is.
 * @throws Error if the system does not allow it, or the native part does not load
 */
export function takeRealtime(idle?: IdleVisits): void {
  if (getPriority() > 0) return;
  const addon = loadAddon();
  if (idle !== undefined) idle.count = new Uint32Array(addon.ringCounters);
  const errno = addon.start();
  if (errno !== 0) throw new Error(`SCHED_RR is refused with ${getSystemErrorName(-errno)}`);
}
