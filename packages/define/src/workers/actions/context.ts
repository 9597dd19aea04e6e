import { Logger } from '@coterie/contract';
import { invalidArgument } from '@coterie/contract/portable';
import { clientOn, type CallOptions, type EngineClient } from '../../client/client.js';
import type { EngineDescription, SettingValues, Tokens } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { lazyObject, type Key } from '../../client/lazy-object.js';
import { readValue } from '../../wire/values.js';
import type { ActionFunction } from '../../definition/action.js';
import type { LocalAttempt } from './attempt.js';

/** All that one attempt needs, as plain data. */
export interface AttemptOrder {
  readonly name: string;
  readonly id: string;
  readonly number: number;
  /** The call, serialised. */
  readonly line: string;
  readonly timeout: number;
  readonly settings: SettingValues;
  /** Whether the action's attempts have been so short that its process need not confirm the start of this one. */
  readonly isShort: boolean;
}

type Method = ((...args: unknown[]) => Promise<unknown>) & { watch?(...args: unknown[]): unknown };

/** The client of an engine that all attempts share. */
interface Shared {
  readonly client: EngineClient;
  /** All properties of the client, and those of them that make calls. */
  readonly keys: ReadonlySet<Key>;
  readonly calls: ReadonlySet<Key>;
}

/** Calls the functions of actions with their contexts, in whichever process. */
export class ActionContexts {
  private readonly clients = new Map<string, Shared>();
  /** Finding a client by the contents of a description would take longer for each method of the engine. */
  private readonly byDescription = new WeakMap<EngineDescription, Shared>();

  constructor(
    private readonly engine: EngineDescription,
    private readonly tokens: Tokens,
    private readonly hostOf: (service: number) => ClientHost,
  ) {}

  /** @param injected returns the object that the engine injects under a key */
  run(
    run: ActionFunction,
    order: AttemptOrder,
    local: LocalAttempt,
    injected: (key: string) => unknown,
  ): unknown {
    const { id, number: attempt, line, settings } = order;
    // The signal ends a call. A timeout of the call would also count the time for which another job blocks.
    const clientOf = (engine: EngineDescription): EngineClient =>
      this.shared(engine).client.withOptions({ signal: local.callSignal, timeout: Infinity });
    const viewFor = (engine: EngineDescription): EngineClient =>
      viewOf(clientOf(engine), this.shared(engine), local);
    let own: EngineClient | undefined;
    const context = {
      settings,
      id,
      attempt,
      use(engine: EngineDescription, options?: unknown): EngineClient {
        // `map` passes an index as the second argument.
        if (typeof options === 'object')
          throw invalidArgument(
            '"use" of an action takes no options: write use(engine).withOptions(options)',
          );
        return viewFor(engine);
      },
      call: (name: string, ...args: unknown[]) =>
        local.track((own ??= clientOf(this.engine)).call(name, ...args)),
      get signal(): AbortSignal {
        return local.signal;
      },
    };
    for (const [key, token] of Object.entries(this.tokens)) {
      const service = injected(key);
      // Any other service may hand out a signal that aborts with the attempt, as a lock does.
      const get = (): unknown => (token === Logger || local.obtainSignal(), service);
      Object.defineProperty(context, key, { get, enumerable: true, configurable: true });
    }
    const [, ...args] = readValue(line) as never[];
    return run(context as never, ...args);
  }

  close(): void {
    for (const { client } of this.clients.values()) void client.close();
  }

  private shared(engine: EngineDescription): Shared {
    const known = this.byDescription.get(engine);
    if (known !== undefined) return known;
    // An action may make a new description for each attempt.
    const key = JSON.stringify([engine.service, engine.commands, engine.queries, engine.events]);
    let shared = this.clients.get(key);
    if (shared === undefined) {
      const client = clientOn(engine, this.hostOf(engine.service));
      const calls = new Set(['call', ...engine.commands, ...engine.queries]);
      this.clients.set(key, (shared = { client, keys: new Set(Reflect.ownKeys(client)), calls }));
    }
    this.byDescription.set(engine, shared);
    return shared;
  }
}

/** Returns a client whose calls belong to the attempt. It cannot be closed, because others share its connection. */
function viewOf(client: EngineClient, shared: Shared, local: LocalAttempt): EngineClient {
  const close = (): Promise<void> => Promise.resolve();
  const withOptions = (options: CallOptions): EngineClient => {
    // The author's signal, even an undefined one, must not replace the signal that ends the attempt's calls.
    const signal = options?.signal ? AbortSignal.any([options.signal, local.callSignal]) : local.callSignal;
    return viewOf(client.withOptions(options).withOptions({ signal }), shared, local);
  };
  const own = { withOptions, close, [Symbol.asyncDispose]: close };
  return lazyObject(shared.keys, (key) => {
    if (!shared.calls.has(key)) return Reflect.get(Object.hasOwn(own, key) ? own : client, key);
    const method = Reflect.get(client, key) as Method;
    const tracked: Method = (...args) => local.track(method(...args));
    if (method.watch) tracked.watch = (...args) => (local.obtainSignal(), method.watch!(...args));
    return tracked;
  }) as EngineClient;
}
