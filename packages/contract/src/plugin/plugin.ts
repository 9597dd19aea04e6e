import { callingModules } from './calling-modules.js';
import type { Engine } from './engine.js';
import type { FrontEnd } from '../ports/front-end.js';
import type { Owner } from '../ports/owner.js';
import type { Token } from '../ports/token.js';
import type { TransportClass } from '../ports/transport.js';

/** A class whose constructor parameters are all decorated with `@inject`. */
export type Injectable<T> = new (...args: never[]) => T;

/**
 * Describes an object that a plugin provides either to itself (`scope: plugin`) or to every plugin (`scope: daemon`).
 * Use `provide` to create a provision.
 */
export interface Provision<T = unknown> {
  readonly token: Token<T>;
  readonly useClass: Injectable<T>;
  readonly scope: 'plugin' | 'daemon';
  /**
   * The lifecycle hooks, which `provide` sets. If they are present, the service is created when the node starts.
   * Otherwise, the object is created when it is first injected.
   */
  readonly lifecycle?: Lifecycle;
}

/** The hooks through which the executive manages the instance of a provision's class. */
export interface Lifecycle {
  /**
   * Returns the service that the instance represents. If the service is a value or comes from a factory, the instance
   * is only a wrapper that holds it.
   */
  serviceOf(instance: unknown): unknown;
  start?(service: unknown): unknown;
  readonly startTimeout?: number;
  ready?(service: unknown): unknown;
  quiesce?(service: unknown): unknown;
  stop?(service: unknown): unknown;
  forOwner?(service: unknown, owner: Owner): unknown;
  readonly perProcess?: ProvisionSource;
}

/** Identifies the place in the code that creates a provision, so that another process can create the same provision. */
export interface ProvisionSource {
  /** The URLs of the modules that were on the stack when `provide` was called, starting with the direct caller. */
  readonly modules: readonly string[];
  readonly site: string;
  /** The index of this provision among the provisions that were created at the same call site. */
  readonly index: number;
}

/** A plugin. The module that the manifest names as its `entry` exports this object as `plugin`. */
export interface Plugin {
  readonly $type: '@coterie/plugin';
  readonly version: 1;
  readonly engines: readonly Injectable<Engine>[];
  /** The transport classes, keyed by their names in `totem.transport`. */
  readonly transports: Readonly<Record<string, TransportClass>>;
  readonly frontEnds: readonly Injectable<FrontEnd>[];
  readonly provides: readonly Provision[];
  /**
   * The information that a member needs to run the plugin's services when the plugin has no package. `module` is the
   * URL of the module that defines the plugin.
   */
  readonly local?: Pick<PluginDefinition, 'name' | 'schema'> & { readonly module: string | undefined };
}

/** The argument of {@link definePlugin}, which lists everything that the plugin adds to a node. */
export interface PluginDefinition {
  /** The plugin's engine classes. For a definition from `defineEngine`, pass its `engine` property. */
  engines?: readonly Injectable<object & Engine>[];
  /** The plugin's transport classes, keyed by their names in `totem.transport`. */
  transports?: Readonly<Record<string, TransportClass>>;
  /** The classes of the plugin's front-ends, through which programs connect to the node. */
  frontEnds?: readonly Injectable<FrontEnd>[];
  /** The services that the plugin offers to other plugins. Create each item with `provide`. */
  provides?: readonly Provision[];
  /**
   * The name under which the plugin's log lines, counters and settings appear. It applies to a member's plugin that has
   * no package, and therefore no manifest.
   */
  name?: string | undefined;
  /** The JSON Schema for the settings of a member's plugin that has no package. */
  schema?: { readonly type: 'object'; readonly [keyword: string]: unknown } | undefined;
}

/**
 * Defines a plugin, which adds engines, transports, front-ends or services to a node. Export the result as `plugin`
 * from the module that the package's manifest names as its `entry`.
 */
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
