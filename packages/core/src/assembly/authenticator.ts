import { Authenticator, CoterieError } from '@coterie/contract';
import type { GuardedAuthenticator } from '@coterie/contract/host';
import { LOOP } from '@coterie/contract/internal';
import type { RunningEngine } from '../engines/running-engine.js';
import type { EngineOffer } from '../offer.js';
import type { Service } from '../plugins/container.js';
import { briefCodeOf } from './brief-code.js';

const WHERE = 'authenticate';

/**
 * Returns undefined if no plugin provides an `Authenticator`.
 * @param enginesOf the engines of each plugin by its name, which are added later
 * @throws CoterieError COTERIE_E_INJECT_CONSTRUCTOR if the provided value is not a function
 */
export function authenticatorOf(
  services: readonly Service[],
  enginesOf: ReadonlyMap<string, readonly RunningEngine[]>,
  offer: EngineOffer,
): GuardedAuthenticator | undefined {
  const service = services.find(
    ({ provision }) => provision.token === Authenticator && provision.scope === 'daemon',
  );
  if (service === undefined) return undefined;
  const { plugin, provision, value, owner } = service;
  const { name } = plugin.manifest;
  const provided = owner.run('forOwner', () => provision.lifecycle?.forOwner?.(value, owner) ?? value);
  if (typeof provided !== 'function')
    throw new CoterieError(
      'COTERIE_E_INJECT_CONSTRUCTOR',
      `plugin ${name} (${plugin.packageName}) provides an Authenticator that is not a function. Provide (request) => user.`,
    );
  const code = briefCodeOf(service, 'authenticator', offer, true);
  const run = code.guard.enclose(WHERE, (request) => provided(request), false);
  return {
    plugin: name,
    authenticate(request) {
      if (code.hasLooped) throw new Error(`the authenticator of ${name} never returned, and was stopped`);
      // The function may answer from a copy of the engine's rows, which would miss every revocation from now on.
      for (const { identity, participation } of enginesOf.get(name)!)
        if (participation.suspended !== undefined)
          throw new Error(`the engine ${identity.name} of ${name} is suspended: ${participation.suspended}`);
      try {
        return run(request);
      } catch (error) {
        // Anybody can cause the other errors at any rate, so the caller logs them sparingly.
        if (error instanceof CoterieError && error.code === LOOP) code.guard.failedLocally(WHERE, error);
        throw error;
      }
    },
  };
}
