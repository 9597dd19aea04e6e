import { type CallHook, CallHooks } from '@coterie/contract';
import { Guard } from '../engines/guard.js';
import type { Service } from '../plugins/container.js';
import { HookedCalls, type GuardedHook } from '../routing/call-monitor.js';
import type { EngineOffer } from '../offer.js';

/** The shortest timeout that the watchdog can measure. */
const HOOK_TIMEOUT_MS = 500;

/** Returns undefined if no plugin has a call hook. */
export function monitorOf(services: readonly Service[], offer: EngineOffer): HookedCalls | undefined {
  const hooks = services
    .filter(({ provision }) => provision.token === CallHooks)
    .map((each) => guarded(each, offer));
  return hooks.length === 0 ? undefined : new HookedCalls(hooks, offer.clock, offer.timers);
}

function guarded({ plugin, value, owner }: Service, offer: EngineOffer): GuardedHook {
  const { name } = plugin.manifest;
  const { supervisor, fail } = offer;
  const stopped = (): void => {
    own.hasLooped = true;
    // A child, so that the plugin cannot withdraw the reason together with one of its own.
    owner
      .child()
      .setUnready(
        'its call hook never returned, and was stopped. Fix or remove the plugin, and restart this node',
      );
  };
  const guard = Guard.named(name, offer, stopped, owner.guard.show);
  const title = `the call hook of ${name}`;
  const own = { hook: Object(value) as CallHook, guard, hasLooped: false };
  if (supervisor?.banned?.(title) !== undefined) stopped();
  if (supervisor !== undefined)
    guard.supervise(supervisor, {
      name: title,
      plugin: name,
      handlerTimeout: HOOK_TIMEOUT_MS,
      failed: (where, error) => guard.failedLocally(where, error),
      terminated: fail,
    });
  return own;
}
