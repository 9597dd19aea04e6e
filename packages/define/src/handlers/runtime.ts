import { attempt, Logger } from '@coterie/contract';
import { claimingStrayErrors } from '@coterie/contract/host';
import type { TimeLimit } from './time-limit/port.js';
import { RealTimeLimit } from './time-limit/time-limit.js';
import type { GuardedCall, SettingValues } from '../definition/spec.js';
import { effectsContext, invoke, succeeded, type Invocation, type HandlerEnvironment } from './invocation.js';
import { DEFAULT_MAX_BYTES, type QuotaSource } from '../storage/quota.js';
import type { Version } from '../definition/version.js';
import { type Repair } from '../wire/index.js';
import type { TableSchema } from '../definition/table-schema.js';
import type { EndUser } from './end-user.js';
import { runGuard } from './guard.js';
import { withoutSecrets } from './guarded-settings.js';
import { HeldLog } from './held-log.js';
import type { Templates } from './ownership.js';
import { RowObjects } from './row-objects.js';
import { markOutput } from './time-limit/held-output.js';
import { injectedForHandlers } from './side-effects.js';
import { TableView } from './table-view.js';
import type { Transaction } from './transaction.js';

const NO_TRAPS: ProxyHandler<object> = {};

/** This node's code of an engine with tables, and the context that its handlers get. */
export class Runtime {
  readonly schemas: readonly TableSchema[];
  private readonly context: object;
  readonly settings: () => SettingValues;
  /** What a handler has started can no longer reach its transaction, so its errors need not suspend the engine. */
  private readonly stray = (error: unknown): void =>
    this.environment.threw('a promise or callback that a handler has left behind', error, false);
  private readonly log = new HeldLog();
  /** The second run that is in progress, or that the time limit has ended. */
  private secondRun: { readonly job: string; readonly templates: Templates } | undefined;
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
    const isRunning = (): boolean => this.transaction !== undefined;
    const running = (): Transaction => {
      if (this.transaction === undefined)
        throw new TypeError('the context is used after its handler has returned');
      return this.transaction;
    };
    const writing = (): Transaction => {
      if (running().caller === undefined)
        throw new TypeError(`${running().reader} cannot use timers or emit events`);
      return running();
    };
    const own = {
      // A table or an injected object with this name replaces it.
      get operator() {
        return running().operator;
      },
      ...Object.fromEntries(this.schemas.map((schema) => [schema.name, new TableView(schema, running)])),
      ...effectsContext(version, environment, writing),
      get settings() {
        return withoutSecrets(merged(), version, isRunning);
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
      Object.defineProperty(own, 'auth', { get: () => running().user?.identity, enumerable: true });
    // A spread would call the getters.
    const injected = Object.getOwnPropertyDescriptors(injectedForHandlers(version, environment));
    for (const [key, token] of Object.entries(spec.inject ?? {})) {
      const service: unknown = injected[key]?.value;
      if (service === undefined) continue;
      // A service may have learnt about users from a call hook, or may answer each caller differently.
      const get = (): unknown => (this.transaction?.user?.mayBeKnown(), service);
      injected[key] = {
        ...(token === Logger ? { value: this.log.wrap(service as Logger) } : { get }),
        enumerable: true,
      };
    }
    this.context = Object.freeze(Object.defineProperties(own, injected));
  }

  /** Runs transactions under the time limit, which may call `work` again. Returns false if the work was terminated. */
  limited(work: () => void, timeLimit = this.timeLimit): boolean {
    try {
      return claimingStrayErrors(this.stray, () => timeLimit.run(work));
    } finally {
      // A handler that was terminated has not run its own `finally`.
      this.transaction?.objects.restore();
      this.transaction = undefined;
      // An error here would suspend the engine. The command runs again, and then fails with that error.
      attempt(() => this.log.release());
    }
  }

  /**
   * Runs a command as a job of the time limit, and closes its transaction. If the command needs a second run, that run
   * has the whole limit for itself, and what the first run has logged or printed is dropped.
   * @param attempts how often the job may exceed the time limit
   * @throws what `work` or the transaction throws
   */
  transact<T>(transaction: Transaction, job: string, attempts: number, work: () => T): T {
    const { secondRun: earlier, timeLimit, log } = this;
    const dropOutput = markOutput();
    const beginSecondRun = (templates: Templates): void => {
      log.drop();
      dropOutput();
      this.secondRun = { job, templates };
      timeLimit.begin(`${job} again`, attempts);
    };
    // The testkit's limit repeats terminated work without leaving `limited`.
    this.transaction?.objects.restore();
    this.transaction = transaction;
    try {
      if (earlier?.job === job) {
        transaction.objects = new RowObjects(earlier.templates);
        beginSecondRun(earlier.templates);
      } else {
        timeLimit.begin(job, attempts);
        log.hold();
      }
      return transaction.run(work, beginSecondRun);
    } finally {
      this.secondRun = earlier?.job === job ? undefined : earlier;
      this.transaction = undefined;
      log.release();
    }
  }

  /**
   * Returns the context for one run of a handler. Each run needs another object, because programs use the context as the
   * key of a cache, for example of the user's permissions. Unlike a copy, a proxy costs the same for any number of tables.
   */
  newContext(): object {
    return new Proxy(this.context, NO_TRAPS);
  }

  /** @throws what the handler throws */
  answer(invocation: Invocation): string {
    return succeeded(this.result(invocation));
  }

  /**
   * Runs the guard, if there is one, before the running transaction has written anything.
   * @throws unless the user may make the call
   */
  admit(user: EndUser, { kind, name }: GuardedCall): void {
    const guard = this.version.spec.expose?.guard;
    if (guard === undefined) return;
    const transaction = this.transaction!;
    const own = (this.transaction = transaction.forGuard(user.forGuard()));
    try {
      runGuard(guard, this.newContext(), { kind, name });
    } finally {
      this.transaction = transaction;
      // A guard that has caught this error has decided without the data.
      if (own.blocked !== undefined) transaction.block(own.blocked);
    }
  }

  /** Like {@link answer}, without serialising. */
  result(invocation: Invocation): unknown {
    if (invocation.user !== undefined) this.admit(invocation.user, invocation);
    this.transaction!.user = invocation.user;
    this.transaction!.args = invocation.args;
    const value = invoke(invocation, this.newContext());
    // An arrow function that ends with `set` returns the table.
    const result = value instanceof TableView ? undefined : value;
    const { checkResult } = invocation.handler;
    return checkResult === undefined ? result : checkResult(result, invocation.user !== undefined);
  }
}
