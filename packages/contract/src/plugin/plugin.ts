import { callingModules } from './calling-modules.js';
import type { Engine } from './engine.js';
import type { FrontEnd } from '../ports/front-end.js';
import type { Owner } from '../ports/owner.js';
import type { Token } from '../ports/token.js';
import type { TransportClass } from '../ports/transport.js';

/** A class with `@inject` at all of its constructor parameters. */
export type Injectable<T> = new (...args: never[]) => T;

/**
 * An object that a plugin makes for itself (`scope: plugin`) or for every plugin (`scope: daemon`). `provide` makes one.
 */
export interface Provision<T = unknown> {
  readonly token: Token<T>;
  readonly useClass: Injectable<T>;
  readonly scope: 'plugin' | 'daemon';
  /**
   * Set by `provide`, whose services are made at the start. Without it, the object is made when it is first injected.
   */
  readonly lifecycle?: Lifecycle;
}

/** What the executive does with the instance of a provision's class. */
export interface Lifecycle {
  /** Returns the service. A value or a factory has a class only to hold that. */
  serviceOf(instance: unknown): unknown;
  start?(service: unknown): unknown;
  readonly startTimeout?: number;
  ready?(service: unknown): unknown;
  quiesce?(service: unknown): unknown;
  stop?(service: unknown): unknown;
  forOwner?(service: unknown, owner: Owner): unknown;
  readonly perProcess?: ProvisionSource;
}

/** Says to another process where a provision is made. */
export interface ProvisionSource {
  /** The URLs of the modules that have called `provide`, the innermost first. */
  readonly modules: readonly string[];
  readonly site: string;
  /** Counts the provisions of the same site. */
  readonly index: number;
}

/** The export `plugin` of the module that a manifest names as its `entry`. */
export interface Plugin {
  readonly $type: '@coterie/plugin';
  readonly version: 1;
  readonly engines: readonly Injectable<Engine>[];
  /** The transport classes, keyed by their names in `totem.transport`. */
  readonly transports: Readonly<Record<string, TransportClass>>;
  readonly frontEnds: readonly Injectable<FrontEnd>[];
  readonly provides: readonly Provision[];
  /** What a member needs to run the plugin's services without a package. `module` is the URL of its definition. */
  readonly local?: Pick<PluginDefinition, 'name' | 'schema'> & { readonly module: string | undefined };
}

export interface PluginDefinition {
  engines?: readonly Injectable<object & Engine>[];
  transports?: Readonly<Record<string, TransportClass>>;
  frontEnds?: readonly Injectable<FrontEnd>[];
  provides?: readonly Provision[];
  /** Names the log, the counters and the settings of a member's plugin that has no package, and so no manifest. */
  name?: string | undefined;
  /** The JSON Schema of the settings of such a plugin. */
  schema?: { readonly type: 'object'; readonly [keyword: string]: unknown } | undefined;
}

export function definePlugin(definition: PluginDefinition): Plugin {
  const { name, schema, provides = [] } = definition;
  return {
    $type: '@coterie/plugin',
    version: 1,
    engines: definition.engines ?? [],
    transports: definition.transports ?? {},
    frontEnds: definition.frontEnds ?? [],
    provides,
    ...(provides.length > 0 && { local: { name, schema, module: callingModules(definePlugin)[0] } }),
  };
}
