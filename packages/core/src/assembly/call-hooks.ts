import { type CallHook, CallHooks } from '@coterie/contract';
import type { Service } from '../plugins/container.js';
import { HookedCalls } from '../routing/call-monitor.js';
import type { EngineOffer } from '../offer.js';
import { briefCodeOf } from './brief-code.js';

/** Returns undefined if no plugin has a call hook. */
export function monitorOf(services: readonly Service[], offer: EngineOffer): HookedCalls | undefined {
  const hooks = services
    .filter(({ provision }) => provision.token === CallHooks)
    .map((each) =>
      Object.assign(briefCodeOf(each, 'call hook', offer), { hook: Object(each.value) as CallHook }),
    );
  return hooks.length === 0 ? undefined : new HookedCalls(hooks, offer.clock, offer.timers);
}
