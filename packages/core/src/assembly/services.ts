/*
 * What the executive does with the services of plugins: it supervises them, and starts and stops them.
 */
import { CoterieError, type Logger, reportProblem } from '@coterie/contract';
import { describeToken, type PerProcessServices } from '@coterie/contract/host';
import { Guard } from '../engines/guard.js';
import type { PluginOwner } from '../owners/owner.js';
import { isSupervised } from '../plugins/code.js';
import type { Service } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { describeThrown } from '../plugins/thrown.js';
import type { PluginOffer } from '../offer.js';

const SERVICE_TIMEOUT_MS = 10_000;

/** A part of a node that the executive starts and stops. */
export interface Part {
  readonly startTimeout?: number | undefined;
  /** The log of its plugin. */
  readonly log?: Logger;
  start?(): unknown;
  stop(): unknown;
}

/** Returns the guard for all code of a plugin outside its engines, which have their own. */
export function guardOf(plugin: LoadedPlugin, offer: PluginOffer): Guard {
  const { name, kind } = plugin.manifest;
  const { database, supervisor, fail } = offer;
  const show = (failure: string): void =>
    reportProblem(database, name, 'failure', {
      what: `The plugin ${name} has failed: ${failure.replace(/\.$/, '')}.`,
      hint: 'The log contains the stack trace. Send it to the author of the plugin. This warning stays until the node restarts.',
    });
  const guard = Guard.named(name, offer, () => undefined, show);
  if (supervisor === undefined || !isSupervised(plugin)) return guard;
  // A node can start again without an engine, but not without the services that others inject.
  const mayRestart = kind === 'engine' && supervisor.banned?.(name) === undefined;
  guard.supervise(supervisor, {
    name,
    handlerTimeout: SERVICE_TIMEOUT_MS,
    failed: (where, error) => guard.failedLocally(where, error),
    terminated: (error) =>
      fail(mayRestart ? error : new CoterieError('COTERIE_E_ENGINE_FAILED', `${name}: ${error.message}`)),
  });
  return guard;
}

/** Returns a service's hooks as a part of the node, with a name for messages. The list is empty if it has none. */
export function partOf(service: Service): [what: string, part: Part][] {
  const { plugin, provision, value, owner } = service;
  const { lifecycle, token } = provision;
  if (lifecycle === undefined || !(lifecycle.start ?? lifecycle.quiesce ?? lifecycle.stop)) return [];
  const what = `the service ${describeToken(token).name} of ${plugin.packageName}`;
  const start = async (): Promise<void> => {
    try {
      await owner.waitFor(Promise.resolve(owner.run('start', () => lifecycle.start?.(value))));
    } catch (cause) {
      throw new CoterieError('COTERIE_E_PLUGIN_START', `${what} did not start: ${describeThrown(cause)}`, {
        cause,
      });
    }
    owner.onAbort(() => runAsWork(service, 'quiesce'));
  };
  const stop = (): unknown => owner.run('stop', () => lifecycle.stop?.(value));
  return [[what, { start, stop, startTimeout: lifecycle.startTimeout, log: owner.guard.log }]];
}

export function perProcessServices(services: readonly Service[]): PerProcessServices {
  return {
    usedBy: (user: PluginOwner) =>
      services.flatMap(({ provision: { token, lifecycle }, owner }) =>
        lifecycle?.perProcess && user.providers.has(owner)
          ? { token, owner, source: lifecycle.perProcess }
          : [],
      ),
    passOn: (user: PluginOwner, where, error) => void user.guard.passOn(where, error),
  };
}

/** Runs a hook for which the end of the service's owner waits. */
export function runAsWork(
  { provision: { lifecycle }, value, owner }: Service,
  hook: 'ready' | 'quiesce',
): void {
  if (lifecycle?.[hook] !== undefined)
    owner.bind(hook, () => owner.waitFor(Promise.resolve(lifecycle[hook]!(value))))();
}
