import type { DaemonOptions } from '@coterie/sdk/client';
import { use, type CallOptions, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { CALL_TIMEOUT_MS } from './limits.js';
import { UserTurns } from './user-turns.js';

/**
 * Makes the calls of unrelated callers. A client's calls run in order, so those that have to wait get a second client.
 */
export class SharedClient {
  readonly prompt: EngineClient;
  private readonly patient: EngineClient;
  readonly turns: UserTurns;

  constructor(
    engine: EngineDescription,
    daemon: DaemonOptions,
    userWindow: number,
    options: CallOptions = {},
  ) {
    this.turns = new UserTurns(userWindow);
    const timeout = CALL_TIMEOUT_MS;
    this.prompt = use(engine, daemon, { timeout, failWhenBlocked: true, callSites: false }).withOptions(
      options,
    );
    this.patient = use(engine, daemon, { timeout }).withOptions(options);
  }

  call(name: string, args: readonly unknown[], options: CallOptions): Promise<unknown> {
    const user = options.auth?.id;
    return user === undefined
      ? this.send(name, args, options)
      : this.turns.run(user, () => this.send(name, args, options));
  }

  async close(): Promise<void> {
    await Promise.all([this.prompt.close(), this.patient.close()]);
  }

  private async send(name: string, args: readonly unknown[], options: CallOptions): Promise<unknown> {
    const began = performance.now();
    try {
      return await this.prompt.withOptions(options).call(name, ...args);
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'COTERIE_E_CALL_BLOCKED') throw error;
      const timeout = Math.max(1, Math.round(CALL_TIMEOUT_MS - (performance.now() - began)));
      return this.patient.withOptions({ ...options, timeout }).call(name, ...args);
    }
  }
}
