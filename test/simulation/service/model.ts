import {
  TOP,
  TRANSFER_CENTS,
  summary,
  type Entry,
  type Item,
  type Operation,
  type View,
} from './operations.js';

export type Items = ReadonlyMap<number, Item>;

/** The reference model: the depot on one plain `Map`, without indexes, pages or replication. It replays a journal. */
export class Model {
  /** By the number of operations so far. */
  readonly states: Items[] = [new Map()];
  /** The timers that have neither run nor been cancelled, by the id of the operation that has set each. */
  readonly timers = new Map<string, Pick<Entry, 'now' | 'wall'> & { readonly ms: number }>();

  /** Returns the result that the entry must have. The numbers of timers are the engine's own. */
  apply({ operation, now, wall, result }: Entry): unknown {
    const items = new Map(this.states.at(-1));
    this.states.push(items);
    if (operation.kind === 'later') this.timers.set(operation.id, { now, wall, ms: operation.ms });
    if (operation.kind === 'later' || operation.kind === 'order') return result;
    if (operation.kind === 'cancel') return this.timers.delete(operation.origin);
    if (operation.kind === 'expire') this.timers.delete(operation.origin);
    return change(items, operation);
  }

  /** Would the operation break the unique index after so many others? */
  refuses(position: number, operation: Operation): boolean {
    const items = new Map(this.states[position]);
    change(items, operation);
    return hasDuplicates(items);
  }

  show(position: number, view: View): unknown {
    const rows = sorted(this.states[position]!);
    const summaries = (some: typeof rows): string[] => some.map(([key, item]) => summary(key, item));
    switch (view.kind) {
      case 'row':
        return summaries(rows.filter(([key]) => key === view.key))[0];
      case 'tag':
        return rows.find(([, { tag }]) => tag === view.tag)?.[1].stamp;
      case 'owner':
        return summaries(rows.filter(([, { owner }]) => owner === view.owner));
      case 'range': {
        const within = rows.filter(([key]) => key >= view.gte && key < view.lt);
        return summaries((view.reverse ? within.reverse() : within).slice(0, TOP));
      }
      case 'top':
        return summaries(rows.sort(([, a], [, b]) => a.rank - b.rank).slice(0, TOP));
      case 'size':
        return rows.length;
    }
  }
}

export function hasDuplicates(items: Items): boolean {
  return new Set(Array.from(items.values(), ({ tag }) => tag)).size < items.size;
}

function change(items: Map<number, Item>, operation: Operation): unknown {
  const stamp = operation.id;
  const keysWhere = (holds: (key: number, item: Item) => boolean): number[] =>
    sorted(items).flatMap(([key, item]) => (holds(key, item) ? key : []));
  const update = (key: number, fields: Partial<Item>): unknown =>
    items.set(key, { ...items.get(key)!, ...fields, stamp });
  switch (operation.kind) {
    case 'put': {
      const before = items.get(operation.key)?.stamp;
      update(operation.key, operation.item);
      return before;
    }
    case 'fill':
      operation.items.forEach((item, at) => update(operation.from + at, item));
      return items.size;
    case 'remove':
      return keysWhere((key) => key >= operation.gte && key < operation.lt).filter((key) =>
        items.delete(key),
      );
    case 'transfer': {
      const { from, to } = operation;
      if (!items.has(from) || !items.has(to)) return undefined;
      update(from, { cents: items.get(from)!.cents - TRANSFER_CENTS });
      update(to, { cents: items.get(to)!.cents + TRANSFER_CENTS });
      return [from, to].map((key) => items.get(key)!.cents);
    }
    case 'reassign': {
      const keys = keysWhere((_, { owner }) => owner === operation.owner);
      for (const key of keys) update(key, { owner: operation.to });
      return keys;
    }
    case 'expire':
      return items.delete(operation.key);
    default:
      return undefined;
  }
}

function sorted(items: Items): [number, Item][] {
  return [...items].sort(([a], [b]) => a - b);
}
