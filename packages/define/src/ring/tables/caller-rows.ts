import { Callers, type CallerRecord } from '../callers.js';
import { encodePart } from '../../storage/keys.js';
import { Prefix, writeLine } from '../../storage/keyspace.js';
import type { PagedStore } from '../../storage/paged-store.js';

/** A longer answer has a row of its own, so that it is written once. */
const MAX_INLINE_CHARS = 100;

type Row = [
  id: string,
  order: number,
  session: [number, number, number] | null,
  left: number,
  last: number,
  answers: (string | null)[],
];

interface Stored {
  readonly key: string;
  /** The caller's position, which decides who is forgotten first. */
  order: number;
  /** The numbers of the answers that have rows, in rising order. */
  readonly long: number[];
}

/** Keeps `Callers` in a store, in the same write sets as the effects of their calls. */
export class CallerRows {
  readonly callers = new Callers();
  private readonly stored = new Map<string, Stored>();
  private readonly dirty = new Set<string>();
  private order: number;
  private head: string;

  constructor(store: PagedStore) {
    this.head = store.get(Prefix.callersHead) ?? '[0]';
    const [order, ...gone] = JSON.parse(this.head) as [number, ...string[]];
    const rows = Array.from(store.scan(Prefix.caller), ([, text]) => JSON.parse(text) as Row).sort(
      (a, b) => a[1] - b[1],
    );
    this.order = order;
    this.callers.restore({ records: rows.map((row) => this.recordOf(row, store)), gone });
    this.callers.changed = (id, moved) => {
      this.dirty.add(id);
      if (!this.stored.has(id)) this.stored.set(id, { key: encodePart(id), order: 0, long: [] });
      if (moved) this.stored.get(id)!.order = ++this.order;
    };
  }

  /** The writes for what has changed since the last call. */
  flush(): string[] {
    const writes: string[] = [];
    for (const id of this.dirty) this.write(id, writes);
    this.dirty.clear();
    const head = JSON.stringify([this.order, ...this.callers.gone]);
    if (head !== this.head) writes.push(writeLine(Prefix.callersHead, (this.head = head)));
    return writes;
  }

  private write(id: string, writes: string[]): void {
    const { key, order, long } = this.stored.get(id)!;
    const record = this.callers.get(id);
    const first = record === undefined ? Infinity : record.last - record.answers.length + 1;
    while (long.length > 0 && long[0]! < first)
      writes.push(writeLine(Prefix.answer + key + long.shift()!, undefined));
    if (record === undefined) {
      this.stored.delete(id);
      return void writes.push(writeLine(Prefix.caller + key, undefined));
    }
    const answers = record.answers.map((answer, at) => {
      if (answer.length <= MAX_INLINE_CHARS) return answer;
      if (first + at > (long.at(-1) ?? -1)) {
        long.push(first + at);
        writes.push(writeLine(Prefix.answer + key + (first + at), answer));
      }
      return null;
    });
    const { session, left, last } = record;
    const row: Row = [
      id,
      order,
      session === undefined ? null : [session.node, session.life, session.client],
      left,
      last,
      answers,
    ];
    writes.push(writeLine(Prefix.caller + key, JSON.stringify(row)));
  }

  private recordOf([id, order, session, left, last, inline]: Row, store: PagedStore): CallerRecord {
    const stored: Stored = { key: encodePart(id), order, long: [] };
    this.stored.set(id, stored);
    const answers = inline.map((answer, at) => {
      if (answer !== null) return answer;
      const number = last - inline.length + 1 + at;
      stored.long.push(number);
      // A ring can change, and end sessions, when only some of the entries have arrived. That store is
      // dropped afterwards.
      return store.get(Prefix.answer + stored.key + number) ?? '';
    });
    const size = answers.reduce((sum, { length }) => sum + length, 0);
    return {
      id,
      session: session === null ? undefined : { node: session[0], life: session[1], client: session[2] },
      left,
      last,
      answers,
      size,
    };
  }
}
