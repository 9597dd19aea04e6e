import { definePlugin, inject, type Injectable, ServiceEngine } from '@coterie/contract';
import { callingModules } from '@coterie/contract/host';
import { invalidArgument } from '@coterie/contract/portable';
import type {
  ActionContext,
  Anything,
  CallsOf,
  CommandContext,
  EngineDefinition,
  EngineDescription,
  EngineSpec,
  EventTypes,
  Handlers,
  Injected,
  Migratable,
  QueryContext,
  ReadContext,
  SettingValues,
  TablesSpec,
  Tokens,
  WatchesOf,
  Widened,
  WithContext,
} from './definition/spec.js';
import { VERSIONS, serviceOf, versionsOf } from './definition/identify.js';
import { DefinedEngine } from './ring/engine.js';
import { noteDefinition } from './definition/source.js';
import { OPTIONAL_PORTS, PORTS, type Ports } from './ring/ports.js';
import type { MapsOf, TableTypes } from './definition/table.js';
import type { Identity } from './definition/identity.js';
import { writeState } from './wire/values.js';
import { versionOf, type Spec, type Version } from './definition/version.js';
import { MIGRATE } from './wire/index.js';

const WATCHDOG_MARGIN_MS = 10_000;

type Nothing = Record<never, never>;

/**
 * Describes an earlier version of an engine, whose data is a single `state` object. No node runs such a definition. It
 * serves only as `upgrade.from` of a definition with `tables`. See docs/reference/sdk-state.md.
 * @throws TypeError if the definition is invalid
 */
export function defineEngine<
  S extends object,
  N extends string,
  C extends Handlers<CommandContext<S, N, E, Widened<Omit<T, Secret>>> & Injected<I>>,
  Q extends Handlers<QueryContext<S, Widened<Omit<T, Secret>>> & Injected<I>> | Nothing,
  E extends EventTypes = Nothing,
  T extends SettingValues = Nothing,
  I extends Tokens = Nothing,
  Old = never,
  Secret extends string = never,
>(spec: EngineSpec<S, N, C, Q, E, T, I, Old, Secret>): EngineDefinition<S, CallsOf<C & Q> & WatchesOf<Q>, E>;
/**
 * Defines a replicated service that consists of tables and of the transactions that change and read them. The result is
 * a plugin, and you can pass it to `use` to create a typed client. Coterie handles quorum, flow control, state transfer
 * and retries, and answers a command only when its changes are safe. See docs/reference/sdk.md.
 *
 * @example
 * export const counter = defineEngine({
 *   name: 'counter',
 *   tables: { sums: table<number>() },
 *   commands: { add: ({ sums }, key: string, amount: number) => sums.set(key, (sums.get(key) ?? 0) + amount) },
 * });
 * @throws TypeError if the definition is invalid. The message describes the problem.
 */
export function defineEngine<
  B extends TableTypes,
  C,
  Q extends Handlers<ReadContext<B, Widened<Omit<T, Secret>>, U> & Injected<I>> | Nothing,
  P,
  N extends string = never,
  E extends EventTypes = Nothing,
  T extends SettingValues = Nothing,
  I extends Tokens = Nothing,
  Old = never,
  M extends string = never,
  A = unknown,
  U = Identity,
  Commands extends string = never,
  Queries extends string = never,
  Any = Anything,
  Secret extends string = never,
>(
  spec: TablesSpec<B, N, P, C, Q, E, T, I, Old, M, A, U, Commands, Queries, Any, Secret>,
): EngineDefinition<
  MapsOf<B>,
  CallsOf<C & Q> & WatchesOf<Q> & Migratable,
  E,
  U,
  WithContext<A, never>,
  ActionContext<WithContext<P, never>, Widened<T>, N | Commands | Queries | keyof Migratable> & Injected<I>
>;
export function defineEngine(given: object): EngineDefinition {
  const spec = given as Spec;
  const earlier = versionsOf(spec.upgrade?.from) ?? [];
  const modules = callingModules(defineEngine);
  const latest = versionOf(spec, earlier.at(-1), modules);
  checkExpiryCommands(latest);
  noteDefinition(latest);
  const versions = [...earlier, latest];
  if (latest.tables === undefined) checkFirstState(spec);
  const { name, durable = true } = spec;
  const service = versions.findLast((each) => each.spec.service)?.spec.service ?? serviceOf(name);
  const handlers = Object.entries({ ...spec.commands, ...spec.queries });
  const description: EngineDescription = {
    name,
    service,
    commands: [...Object.keys(spec.commands), ...(latest.tables === undefined ? [] : [MIGRATE])],
    queries: [...latest.queries.keys()],
    ...(latest.tables && { tables: latest.tables.map((each) => each.name) }),
    events: Object.keys(spec.events ?? {}),
    ...(latest.exposed && { exposed: latest.exposed }),
    arity: Object.fromEntries(handlers.map(([key, { length }]) => [key, Math.max(0, length - 1)])),
  };
  const engine = classOf(description, versions);
  const wire = { min: versions[0]!.number, max: latest.number };
  const settings = versions.flatMap((each) => Object.entries(each.spec.settings ?? {}));
  const secrets = versions.flatMap((each) => each.spec.secrets ?? []);
  const plugin = definePlugin({ engines: [engine] });
  // A plugin with further parts has only the class, from which tools can still find its definition and its versions.
  Object.assign(engine, { wire, definition: plugin });
  return Object.assign(plugin, description, {
    [VERSIONS]: versions,
    engine,
    plugin,
    wire,
    durable,
    ...(settings.length > 0 && { schema: schemaOf(settings, secrets) }),
    manifest: { manifest: 1, kind: 'engine', name, service: { number: service, wire } } as const,
    module: modules[0],
  });
}

function checkExpiryCommands({ spec, tables = [], commands }: Version): void {
  for (const { name, expiry } of tables)
    if (expiry?.command !== undefined && commands.get(expiry.command)?.internal !== true)
      throw invalidArgument(
        `defineEngine ${spec.name}: table ${name}: "expires" names ${expiry.command}, which is no internal command`,
      );
}

function checkFirstState({ name, state }: Spec): void {
  try {
    const first: unknown = state();
    if (typeof first !== 'object' || first === null)
      throw new TypeError('it must be an object, such as { count: 0 }');
    if (first === state()) throw new TypeError('it must be a new object each time');
    writeState(first);
  } catch (error) {
    throw invalidArgument(`defineEngine ${name}: the first state: ${(error as Error).message}`, {
      cause: error,
    });
  }
}

/** Builds the decorated engine class that an author would write with the low-level SDK. */
function classOf(description: EngineDescription, versions: readonly Version[]): Injectable<DefinedEngine> {
  const wanted = new Map<symbol, string>(
    versions.flatMap(({ spec }) =>
      Object.entries(spec.inject ?? {}).map(([key, token]) => [token, key] as const),
    ),
  );
  const optional: symbol[] = Object.values(OPTIONAL_PORTS);
  const tokens = [...new Set<symbol>([...Object.values(PORTS), ...optional, ...wanted.keys()])];
  const pick = (named: Tokens, values: readonly unknown[]): object =>
    Object.fromEntries(Object.entries(named).map(([key, token]) => [key, values[tokens.indexOf(token)]]));
  const { name, service } = description;
  const { onFailure = 'disable', handlerTimeout: given } = versions.at(-1)!.spec;
  // Transactions have a time limit of their own, which must come before the watchdog's.
  const handlerTimeout = given === undefined ? given : given + WATCHDOG_MARGIN_MS;

  @ServiceEngine({ name, service, onFailure, ...(handlerTimeout !== undefined && { handlerTimeout }) })
  class Defined extends DefinedEngine {
    constructor(...values: unknown[]) {
      const injected = new Map(versions.map((version) => [version, pick(version.spec.inject ?? {}, values)]));
      const ports = pick({ ...PORTS, ...OPTIONAL_PORTS }, values) as Ports;
      const Config = ports.EngineSettings ?? ports.Config;
      super(description, versions, { ...ports, Config }, (version) => injected.get(version)!);
    }
  }
  tokens.forEach((token, index) =>
    inject(token, { optional: optional.includes(token), key: wanted.get(token) })(Defined, undefined, index),
  );
  return Object.defineProperty(Defined, 'name', { value: name });
}

/** Returns the schema of the settings, without defaults: those of the version in force apply, not the newest node's. */
function schemaOf(
  settings: readonly (readonly [string, unknown])[],
  secrets: readonly string[],
): NonNullable<EngineDefinition['schema']> {
  const properties = Object.fromEntries(
    settings.map(([key, value]) => [
      key,
      { type: typeof value, ...(secrets.includes(key) && { 'x-secret': true }) },
    ]),
  );
  const schema = { type: 'object', properties, additionalProperties: false } as const;
  return schema;
}
