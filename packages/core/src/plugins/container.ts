import 'reflect-metadata';
import { CoterieError, type Injectable, Owner, type Token } from '@coterie/contract';
import {
  describeToken,
  injectedParameters,
  type InjectedParameter,
  type Provision,
} from '@coterie/contract/host';
import {
  container as globalContainer,
  inject,
  injectable,
  instanceCachingFactory,
  type DependencyContainer,
} from 'tsyringe';
// @ts-expect-error The module has no declarations beside it.
import { typeInfo } from 'tsyringe/dist/cjs/dependency-container.js';
import type { PluginOwner } from '../owners/owner.js';
import { portFor } from '../owners/port-views.js';
import { parameterProblems } from './parameters.js';
import type { LoadedPlugin } from './plugin-package.js';
import { refuseHidden, refuseRepeated, whyMissing } from './providers.js';
import { describeThrown } from './thrown.js';

/** Values by token: the ports that the executive gives to all plugins, to one, or to an engine. */
export type Ports = ReadonlyMap<Token<unknown>, unknown>;

/** An object that a plugin has provided. */
export interface Service {
  readonly plugin: LoadedPlugin;
  readonly provision: Provision;
  readonly value: unknown;
  readonly owner: PluginOwner;
}

/** The owner for whom a scope resolves tokens. */
const ownerOf = new WeakMap<DependencyContainer, PluginOwner>();

/** What the containers of one executive share. */
interface Shared {
  readonly root: DependencyContainer;
  readonly plugins: LoadedPlugin[];
  /** The services in the order in which their construction ended, so each follows those that it injects. */
  readonly services: Service[];
  /** For each extension point, the tokens under which its objects are registered. */
  readonly extensions: Map<symbol, symbol[]>;
  /** Classes under construction, the outermost first. They make a cycle visible. */
  readonly stack: Injectable<unknown>[];
  /** The innermost error: tsyringe replaces it by a plain Error at each level. */
  failure: CoterieError | undefined;
}

/**
 * The containers of one executive: a root, and below it one for every plugin. tsyringe's global container is not used,
 * so that several executives can run in one process.
 */
export class PluginContainers {
  private readonly root = globalContainer.createChildContainer();
  private readonly shared: Shared = {
    root: this.root,
    plugins: [],
    services: [],
    extensions: new Map(),
    stack: [],
    failure: undefined,
  };

  /** @param ports for every plugin */
  constructor(ports: Ports) {
    registerAll(this.root, ports);
    this.root.register(Owner, { useFactory: (scope) => ownerOf.get(scope) });
  }

  /**
   * Makes a container with the objects that the plugin provides. Other plugins can use those with `scope: daemon`. An
   * object is constructed when it is first needed.
   * @param ports for everything that the plugin constructs
   * @param openOwner returns the owner for one more object of the plugin. Without it, objects get no views.
   */
  open(plugin: LoadedPlugin, ports: Ports, openOwner?: () => PluginOwner): PluginContainer {
    refuseRepeated(plugin);
    refuseHidden([plugin], ports);
    this.shared.plugins.push(plugin);
    return new PluginContainer(plugin, ports, this.shared, openOwner);
  }

  /** The services constructed so far. Each follows those that it injects. */
  get services(): readonly Service[] {
    return this.shared.services;
  }

  /** Adds ports for every plugin. Objects that are constructed from now on can use them. */
  add(ports: Ports): void {
    refuseHidden(this.shared.plugins, ports);
    registerAll(this.root, ports);
  }

  /** Returns the object that a plugin provides for the daemon, or undefined if none does. */
  provided<T>(token: Token<T>): T | undefined {
    return this.root.isRegistered(token) ? this.root.resolve<T>(token) : undefined;
  }
}

export class PluginContainer {
  private readonly container: DependencyContainer;
  /** The tokens of the services that are made at the start. */
  private readonly eager: symbol[] = [];

  /** Use {@link PluginContainers.open}. */
  constructor(
    private readonly plugin: LoadedPlugin,
    ports: Ports,
    private readonly shared: Shared,
    private readonly openOwner?: () => PluginOwner,
  ) {
    this.container = shared.root.createChildContainer();
    registerAll(this.container, ports);
    for (const provision of plugin.plugin.provides) {
      const token = describeToken(provision.token).isExtensionPoint
        ? this.extend(provision.token)
        : provision.token;
      const target = provision.scope === 'daemon' ? shared.root : this.container;
      // The factory caches the service and not its value, which may be undefined.
      const service = instanceCachingFactory(() => this.make(provision));
      target.register(token, { useFactory: (scope) => serviceFor(ownerOf.get(scope), service(scope)) });
      if (provision.lifecycle !== undefined) this.eager.push(token);
    }
  }

  /**
   * Makes the services of `provide` and `extend`, also those that nobody injects.
   * @throws CoterieError COTERIE_E_INJECT_*
   */
  constructServices(): void {
    for (const token of this.eager) this.container.resolve(token);
  }

  /**
   * Constructs `type` with the values of the tokens that its constructor names. It looks for them in `ports`, which
   * are for this object alone, then in the plugin's container, then in the root.
   * @throws CoterieError COTERIE_E_INJECT_PARAMETER, _INHERITED, _TOKEN, _CYCLE, _CONSTRUCTOR. A CoterieError of the
   * constructor itself passes unchanged.
   */
  construct<T>(type: Injectable<T>, ports: Ports, owner = this.openOwner?.()): T {
    const { shared } = this;
    const start = shared.stack.indexOf(type);
    shared.stack.push(type);
    try {
      if (start >= 0) {
        const cycle = shared.stack.slice(start).map(nameOf).join(' -> ');
        throw new CoterieError('COTERIE_E_INJECT_CYCLE', `${this.who(type)} needs itself: ${cycle}.`);
      }
      const scope = this.scopeFor(type, ports);
      const resolve = (): T => scope.resolve(type as new () => T);
      if (owner === undefined) return resolve();
      ownerOf.set(scope, owner);
      owner.resolve = (token, user) => this.resolveLater(scope, token, user);
      return owner.run('the constructor', resolve);
    } catch (error) {
      shared.failure ??= error instanceof CoterieError ? error : this.thrownBy(type, error);
      throw shared.failure;
    } finally {
      // tsyringe would retain the class forever, and a class that was created for one node retains that whole node.
      (typeInfo as Map<unknown, unknown>).delete(type);
      shared.stack.pop();
      if (shared.stack.length === 0) shared.failure = undefined;
    }
  }

  /** Returns a token for one more object of an extension point. */
  private extend(point: symbol): symbol {
    const { extensions } = this.shared;
    const own = Symbol(point.description);
    extensions.set(point, [...(extensions.get(point) ?? []), own]);
    return own;
  }

  private make(provision: Provision): Service {
    const owner = this.openOwner?.();
    const instance = this.construct(provision.useClass, new Map(), owner);
    const value = provision.lifecycle === undefined ? instance : provision.lifecycle.serviceOf(instance);
    const service = { plugin: this.plugin, provision, value, owner: owner! };
    this.shared.services.push(service);
    return service;
  }

  /** Checks the parameters of `type`, declares them to tsyringe, and returns a container that can construct it. */
  private scopeFor(type: Injectable<unknown>, ports: Ports): DependencyContainer {
    const [problem] = parameterProblems(type, this.who(type));
    if (problem !== undefined) throw new CoterieError(problem.code, `${problem.message}.`);
    const { plugins } = this.shared;
    refuseHidden(plugins, ports, this.plugin);
    const scope = this.container.createChildContainer();
    registerAll(scope, ports);
    injectedParameters(type).forEach((parameter, index) => {
      const { token, optional, key } = parameter as InjectedParameter;
      inject(token)(type, undefined, index);
      if (this.offers(scope, token)) return;
      if (optional) scope.register(token, { useFactory: () => undefined });
      else {
        const as = key === undefined ? `parameter ${index}` : `"${key}"`;
        const wanted = `${this.who(type)} injects ${describeToken(token).name} as ${as}`;
        throw new CoterieError(
          'COTERIE_E_INJECT_TOKEN',
          `${wanted}, ${whyMissing(token, this.plugin, plugins)}.`,
        );
      }
    });
    // Only tokens count. With emitDecoratorMetadata, tsyringe would also construct parameters that have a default.
    Reflect.defineMetadata('design:paramtypes', [], type);
    injectable()(type as new () => unknown);
    // Otherwise the search for it would leave an entry in the global container.
    return scope.register(type as new () => unknown, { useClass: type as new () => unknown });
  }

  /** Returns whether the scope can resolve a token. An extension point is registered when it is first asked for. */
  private offers(scope: DependencyContainer, token: symbol): boolean {
    const { root, extensions } = this.shared;
    // Do not search recursively: above the root is tsyringe's global container.
    if ([scope, this.container, root].some((each) => each.isRegistered(token))) return true;
    if (!describeToken(token).isExtensionPoint) return false;
    scope.register(token, {
      useFactory: (asker) => (extensions.get(token) ?? []).map((own) => asker.resolve(own)),
    });
    return true;
  }

  /** `Owner.get`, for the object that `scope` has constructed, or for a child of its owner. */
  private resolveLater(scope: DependencyContainer, token: symbol, user: PluginOwner): unknown {
    if (!this.offers(scope, token)) {
      const why = whyMissing(token, this.plugin, this.shared.plugins);
      throw new CoterieError(
        'COTERIE_E_INJECT_TOKEN',
        `${user.name} asks for ${describeToken(token).name}, ${why}.`,
      );
    }
    const own = scope.createChildContainer();
    ownerOf.set(own, user);
    return own.resolve(token);
  }

  private thrownBy(type: Injectable<unknown>, cause: unknown): CoterieError {
    const message = `${this.who(type)} threw an error in its constructor: ${describeThrown(cause)}`;
    return new CoterieError('COTERIE_E_INJECT_CONSTRUCTOR', message, { cause });
  }

  private who(type: Injectable<unknown>): string {
    return `${nameOf(type)} of plugin ${this.plugin.manifest.name} (${this.plugin.packageName})`;
  }
}

function serviceFor(user: PluginOwner | undefined, service: Service): unknown {
  const { provision, value, owner } = service;
  const { lifecycle } = provision;
  // A private class without hooks is a part of its user, and no service.
  if (lifecycle !== undefined || provision.scope === 'daemon') user?.uses(owner);
  if (user === undefined || lifecycle?.forOwner === undefined) return value;
  return user.viewOf(service, () => owner.run('forOwner', () => lifecycle.forOwner!(value, user)));
}

function registerAll(container: DependencyContainer, ports: Ports): void {
  for (const [token, port] of ports) {
    const useFactory = (scope: DependencyContainer): unknown => {
      const user = ownerOf.get(scope);
      return user === undefined ? port : portFor(user, token, port);
    };
    container.register(token, { useFactory });
  }
}

function nameOf(type: Injectable<unknown>): string {
  return type.name || 'a class without name';
}
