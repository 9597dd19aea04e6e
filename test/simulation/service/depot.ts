/** The engine under test, in two versions of its code. */
import { Cluster, type NodeId } from '@coterie/sdk';
import { defineEngine, event, table, type EngineTable, type ReadonlyEngineTable } from '@coterie/sdk/define';
import {
  CRON_PERIOD_MS,
  TOP,
  TRANSFER_CENTS,
  summary,
  type Answer,
  type Entry,
  type Item,
  type Operation,
  type View,
} from './operations.js';

export const NAME = 'depot';
export type Version = 1 | 2;
/** How the first version stores an item. */
export type OldItem = Omit<Item, 'cents'> & { euros: number };
export type Depot = ReturnType<typeof depotOf>;

/** What the campaign sees of the handlers. */
export interface Observer {
  /** The true time. */
  wall(): number;
  timerRan(node: NodeId): void;
}

interface Context {
  readonly items: EngineTable<Item, number>;
  readonly journal: EngineTable<Entry, number>;
  readonly now: number;
  readonly cluster: Cluster;
  after(milliseconds: number, name: 'internally' | 'ship', ...args: unknown[]): number;
  cancel(timer: number): boolean;
  emit(name: 'journalled', answer: Answer): void;
}

export const up = ({ euros, ...rest }: OldItem): Item => ({ ...rest, cents: Math.round(euros * 100) });
const down = ({ cents, ...rest }: Item): OldItem => ({ ...rest, euros: cents / 100 });

/** The second version migrates the rows, and has one more index. Until then, two of its indexes are derived. */
export function depotOf(version: Version, durable: boolean, observer: Observer) {
  const read = (row: Item): Item => (version === 1 ? up(row as never) : row);
  const written = (item: Item): Item => (version === 1 ? (down(item) as never) : item);

  function change({ items, after, cancel }: Context, operation: Operation): unknown {
    const stamp = operation.id;
    switch (operation.kind) {
      case 'put': {
        const before = items.get(operation.key)?.stamp;
        items.set(operation.key, written({ ...operation.item, stamp }));
        return before;
      }
      case 'fill':
        operation.items.forEach((item, at) => items.set(operation.from + at, written({ ...item, stamp })));
        return items.size;
      case 'remove':
        return [...items.keys({ gte: operation.gte, lt: operation.lt })].filter((key) => items.delete(key));
      case 'transfer': {
        const rows = [items.get(operation.from), items.get(operation.to)];
        if (!rows.every((row) => row !== undefined)) return undefined;
        rows.forEach((row, at) => {
          const cents = read(row).cents + (at === 0 ? -TRANSFER_CENTS : TRANSFER_CENTS);
          Object.assign(row, written({ ...read(row), cents, stamp }));
        });
        if (operation.throws) throw new Error('halfway');
        return rows.map((row) => read(row).cents);
      }
      case 'reassign':
        return Array.from(
          items.by('owner').all(operation.owner),
          ([key, row]) => (Object.assign(row, { owner: operation.to, stamp }), key),
        );
      case 'later': {
        const { key, ms } = operation;
        return after(ms, 'internally', { kind: 'expire', id: `expire ${stamp}`, key, origin: stamp });
      }
      case 'expire':
        return items.delete(operation.key);
      case 'cancel':
        return cancel(operation.timer);
      case 'order':
        return after(0, 'ship', stamp, operation.failures);
      case 'shipped':
      case 'tick':
        return undefined;
    }
  }

  function transact(context: unknown, operation: Operation): Answer {
    const { journal, now, emit, cluster } = context as Context;
    const result = change(context as Context, operation);
    journal.set(journal.size, { operation, result, now, wall: observer.wall() });
    const answer = { position: journal.size, last: operation.id, result };
    emit('journalled', answer);
    if (operation.kind === 'expire' || operation.kind === 'tick') observer.timerRan(cluster.nodeId);
    return answer;
  }

  function show(items: ReadonlyEngineTable<Item, number>, view: View): unknown {
    const summaries = (rows: Iterable<[number, Item]>): string[] =>
      Array.from(rows, ([key, row]) => summary(key, read(row)));
    switch (view.kind) {
      case 'row':
        return items.has(view.key) ? summary(view.key, read(items.get(view.key)!)) : undefined;
      case 'tag':
        return items.by('tag').get(view.tag)?.stamp;
      case 'owner':
        return summaries(items.by('owner').all(view.owner));
      case 'range':
        return summaries(items.entries({ gte: view.gte, lt: view.lt, reverse: view.reverse, limit: TOP }));
      case 'top':
        if (version === 2) return summaries(items.by('rank').range({ limit: TOP }));
        return summaries([...items].sort(([, a], [, b]) => a.rank - b.rank).slice(0, TOP));
      case 'size':
        return items.size;
    }
  }

  return defineEngine({
    name: NAME,
    durable,
    handlerTimeout: Infinity,
    inject: { cluster: Cluster },
    tables: {
      items: table<Item, number>({
        unique: ['tag'],
        indexes: version === 1 ? ['owner'] : ['owner', 'rank'],
        migrations: version === 1 ? [] : [{ up, down, keeps: ['owner'] }],
      }),
      journal: table<Entry, number>(),
    },
    events: { journalled: event<Answer>() },
    internal: {
      internally: (context, operation: Operation) => transact(context, operation),
      tick: (context) => transact(context, { kind: 'tick', id: `tick ${context.now}` }),
    },
    // The simulator runs a fake in its place.
    actions: { ship: (_, _origin: string, _failures: number) => undefined },
    actionOptions: { ship: { timeout: 3000, concurrency: 3 } },
    cron: { tick: `*/${CRON_PERIOD_MS / 1000} * * * * *` },
    commands: { change: (context, operation: Operation) => transact(context, operation) },
    queries: {
      /** For live queries: it reads only what the view needs. */
      view: ({ items }, view: View) => show(items, view),
      read: ({ items, journal }, view: View): Answer => ({
        position: journal.size,
        last: journal.get(journal.size - 1)?.operation.id,
        result: show(items, view),
      }),
    },
  });
}
