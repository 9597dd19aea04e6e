import 'reflect-metadata';
import { CoterieError, type Injectable, type Token } from '@coterie/contract';
import { injectedParameters, type InjectedParameter } from '@coterie/contract/host';
import {
  container as globalContainer,
  inject,
  injectable,
  instanceCachingFactory,
  type DependencyContainer,
} from 'tsyringe';
// @ts-expect-error The module has no declarations beside it.
import { typeInfo } from 'tsyringe/dist/cjs/dependency-container.js';
import { parameterProblems } from './parameters.js';
import type { LoadedPlugin } from './plugin-package.js';
import { describeThrown } from './thrown.js';

/** Values by token: the ports that the executive gives to all plugins, to one, or to an engine. */
export type Ports = ReadonlyMap<Token<unknown>, unknown>;

/** The construction that is in progress. */
interface Building {
  /** Classes under construction, the outermost first. They make a cycle visible. */
  readonly stack: Injectable<unknown>[];
  /** The innermost error: tsyringe replaces it by a plain Error at each level. */
  failure: CoterieError | undefined;
}

/**
 * The containers of one executive: a root, and below it one for every plugin. tsyringe's global container is not
 * used, so that several executives can run in one process.
 */
export class PluginContainers {
  private readonly root = globalContainer.createChildContainer();
  private readonly opened: PluginContainer[] = [];
  private readonly building: Building = { stack: [], failure: undefined };

  /** @param ports for every plugin */
  constructor(ports: Ports) {
    registerAll(this.root, ports);
  }

  /**
   * Makes a container with the objects that the plugin provides. Other plugins can use those with `scope: daemon`. An
   * object is constructed when it is first needed.
   * @param ports for everything that the plugin constructs
   */
  open(plugin: LoadedPlugin, ports: Ports): PluginContainer {
    const own = new PluginContainer(plugin, this.root, ports, this.opened, this.building);
    this.opened.push(own);
    return own;
  }

  /** Adds ports for every plugin. Objects that are constructed from now on can use them. */
  add(ports: Ports): void {
    registerAll(this.root, ports);
  }

  /** The object that a plugin provides for the daemon. Undefined: no plugin does. */
  provided<T>(token: Token<T>): T | undefined {
    return this.root.isRegistered(token) ? this.root.resolve<T>(token) : undefined;
  }
}

export class PluginContainer {
  private readonly container: DependencyContainer;

  /** Use {@link PluginContainers.open}. */
  constructor(
    private readonly plugin: LoadedPlugin,
    private readonly root: DependencyContainer,
    ports: Ports,
    private readonly siblings: readonly PluginContainer[],
    private readonly building: Building,
  ) {
    this.container = root.createChildContainer();
    registerAll(this.container, ports);
    for (const { token, useClass, scope } of plugin.plugin.provides) {
      const target = scope === 'daemon' ? root : this.container;
      target.register(token, {
        useFactory: instanceCachingFactory(() => this.construct(useClass, new Map())),
      });
    }
  }

  /**
   * Constructs `type` with the values of the tokens that its constructor names. It looks for them in `ports`, which
   * are for this object alone, then in the plugin's container, then in the root.
   * @throws CoterieError COTERIE_E_INJECT_PARAMETER, _INHERITED, _TOKEN, _CYCLE, _CONSTRUCTOR. A CoterieError of the
   * constructor itself passes unchanged.
   */
  construct<T>(type: Injectable<T>, ports: Ports): T {
    const { building } = this;
    const start = building.stack.indexOf(type);
    building.stack.push(type);
    try {
      if (start >= 0) {
        const cycle = building.stack.slice(start).map(nameOf).join(' -> ');
        throw new CoterieError('COTERIE_E_INJECT_CYCLE', `${this.who(type)} needs itself: ${cycle}.`);
      }
      return this.scopeFor(type, ports).resolve(type as new () => T);
    } catch (error) {
      building.failure ??= error instanceof CoterieError ? error : this.thrownBy(type, error);
      throw building.failure;
    } finally {
      // tsyringe would keep the class for ever, and with a class that was made for one node, that whole node.
      (typeInfo as Map<unknown, unknown>).delete(type);
      building.stack.pop();
      if (building.stack.length === 0) building.failure = undefined;
    }
  }

  /** Checks the parameters of `type`, declares them to tsyringe, and returns a container that can construct it. */
  private scopeFor(type: Injectable<unknown>, ports: Ports): DependencyContainer {
    const [problem] = parameterProblems(type, this.who(type));
    if (problem !== undefined) throw new CoterieError(problem.code, `${problem.message}.`);
    const scope = this.container.createChildContainer();
    registerAll(scope, ports);
    injectedParameters(type).forEach((parameter, index) => {
      const { token, optional } = parameter as InjectedParameter;
      inject(token)(type, undefined, index);
      // Do not search recursively: above the root is tsyringe's global container.
      if ([scope, this.container, this.root].some((each) => each.isRegistered(token))) return;
      if (!optional) throw new CoterieError('COTERIE_E_INJECT_TOKEN', this.unknownToken(type, index, token));
      scope.register(token, { useFactory: () => undefined });
    });
    // Only tokens count. With emitDecoratorMetadata, tsyringe would also construct parameters that have a default.
    Reflect.defineMetadata('design:paramtypes', [], type);
    injectable()(type as new () => unknown);
    // Otherwise the search for it would leave an entry in the global container.
    return scope.register(type as new () => unknown, { useClass: type as new () => unknown });
  }

  private thrownBy(type: Injectable<unknown>, cause: unknown): CoterieError {
    const message = `${this.who(type)} threw an error in its constructor: ${describeThrown(cause)}`;
    return new CoterieError('COTERIE_E_INJECT_CONSTRUCTOR', message, { cause });
  }

  private unknownToken(type: Injectable<unknown>, index: number, token: symbol): string {
    const wanted = `${this.who(type)} asks for ${describe(token)} as parameter ${index}, which no installed plugin provides for it`;
    const owner = this.siblings.find(
      (sibling) =>
        sibling !== this && sibling.plugin.plugin.provides.some((provision) => provision.token === token),
    );
    return owner === undefined
      ? `${wanted}. A plugin can provide it: definePlugin({ provides: [{ token, useClass, scope: 'daemon' }] }).`
      : `${wanted}. Plugin ${owner.plugin.manifest.name} provides it only for itself (scope: plugin).`;
  }

  private who(type: Injectable<unknown>): string {
    return `${nameOf(type)} of plugin ${this.plugin.manifest.name} (${this.plugin.packageName})`;
  }
}

function registerAll(container: DependencyContainer, ports: Ports): void {
  // registerInstance does not accept undefined.
  for (const [token, value] of ports) container.register(token, { useFactory: () => value });
}

function nameOf(type: Injectable<unknown>): string {
  return type.name || 'a class without name';
}

function describe(token: symbol): string {
  return token.description ?? 'a token without name';
}
