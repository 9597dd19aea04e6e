import { Logger } from '@coterie/contract';
import { invalidArgument } from '@coterie/contract/portable';
import { clientOn, type CallOptions, type EngineClient } from '../../client/client.js';
import type { EngineDescription, SettingValues, Tokens } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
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

/** Calls the functions of actions with their contexts, in whichever process. */
export class ActionContexts {
  /** One client for each engine, which all attempts share. */
  private readonly clients = new Map<string, EngineClient>();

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
      this.shared(engine).withOptions({ signal: local.callSignal, timeout: Infinity });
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
        return viewOf(clientOf(engine), engine, local);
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
    for (const client of this.clients.values()) void client.close();
  }

  private shared(engine: EngineDescription): EngineClient {
    // An action may make a new description for each attempt.
    const key = JSON.stringify([engine.service, engine.commands, engine.queries, engine.events]);
    if (!this.clients.has(key)) this.clients.set(key, clientOn(engine, this.hostOf(engine.service)));
    return this.clients.get(key)!;
  }
}

/** Returns a client whose calls belong to the attempt. It cannot be closed, because others share its connection. */
function viewOf(client: EngineClient, engine: EngineDescription, local: LocalAttempt): EngineClient {
  const close = (): Promise<void> => Promise.resolve();
  const withOptions = (options: CallOptions): EngineClient => {
    // The author's signal, even an undefined one, must not replace the signal that ends the attempt's calls.
    const signal = options?.signal ? AbortSignal.any([options.signal, local.callSignal]) : local.callSignal;
    return viewOf(client.withOptions(options).withOptions({ signal }), engine, local);
  };
  const view = { ...client, withOptions, close, [Symbol.asyncDispose]: close };
  for (const name of ['call', ...engine.commands, ...engine.queries]) {
    const method = Reflect.get(client, name) as Method;
    const tracked: Method = (...args) => local.track(method(...args));
    if (method.watch) tracked.watch = (...args) => (local.obtainSignal(), method.watch!(...args));
    Reflect.set(view, name, tracked);
  }
  return view;
}
