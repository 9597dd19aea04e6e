import 'reflect-metadata';
import { CoterieError, type Injectable, type Token } from '@coterie/sdk';
import { injectedParameters } from '@coterie/sdk/host';
import { container as globalContainer, instanceCachingFactory, type DependencyContainer } from 'tsyringe';
import { parameterProblems } from './parameters.js';
import type { LoadedPlugin } from './plugin-package.js';
import { describeThrown } from './thrown.js';

/** Values by token: the ports that the executive gives to all plugins, to one, or to an engine. */
export type Ports = ReadonlyMap<Token<unknown>, unknown>;

/**
 * The containers of one executive: a root, and below it one for every plugin. tsyringe's global container is not
 * used, so that several executives can run in one process.
 */
export class PluginContainers {
  private readonly root = globalContainer.createChildContainer();
  private readonly opened: PluginContainer[] = [];
  /** Classes under construction, the outermost first. They make a cycle visible. */
  private readonly building: Injectable<unknown>[] = [];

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
    private readonly building: Injectable<unknown>[],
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
    if (this.building.includes(type)) {
      const names = [...this.building.slice(this.building.indexOf(type)), type].map(nameOf);
      throw new CoterieError(
        'COTERIE_E_INJECT_CYCLE',
        `${this.who(type)} needs itself: ${names.join(' -> ')}.`,
      );
    }
    this.building.push(type);
    try {
      return this.create(type, this.parameters(type, ports));
    } finally {
      this.building.pop();
    }
  }

  private parameters(type: Injectable<unknown>, ports: Ports): unknown[] {
    const [problem] = parameterProblems(type, this.who(type));
    if (problem !== undefined) throw new CoterieError(problem.code, `${problem.message}.`);
    return injectedParameters(type).map((parameter, index) => {
      // A parameter without a token was refused before.
      if (parameter === undefined) return undefined;
      const token = parameter.token as Token<unknown>;
      if (ports.has(token)) return ports.get(token);
      // Do not search recursively: above the root is tsyringe's global container.
      if (this.container.isRegistered(token)) return this.container.resolve(token);
      if (this.root.isRegistered(token)) return this.root.resolve(token);
      if (parameter.optional) return undefined;
      throw new CoterieError('COTERIE_E_INJECT_TOKEN', this.unknownToken(type, index, token));
    });
  }

  private create<T>(type: Injectable<T>, parameters: unknown[]): T {
    try {
      return new type(...(parameters as never[]));
    } catch (error) {
      if (error instanceof CoterieError) throw error;
      const message = `${this.who(type)} threw an error in its constructor: ${describeThrown(error)}`;
      throw new CoterieError('COTERIE_E_INJECT_CONSTRUCTOR', message, { cause: error });
    }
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
  for (const [token, value] of ports) container.registerInstance(token, value);
}

function nameOf(type: Injectable<unknown>): string {
  return type.name || 'a class without name';
}

function describe(token: symbol): string {
  return token.description ?? 'a token without name';
}
