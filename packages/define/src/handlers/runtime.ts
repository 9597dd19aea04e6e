import { claimingStrayErrors } from '@coterie/contract/host';
import type { TimeLimit } from './time-limit/port.js';
import { RealTimeLimit } from './time-limit/time-limit.js';
import type { SettingValues } from '../definition/spec.js';
import { effectsContext, invoke, succeeded, type Invocation, type HandlerEnvironment } from './invocation.js';
import { DEFAULT_MAX_BYTES, type QuotaSource } from '../storage/quota.js';
import type { Version } from '../definition/version.js';
import { type Repair } from '../wire/index.js';
import type { TableSchema } from '../definition/table-schema.js';
import { injectedForHandlers } from './side-effects.js';
import { TableView } from './table-view.js';
import type { Transaction } from './transaction.js';

/** This node's code of an engine with tables, and the context that its handlers get. */
export class Runtime {
  readonly schemas: readonly TableSchema[];
  readonly context: object;
  readonly settings: () => SettingValues;
  /** What a handler has started can no longer reach its transaction, so its errors need not suspend the engine. */
  private readonly stray = (error: unknown): void =>
    this.environment.threw('a promise or callback that a handler has left behind', error, false);
  /** The transaction on which the context works. */
  transaction: Transaction | undefined;
  /** Undefined outside the ring's thread: in a trial process or a query runner. */
  repairs: { run(transaction: Transaction, callNumber: number, repair: Repair): string } | undefined;

  constructor(
    readonly version: Version,
    readonly environment: HandlerEnvironment,
    settings: () => SettingValues,
    readonly timeLimit: TimeLimit = new RealTimeLimit(Infinity),
    readonly limits: QuotaSource = {
      maxBytes: version.spec.maxBytes ?? DEFAULT_MAX_BYTES,
      capacity: () => undefined,
      neighbours: () => [],
    },
  ) {
    const { spec } = version;
    this.schemas = version.tables!;
    const merged = (this.settings = () => ({ ...spec.settings, ...settings() }));
    const running = (): Transaction => {
      if (this.transaction === undefined)
        throw new TypeError('the context is used after its handler has returned');
      return this.transaction;
    };
    const writing = (): Transaction => {
      if (running().caller === undefined) throw new TypeError('a query cannot use timers or emit events');
      return running();
    };
    const own = {
      ...Object.fromEntries(this.schemas.map((schema) => [schema.name, new TableView(schema, running)])),
      ...effectsContext(version, environment, writing),
      get settings() {
        return merged();
      },
      get now() {
        return running().now;
      },
      get caller() {
        return running().caller;
      },
    };
    // Without `expose`, a table or an injected object may have this name.
    if (version.exposed !== undefined)
      Object.defineProperty(own, 'auth', { get: () => running().auth, enumerable: true });
    // A spread would call the getters.
    this.context = Object.freeze(
      Object.defineProperties(
        own,
        Object.getOwnPropertyDescriptors(injectedForHandlers(version, environment)),
      ),
    );
  }

  /** Runs transactions under the time limit, which may call `work` again. Returns false if the work was terminated. */
  limited(work: () => void, timeLimit = this.timeLimit): boolean {
    try {
      return claimingStrayErrors(this.stray, () => timeLimit.run(work));
    } finally {
      // A handler that was terminated has not run its own `finally`.
      this.transaction?.objects.restore();
      this.transaction = undefined;
    }
  }

  /** @throws what the handler throws */
  answer(invocation: Invocation): string {
    return succeeded(this.result(invocation));
  }

  /** Like {@link answer}, without serialising. */
  result(invocation: Invocation): unknown {
    this.transaction!.auth = invocation.auth;
    const value = invoke(invocation, this.context);
    // An arrow function that ends with `set` returns the table.
    const result = value instanceof TableView ? undefined : value;
    const { checkResult } = invocation.handler;
    return checkResult === undefined ? result : checkResult(result, invocation.auth !== undefined);
  }
}
