import type { DaemonOptions } from '@coterie/sdk/client';
import { use, type CallOptions, type EngineClient, type EngineDescription } from '@coterie/sdk/define';
import { CALL_TIMEOUT_MS } from './limits.js';
import { UserTurns } from './user-turns.js';

/** Limits the views that are left behind when tokens are replaced. */
const MAX_VIEWS = 256;

/**
 * Makes the calls of unrelated callers. A client's calls run in order, so those that have to wait get a second client.
 */
export class SharedClient {
  readonly prompt: EngineClient;
  private readonly patient: EngineClient;
  readonly turns: UserTurns;
  /** The view of {@link prompt} for each operator, because creating a view takes longer than making a call. */
  private readonly views = new Map<string | undefined, EngineClient>();
  /** The same for queries that are not linearizable. */
  private readonly leasedViews = new Map<string | undefined, EngineClient>();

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

  private viewFor(options: CallOptions): EngineClient {
    const usesLease = options.linearizable === false;
    for (const name in options)
      if (
        name !== 'operator' &&
        (name !== 'trace' || options.trace !== undefined) &&
        (name !== 'linearizable' || !usesLease)
      )
        return this.prompt.withOptions(options);
    const views = usesLease ? this.leasedViews : this.views;
    let view = views.get(options.operator);
    if (view === undefined) {
      if (views.size === MAX_VIEWS) views.clear();
      views.set(options.operator, (view = this.prompt.withOptions(options)));
    }
    return view;
  }

  private async send(name: string, args: readonly unknown[], options: CallOptions): Promise<unknown> {
    const began = performance.now();
    try {
      return await this.viewFor(options).call(name, ...args);
    } catch (error) {
      if ((error as { code?: unknown }).code !== 'COTERIE_E_CALL_BLOCKED') throw error;
      const timeout = Math.max(1, Math.round(CALL_TIMEOUT_MS - (performance.now() - began)));
      return this.patient.withOptions({ ...options, timeout }).call(name, ...args);
    }
  }
}
