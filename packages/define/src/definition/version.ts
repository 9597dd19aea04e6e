import { invalidArgument } from '@coterie/contract/portable';
import { actionsOf, type Action, type ActionFunction, type ActionOptions } from './action.js';
import { scheduleOf, type Schedule } from './cron.js';
import type {
  ArgumentSchema,
  EngineSpec,
  EventTypes,
  GuardedCall,
  Handlers,
  SettingValues,
  Tokens,
} from './spec.js';
import { schemasOf, type TableSchema } from './table-schema.js';
import type { TableTypes } from './table.js';
import { exposureOf, type Exposure } from './exposure.js';
import { DROP_ACTION, LISTEN, MIGRATE, RETRY_ACTION } from '../wire/index.js';
import { argumentCheck, type ArgumentCheck, resultCheck, type ResultCheck } from './schemas.js';

/** An `EngineSpec` or a `TablesSpec` without its types. */
export interface Spec extends Omit<Untyped, 'gone' | 'durable'> {
  readonly durable?: boolean | undefined;
  readonly gone?: (context: object) => unknown;
  readonly tables?: TableTypes;
  readonly internal?: Handlers<object>;
  readonly actions?: Readonly<Record<string, ActionFunction>>;
  readonly actionOptions?: Readonly<Record<string, ActionOptions<string>>>;
  readonly cron?: Readonly<Record<string, string>>;
  readonly maxAttempts?: Readonly<Record<string, number>>;
  readonly maxBytes?: number;
  readonly queryTimeout?: Readonly<Record<string, number>>;
  readonly expose?: Partial<Exposure> & { readonly guard?: (context: object, call: GuardedCall) => unknown };
  readonly returns?: Readonly<Record<string, ArgumentSchema>>;
}
type Untyped = EngineSpec<
  object,
  string,
  Handlers<object>,
  Handlers<object>,
  EventTypes,
  SettingValues,
  Tokens,
  object,
  string
>;

export interface Handler {
  readonly run: Handlers<object>[string];
  readonly check: ArgumentCheck | undefined;
  readonly checkResult: ResultCheck | undefined;
  /** Whether the command is internal: only timers, actions and administrators run it. */
  readonly internal: boolean;
}

/** Where another process finds an engine's code: functions cannot be sent there. */
export interface EngineSource {
  readonly name: string;
  readonly version: number;
  /** The URLs of the module that called `defineEngine`, and of the modules further up the stack. */
  readonly modules: readonly string[];
  /** How many definitions of this version the same modules have created before. Absent for the first. */
  readonly ordinal?: number;
}

/** One version of an engine's code. */
export interface Version {
  readonly number: number;
  readonly spec: Spec;
  readonly earlier: Version | undefined;
  readonly source: EngineSource;
  /** Undefined for an engine with `state`. */
  readonly tables: readonly TableSchema[] | undefined;
  readonly commands: ReadonlyMap<string, Handler>;
  readonly queries: ReadonlyMap<string, Handler>;
  readonly actions: ReadonlyMap<string, Action>;
  /** The schedules, by the name of the command or action. */
  readonly cron: ReadonlyMap<string, Schedule>;
  readonly maxAttempts: ReadonlyMap<string, number>;
  /** The milliseconds that each long query may take. */
  readonly queryTimeouts: ReadonlyMap<string, number>;
  /** Undefined if the definition has no `expose`. */
  readonly exposed: Exposure | undefined;
}

/** Stays below the shortest token timeout, which is that of a member. */
const HANDLER_TIMEOUT_MS = 250;
const MAX_QUERY_TIMEOUT_MS = 600_000;

/** The time limit of a transaction. */
export function handlerLimitMs({ spec }: Version): number {
  return spec.handlerTimeout ?? HANDLER_TIMEOUT_MS;
}

const OPTIONS =
  'name service commands queries events gone schemas settings secrets inject durable version upgrade onFailure handlerTimeout';
/** The options that have an entry for each name. */
const MAPS =
  'tables commands queries internal actions actionOptions cron maxAttempts queryTimeout schemas returns events settings inject';
/** The members of every client, and those that JavaScript looks for in any object. */
const OF_CLIENTS = ['call', 'on', 'events', 'onResync', 'close', 'then'];
const OF_CONTEXTS = ['state', 'now', 'settings', 'caller', 'random', 'after', 'cancel', 'emit'];
const OF_ACTIONS = ['id', 'attempt', 'signal', 'call', 'use'];

/**
 * Validates a definition, including all that a compiler would check, because JavaScript has none.
 * @throws TypeError if the definition is invalid
 */
export function versionOf(
  spec: Spec,
  earlier: Version | undefined,
  modules: readonly string[] = [],
): Version {
  const {
    name,
    commands,
    queries = {},
    internal = {},
    actions = {},
    schemas = {},
    returns = {},
    upgrade,
  } = spec;
  const demand = (holds: boolean, otherwise: string): void => {
    if (!holds) throw invalidArgument(`defineEngine ${String(name)}: ${otherwise}`);
  };
  const isSynchronous = (run: unknown): boolean => typeof run === 'function' && !(Symbol.toStringTag in run);
  const handlers = (all: Handlers<object>, exposed?: Exposure): Map<string, Handler> =>
    new Map(
      Object.entries(all).map(([key, run]) => {
        demand(isSynchronous(run), `${key} must be a synchronous function`);
        demand(!OF_CLIENTS.includes(key), `every client has a member "${key}": choose another name`);
        const check = Object.hasOwn(schemas, key) ? argumentCheck(schemas[key]!) : undefined;
        const isExposed = exposed?.calls.includes(key) === true;
        // `length` counts neither a rest parameter nor one with a default, so `resolve` checks each call too.
        demand(
          !isExposed || check !== undefined || run.length <= 1,
          `${key} is exposed to end users and takes arguments, so it needs a schema for each of them, as in schemas: { ${key}: [{ type: 'string' }] }. To accept any arguments, write schemas: { ${key}: true }`,
        );
        const checkResult = Object.hasOwn(returns, key) ? resultCheck(returns[key]!, isExposed) : undefined;
        return [key, { run: run.bind(all), check, checkResult, internal: all === internal }];
      }),
    );

  const named = typeof name === 'string' && /^[a-z][a-z0-9-]{1,39}$/.test(name);
  demand(named, 'a name is a lower-case letter, then 1 to 39 of a-z, 0-9 and -');
  const known =
    `${spec.tables === undefined ? 'state' : 'tables internal actions actionOptions cron maxAttempts maxBytes queryTimeout expose returns'} ${OPTIONS}`.split(
      ' ',
    );
  demand((spec.tables === undefined) !== (spec.state === undefined), 'it needs either "tables" or "state"');
  for (const key of Object.keys(spec))
    demand(known.includes(key), `"${key}" is not known; known are ${known.join(', ')}`);
  for (const key of MAPS.split(' ')) {
    // A condition may turn an option off, as in `cron: isProduction && { ... }`.
    const value: unknown = Reflect.get(spec, key) || {};
    demand(
      typeof value === 'object' && !(value instanceof Map),
      `"${key}" must be an object with entries by name: { name: ... }`,
    );
  }
  demand(isWithin(spec.service ?? 1024, 1024, 65535), 'a service number is 1024 to 65535');
  demand(
    spec.tables !== undefined || isSynchronous(spec.state),
    '"state" must be a function that returns the first state',
  );
  demand(spec.durable === undefined || typeof spec.durable === 'boolean', '"durable" must be true or false');
  demand(
    spec.tables !== undefined || spec.durable !== undefined,
    'an engine with "state" must say "durable: true" to store its state on disk, or "durable: false" to lose it when all nodes stop',
  );
  demand(typeof commands === 'object' && commands !== null, '"commands" must be an object with functions');
  demand(spec.gone === undefined || isSynchronous(spec.gone), '"gone" must be a synchronous function');
  const offered = { ...commands, ...queries };
  for (const key of Object.keys(queries))
    demand(!Object.hasOwn(commands, key), `${key} is a command and a query`);
  for (const [key, list] of Object.entries(schemas)) {
    demand(Object.hasOwn(offered, key), `"schemas" names ${key}, which it lacks`);
    demand(
      list === true || Array.isArray(list),
      `the schemas of ${key} must be a list, with one for each argument, or true`,
    );
  }
  for (const key of Object.keys(returns))
    demand(Object.hasOwn(offered, key), `"returns" names ${key}, which it lacks`);
  for (const [key, value] of Object.entries(spec.settings ?? {}))
    demand(
      /^(string|number|boolean)$/.test(typeof value),
      `setting ${key} needs a string, number or boolean`,
    );
  for (const key of spec.secrets ?? [])
    demand(Object.hasOwn(spec.settings ?? {}, key), `"secrets" names ${key}, which "settings" lacks`);
  for (const [key, token] of Object.entries(spec.inject ?? {})) {
    demand(typeof token === 'symbol', `inject.${key} is not a token`);
    demand(!OF_CONTEXTS.includes(key), `every context has a member "${key}": choose another name`);
  }
  const tables = spec.tables && schemasOf(spec.tables, demand);
  if (tables !== undefined) {
    for (const { name: key } of tables)
      demand(
        !OF_CONTEXTS.includes(key) && !Object.hasOwn(spec.inject ?? {}, key),
        `the context has a member "${key}": choose another name for the table`,
      );
    for (const key of [MIGRATE, RETRY_ACTION, DROP_ACTION, 'withOptions'])
      demand(!Object.hasOwn(offered, key), `every client has a member "${key}": choose another name`);
    for (const key of Object.keys(internal))
      demand(!Object.hasOwn(offered, key), `${key} is internal and public`);
    for (const key of Object.keys(actions))
      demand(!Object.hasOwn({ ...offered, ...internal }, key), `${key} is an action, and a command or query`);
    for (const key of spec.actions === undefined ? [] : OF_ACTIONS)
      demand(!Object.hasOwn(spec.inject ?? {}, key), `the context of an action has a member "${key}"`);
    demand(
      spec.expose === undefined || !Object.hasOwn({ ...spec.tables, ...spec.inject }, 'auth'),
      'with "expose", the context has a member "auth": choose another name, and give a table "storedAs"',
    );
    demand((spec.maxBytes ?? 1) > 0, '"maxBytes" must be a positive number');
    demand(
      spec.handlerTimeout === Infinity || isWithin(spec.handlerTimeout ?? 10, 10, 60_000),
      '"handlerTimeout" is 10 to 60,000 ms, or Infinity',
    );
  }
  if (upgrade !== undefined) {
    demand(
      earlier?.tables === undefined,
      '"upgrade.from" must have "state": tables change by their "migrations"',
    );
    demand(
      tables === undefined || spec.durable !== false || earlier?.spec.durable !== true,
      '"upgrade.from" is durable, so this must be too',
    );
    demand(earlier?.spec.name === name, '"upgrade.from" must be the definition of an engine with this name');
    demand(isSynchronous(upgrade.migrate), '"upgrade.migrate" must be a synchronous function');
  }
  const least = (earlier?.number ?? 0) + 1;
  const number = spec.version ?? least;
  demand(isWithin(number, least, 255), `its version must be ${least} to 255`);
  const schedulable = { ...commands, ...internal, ...actions };
  const cron = Object.entries(spec.cron ?? {}).map(([key, expression]) => {
    demand(Object.hasOwn(schedulable, key), `"cron" names ${key}, which it lacks`);
    try {
      return [key, scheduleOf(expression)] as const;
    } catch (cause) {
      throw invalidArgument(`defineEngine ${name}: the schedule of ${key}: ${(cause as Error).message}`, {
        cause,
      });
    }
  });
  const maxAttempts = new Map(Object.entries(spec.maxAttempts ?? {}));
  for (const [key, most] of maxAttempts) {
    demand(Object.hasOwn(schedulable, key), `"maxAttempts" names ${key}, which it lacks`);
    demand(isWithin(most, 1, Infinity), `"maxAttempts" of ${key} must be a whole number from 1`);
  }
  const queryTimeouts = new Map(Object.entries(spec.queryTimeout ?? {}));
  for (const [key, limitMs] of queryTimeouts) {
    demand(Object.hasOwn(queries, key), `"queryTimeout" names ${key}, which is no query`);
    demand(isWithin(limitMs, 10, MAX_QUERY_TIMEOUT_MS), `"queryTimeout" of ${key} is 10 to 600,000 ms`);
  }
  const exposed =
    spec.expose && exposureOf(spec.expose, { calls: offered, events: spec.events ?? {} }, demand);
  demand(
    !exposed?.guarded || !Object.hasOwn(offered, LISTEN),
    `with a guard, the name ${LISTEN} is reserved`,
  );
  return {
    number,
    spec,
    earlier,
    source: { name, version: number, modules },
    tables,
    commands: new Map([...handlers(commands, exposed), ...handlers(internal)]),
    queries: handlers(queries, exposed),
    actions: actionsOf(actions, spec.actionOptions ?? {}, demand, internal),
    cron: new Map(cron),
    maxAttempts,
    queryTimeouts,
    exposed,
  };
}

function isWithin(value: number, least: number, most: number): boolean {
  return Number.isInteger(value) && value >= least && value <= most;
}
