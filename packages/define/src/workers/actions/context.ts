import { clientOn, type EngineClient } from '../../client/client.js';
import type { EngineDescription, SettingValues } from '../../definition/spec.js';
import type { ClientHost } from '../../client/host.js';
import { readValue } from '../../wire/values.js';
import type { ActionFunction } from '../../definition/action.js';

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

/** Calls the functions of actions with their contexts, in whichever process. */
export class ActionContexts {
  /** One client for each engine, which all attempts share. */
  private readonly clients = new Map<string, EngineClient>();

  constructor(
    private readonly engine: EngineDescription,
    private readonly hostOf: (service: number) => ClientHost,
  ) {}

  async run(run: ActionFunction, order: AttemptOrder, signal: AbortSignal): Promise<void> {
    const { id, number: attempt, line, settings } = order;
    const use = (engine: EngineDescription): EngineClient => {
      // An action may make a new description for each attempt.
      const key = JSON.stringify([engine.service, engine.commands, engine.queries, engine.events]);
      if (!this.clients.has(key)) this.clients.set(key, clientOn(engine, this.hostOf(engine.service)));
      // The signal ends a call. A timeout of the call would also count the time for which another job blocks.
      return unclosable(this.clients.get(key)!.withOptions({ signal, timeout: Infinity }));
    };
    const call = (name: string, ...args: unknown[]): Promise<unknown> => use(this.engine).call(name, ...args);
    const [, ...args] = readValue(line) as never[];
    await run({ settings, id, attempt, signal, use, call } as never, ...args);
  }

  close(): void {
    for (const client of this.clients.values()) void client.close();
  }
}

/** Other attempts share the client's connection. */
function unclosable(client: EngineClient): EngineClient {
  const close = (): Promise<void> => Promise.resolve();
  return {
    ...client,
    withOptions: (options) => unclosable(client.withOptions(options)),
    close,
    [Symbol.asyncDispose]: close,
  };
}
