/*
 * What the executive does with the services of plugins: it supervises them, starts and stops them, and runs their call
 * hooks.
 */
import { CallHooks, CoterieError, type CallHook } from '@coterie/contract';
import { describeToken } from '@coterie/contract/host';
import { Guard } from '../engines/guard.js';
import type { Service } from '../plugins/container.js';
import type { LoadedPlugin } from '../plugins/plugin-package.js';
import { describeThrown } from '../plugins/thrown.js';
import { HookedCalls, type GuardedHook } from '../routing/call-monitor.js';
import type { EngineOffer } from './offer.js';

const SERVICE_TIMEOUT_MS = 10_000;
/** The shortest timeout that the watchdog can measure. */
const HOOK_TIMEOUT_MS = 500;

/** A part of a node that the executive starts and stops. */
export interface Part {
  start?(): unknown;
  stop(): unknown;
}

/** Keeps the uncaught errors of a plugin with services from stopping the node. Engines have their own supervision. */
export function superviseServices({ manifest }: LoadedPlugin, guard: Guard, offer: EngineOffer): void {
  if (manifest.kind !== 'service' || offer.supervisor === undefined) return;
  guard.enclose = offer.supervisor.supervise({
    name: manifest.name,
    handlerTimeout: SERVICE_TIMEOUT_MS,
    failed: (where, error) => guard.failedLocally(where, error),
    // Others have injected its services, so the node cannot start again without it.
    terminated: ({ message }) =>
      offer.fail(new CoterieError('COTERIE_E_ENGINE_FAILED', `${manifest.name}: ${message}`)),
  });
}

/** Returns a service's hooks as a part of the node, with a name for messages. The list is empty if it has none. */
export function partOf({ plugin, provision, value }: Service, guard: Guard): [what: string, part: Part][] {
  const { lifecycle, token } = provision;
  if (lifecycle?.start === undefined && lifecycle?.stop === undefined) return [];
  const what = `the service ${describeToken(token).name} of ${plugin.packageName}`;
  const run = async (hook: 'start' | 'stop'): Promise<unknown> =>
    guard.enclose(hook, () => lifecycle[hook]?.(value), false)();
  const refuse = (cause: unknown): never => {
    throw new CoterieError('COTERIE_E_PLUGIN_START', `${what} did not start: ${describeThrown(cause)}`, {
      cause,
    });
  };
  return [[what, { start: () => run('start').catch(refuse), stop: () => run('stop') }]];
}

/** Returns undefined if no plugin has a call hook. */
export function monitorOf(services: readonly Service[], offer: EngineOffer): HookedCalls | undefined {
  const hooks = services
    .filter(({ provision }) => provision.token === CallHooks)
    .map((each) => guarded(each, offer));
  return hooks.length === 0 ? undefined : new HookedCalls(hooks, offer.clock, offer.timers);
}

function guarded({ plugin, value }: Service, { logs, counters, supervisor, fail }: EngineOffer): GuardedHook {
  const { name } = plugin.manifest;
  const counter = (what: string) => counters.at(`stats.${name}.${what}`);
  const guard = new Guard(
    logs(name),
    counter('failures'),
    counter('slow_handlers'),
    () => (own.hasLooped = true),
  );
  const title = `the call hook of ${name}`;
  const own = {
    hook: Object(value) as CallHook,
    guard,
    hasLooped: supervisor?.banned?.(title) !== undefined,
  };
  if (supervisor !== undefined)
    guard.enclose = supervisor.supervise({
      name: title,
      handlerTimeout: HOOK_TIMEOUT_MS,
      failed: (where, error) => guard.failedLocally(where, error),
      terminated: fail,
    });
  return own;
}
