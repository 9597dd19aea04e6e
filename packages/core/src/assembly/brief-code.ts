import { Guard } from '../engines/guard.js';
import type { EngineOffer } from '../offer.js';
import type { Service } from '../plugins/container.js';

/** The shortest timeout that the watchdog can measure. */
const TIMEOUT_MS = 500;

export interface BriefCode {
  readonly guard: Guard;
  /** Whether the watchdog has stopped the code. It is then not called again, because each call would block the ring. */
  readonly hasLooped: boolean;
}

/**
 * Supervises a service that runs for each request of a client, and therefore gets less time than other code.
 * @param what the name of the service in messages, such as `call hook`
 * @param hasConcurrentCalls whether the service may be asynchronous, so that each request needs a limit of its own
 */
export function briefCodeOf(
  { plugin, owner }: Service,
  what: string,
  offer: EngineOffer,
  hasConcurrentCalls = false,
): BriefCode {
  const { name } = plugin.manifest;
  const { supervisor, fail } = offer;
  const stopped = (): void => {
    own.hasLooped = true;
    // A child, so that the plugin cannot withdraw the reason together with one of its own.
    owner
      .child()
      .setUnready(
        `its ${what} never returned, and was stopped. Fix or remove the plugin, and restart this node`,
      );
  };
  const guard = Guard.named(name, offer, stopped, owner.guard.show);
  const title = `the ${what} of ${name}`;
  const own = { guard, hasLooped: false };
  if (supervisor?.banned?.(title) !== undefined) stopped();
  if (supervisor !== undefined)
    guard.supervise(supervisor, {
      name: title,
      plugin: name,
      handlerTimeout: TIMEOUT_MS,
      hasConcurrentCalls,
      failed: (where, error) => guard.failedLocally(where, error),
      terminated: fail,
    });
  return own;
}
