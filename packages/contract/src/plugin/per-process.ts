/* How another process finds the provider of a service with `perProcess`. */
import type { Owner } from '../ports/owner.js';
import { describeToken, token } from '../ports/token.js';
import type { Provision, ProvisionSource } from './plugin.js';

export interface PerProcessService {
  readonly token: symbol;
  readonly source: ProvisionSource;
  /** That of the node's own instance. */
  readonly owner: Owner;
}

/** For a plugin that runs code in other processes. */
export interface PerProcessServices {
  /** The services with `perProcess` that the object of this owner injects. */
  usedBy(user: Owner): readonly PerProcessService[];
  /** Reports an uncaught error of such a process, if its stack trace points to another plugin than that of `user`. */
  passOn(user: Owner, where: string, error: unknown): void;
}
export const PerProcessServices = token<PerProcessServices>('PerProcessServices');

/** Offered by the hosts of tests, whose actions run in the node although those of production do not. */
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

/** Imports the modules that have made a provision in the node. Returns the one that they make in this process. */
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
