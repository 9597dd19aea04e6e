/** The engine under test: a set of values. It imports only the SDK, because real nodes run a copy with the SDK of their release. */
import {
  Cluster,
  CsError,
  Delivery,
  Request,
  ServiceEngine,
  Stability,
  Timers,
  boundedString,
  definePlugin,
  empty,
  inject,
  list,
  replicate,
  replicateEntries,
  u16,
  type Client,
  type Plugin,
  type Synchroniser,
} from '@coterie/sdk';
import { defineEngine, event, table, type EngineClient } from '@coterie/sdk/define';

export const NAME = 'ledger';
export const SERVICE = 2039;
export const LedgerRequest = { add: 0, all: 1, fail: 2 } as const;
export const Value = boundedString(u16, 32);
export const Values = list(Value);
const ADDED = 0;
/** `added` has the number of values, so a listener sees a gap. */
const EVENTS = { added: event<number>() };

export type LedgerClient = EngineClient<ReturnType<typeof definedLedger>>;

export interface LedgerKind {
  readonly replication: 'snapshot' | 'entries' | 'tables';
  readonly durable: boolean;
}

export function isDefined({ replication }: LedgerKind): boolean {
  return replication === 'tables';
}

export function ledgerPlugin(kind: LedgerKind): Plugin {
  return isDefined(kind) ? definedLedger(kind.durable) : lowLevelLedger(kind);
}

export function definedLedger(durable: boolean) {
  return defineEngine({
    name: NAME,
    service: SERVICE,
    durable,
    inject: { timers: Timers },
    tables: { values: table<string>() },
    events: EVENTS,
    commands: { add: ({ values, emit }, value: string) => emit('added', values.set(value, value).size) },
    queries: {
      all: ({ values }) => Array.from(values.entries(), ([, value]) => value),
      fail: ({ timers }) => failSoon(timers),
      // The time limit of a query does not cover its timer, which only the watchdog can stop.
      loop: ({ timers }) =>
        timers
          .timer(() => {
            for (;;);
          })
          .start(0),
    },
  });
}

function lowLevelLedger(kind: LedgerKind): Plugin {
  @ServiceEngine({ name: NAME, service: SERVICE, onFailure: 'disable' })
  class Ledger {
    private readonly values = new Set<string>();
    private readonly callers = new Map<string, Client>();
    readonly sync = synchroniser(this.values, kind);

    constructor(
      @inject(Cluster) private readonly cluster: Cluster,
      @inject(Stability) private readonly stability: Stability,
      @inject(Timers) private readonly timers: Timers,
    ) {}

    @Request(LedgerRequest.add, Value, { flowControl: true })
    add(value: string, client: Client): void {
      if (this.cluster.quorate && this.cluster.multicast(ADDED, Value, value))
        this.callers.set(value, client);
      else client.respond(LedgerRequest.add, CsError.TRY_AGAIN);
    }

    @Request(LedgerRequest.all, empty, { flowControl: true })
    all(_: undefined, client: Client): void {
      if (this.cluster.quorate) client.respond(LedgerRequest.all, CsError.OK, Values, [...this.values]);
      else client.respond(LedgerRequest.all, CsError.TRY_AGAIN);
    }

    @Request(LedgerRequest.fail, empty)
    fail(_: undefined, client: Client): void {
      client.respond(LedgerRequest.fail, CsError.OK);
      failSoon(this.timers);
    }

    @Delivery(ADDED, Value)
    added(value: string): void {
      this.values.add(value);
      const client = this.callers.get(value);
      if (client === undefined) return;
      this.callers.delete(value);
      this.stability.reached((stable) =>
        client.respond(LedgerRequest.add, stable ? CsError.OK : CsError.TIMEOUT),
      );
    }
  }
  return definePlugin({ engines: [Ledger] });
}

function synchroniser(values: Set<string>, { replication, durable }: LedgerKind): Synchroniser {
  const add = (value: string): void => void values.add(value);
  if (replication === 'entries') {
    const keyed = (): [string, string][] => [...values.entries()];
    return replicateEntries(
      Value,
      { entries: () => values, clear: () => values.clear(), add, keyed },
      { durable },
    );
  }
  const restore = (state: readonly string[]): void => {
    values.clear();
    state.forEach(add);
  };
  return replicate(Values, { snapshot: () => [...values], restore }, { durable });
}

/** An exception in a timer disables the engine on this node alone. */
function failSoon(timers: Timers): void {
  timers
    .timer(() => {
      throw new Error('a planted failure');
    })
    .start(0);
}
