/* How another process finds the provider of a service with `perProcess`. */
import type { Owner } from '../ports/owner.js';
import { describeToken, token } from '../ports/token.js';
import type { Provision, ProvisionSource } from './plugin.js';

export interface PerProcessService {
  readonly token: symbol;
  readonly source: ProvisionSource;
  /** The owner of the service's instance in the node's own process. */
  readonly owner: Owner;
}

/** Gives a plugin that runs code in other processes access to the services that are provided with `perProcess`. */
export interface PerProcessServices {
  /** Returns the `perProcess` services that are injected into the engine or service that `user` represents. */
  usedBy(user: Owner): readonly PerProcessService[];
  /**
   * Reports an uncaught error from one of the other processes under the plugin that raised it. Does nothing unless the
   * stack trace points to a plugin other than the plugin of `user`.
   */
  passOn(user: Owner, where: string, error: unknown): void;
}
export const PerProcessServices = token<PerProcessServices>('PerProcessServices');

/**
 * A token that only test hosts provide. Such a host runs actions inside the node, whereas in production they run
 * outside it.
 */
export const TestHost = token<true>('TestHost');

const KEY = Symbol.for('@coterie/sdk/perProcess@1');

/** The provisions by their call sites. All copies of the SDK share this table. */
const defined = ((globalThis as { [KEY]?: Map<string, Required<Provision>[]> })[KEY] ??= new Map<
  string,
  Required<Provision>[]
>());

/** Returns the provision with its source. @param modules those on the stack of `provide` */
export function withSource(provision: Required<Provision>, modules: readonly string[]): Provision {
  const site = JSON.stringify([describeToken(provision.token).name, modules]);
  const all = defined.get(site) ?? [];
  defined.set(site, all);
  const perProcess = { modules, site, index: all.push(provision) - 1 };
  return { ...provision, lifecycle: { ...provision.lifecycle, perProcess } };
}

/**
 * Imports the modules that created a provision in the node's process, and returns the corresponding provision that they
 * create in the current process.
 */
export async function importProvision({
  modules,
  site,
  index,
}: ProvisionSource): Promise<Required<Provision>> {
  for (const url of modules) {
    await import(url);
    const found = defined.get(site)?.[index];
    if (found !== undefined) return found;
  }
  throw new Error('importing its module does not provide it: call provide at the top level of a module');
}
