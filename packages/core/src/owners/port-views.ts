/* What `forOwner` is to a service, for the executive's own ports. */
import {
  ClientRouter,
  Config,
  ConfigurationEditor,
  type Connection,
  Database,
  type HttpHandler,
  HttpListener,
  Nodelist,
  Observations,
  Processes,
  QuorumControl,
  type QuorumForecast,
} from '@coterie/contract';
import { describeToken, EngineSettings } from '@coterie/contract/host';
import type { PluginOwner } from './owner.js';

type Method = (...args: unknown[]) => unknown;

/** The methods whose last argument is a listener, or an object of listeners. A function that they return removes it. */
const SUBSCRIBING = new Map<symbol, readonly string[]>([
  [Config, ['onReload', 'onValidate'] satisfies (keyof Config)[]],
  [EngineSettings, ['onReload', 'onValidate'] satisfies (keyof Config)[]],
  [ConfigurationEditor, ['onChange'] satisfies (keyof ConfigurationEditor)[]],
  [Database, ['track', 'onChange'] satisfies (keyof Database)[]],
  [Nodelist, ['onReload'] satisfies (keyof Nodelist)[]],
  [Observations, ['watch', 'follow'] satisfies (keyof Observations)[]],
  [Processes, ['start', 'adopt'] satisfies (keyof Processes)[]],
  [QuorumControl, ['onSet'] satisfies (keyof QuorumControl)[]],
]);

/** Returns the port in a form whose listeners run as the owner's code, and end with it. */
export function portFor(owner: PluginOwner, token: symbol, port: unknown): unknown {
  if (token === HttpListener) return owner.viewOf(token, () => httpListenerFor(owner, port as HttpListener));
  if (token === ClientRouter && owner.guard.isSupervised)
    return owner.viewOf(token, () => routerFor(owner, port as ClientRouter));
  const subscribing = SUBSCRIBING.get(token);
  if (subscribing === undefined) return port;
  return owner.viewOf(token, () =>
    mapMethods(port as object, (method, key) =>
      subscribing.includes(key)
        ? subscriberFor(owner, `a listener of ${describeToken(token).name}.${key}`, method)
        : token === QuorumControl && key === 'forecast'
          ? (forecast) => method(forecastOf(owner, forecast as QuorumForecast))
          : method,
    ),
  );
}

function subscriberFor(owner: PluginOwner, where: string, subscribe: Method): Method {
  const bind = (listener: Method): Method => owner.bind(where, listener);
  return (...args) => {
    const listener = args.pop();
    const bound = typeof listener === 'function' ? bind(listener as Method) : mapMethods(listener!, bind);
    const result = subscribe(...args, bound);
    if (typeof result !== 'function') return result;
    const cancel = owner.onEnd(result as Method);
    return () => {
      cancel();
      (result as Method)();
    };
  };
}

function forecastOf({ guard }: PluginOwner, forecast: QuorumForecast): QuorumForecast {
  const where = 'its forecast of quorum';
  return {
    possible: (nodes) => guard.runLocal(where, () => forecast.possible(nodes), true),
    resign: (nodes) => guard.runLocal(where, () => forecast.resign(nodes), undefined),
  };
}

/** The listener needs the outcome of a handler, so `bind` does not fit. */
function httpListenerFor(owner: PluginOwner, listener: HttpListener): object {
  const where = 'a handler of HttpListener';
  const reporting =
    (answer: HttpHandler): HttpHandler =>
    async (request) => {
      try {
        return await owner.run(where, () => answer(request));
      } catch (error) {
        owner.guard.failedLocally(where, error);
        throw error;
      }
    };
  return mapMethods(listener, (method, key) =>
    key === 'listen' ? (address, answer) => method(address, reporting(answer as HttpHandler)) : method,
  );
}

/** Engines write to a front-end's connections in their deliveries. The router closes one whose `reserve` has failed. */
function routerFor({ guard }: PluginOwner, router: ClientRouter): object {
  const guarded = (connection: Connection): object =>
    connection.internal
      ? connection
      : mapMethods(
          connection,
          (method) =>
            (...args) =>
              guard.runLocal('a connection', () => method(...args), undefined),
        );
  return mapMethods(router, (method, key) =>
    key === 'accept' ? (service, connection) => method(service, guarded(connection as Connection)) : method,
  );
}

/** Returns an object that forwards to all members of `source`. Unlike a proxy, it costs a call next to nothing. */
function mapMethods(source: object, map: (method: Method, key: string) => Method): object {
  const view = Object.create(Reflect.getPrototypeOf(source)) as object;
  for (
    let level: object | null = source;
    level && level !== Object.prototype;
    level = Reflect.getPrototypeOf(level)
  )
    for (const [key, { value, enumerable = false }] of Object.entries(
      Object.getOwnPropertyDescriptors(level),
    )) {
      if (key === 'constructor' || Object.hasOwn(view, key)) continue;
      // Looked up at each call, because a test may replace the method of a port.
      const forward: Method = (...args) => (source as Record<string, Method>)[key]!(...args);
      const member =
        typeof value === 'function'
          ? { value: map(forward, key), writable: true }
          : { get: (): unknown => Reflect.get(source, key) };
      Object.defineProperty(view, key, { ...member, enumerable, configurable: true });
    }
  return view;
}
