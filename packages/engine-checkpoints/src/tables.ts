import {
  CsError,
  type AgreedTime,
  type Infer,
  type ReplicatedEntries,
  type RingId,
  type Session,
} from '@coterie/sdk';
import { Deadlines } from './deadlines.js';
import { DurableTables } from './durable-tables.js';
import { Openers } from './openers.js';
import type { DeleteMessage, ExpireMessage, OpenMessage, WriteMessage } from './ring-messages.js';
import { text, type LastChange, type Section, type StateEntry } from './state-entry.js';
import { Table, type TableHead, type Usage } from './table.js';
import { firstVersion } from './version.js';
import { NEVER, OpenFlag, WriteFlag } from './wire.js';

/** The tables in memory as they were after the change with the number `last`. */
export interface MemoryCopy {
  readonly last: number;
  readonly entries: readonly StateEntry[];
}

/** All tables: the state that the members share. Its methods are called in the agreed order only. */
export class Tables implements ReplicatedEntries<StateEntry> {
  private readonly all = new Map<number, Table>();
  private readonly named = new Map<string, Table>();
  private readonly openers = new Openers();
  private last = 0;
  /** Whether these tables come from the disks, and lack tables in memory that another node may still have. */
  lacksTables = false;
  readonly durable = new DurableTables(() => lastChange(this.last, this.partial()));
  readonly usage: Usage = { bytes: 0 };
  private readonly expiring: Deadlines<Section>;
  private readonly ending: Deadlines<Table>;

  /**
   * @param ring returns the value of the hybrid clock on the present ring
   * @param closed is called when nobody has a table open any more that stays for a while
   */
  constructor(
    time: AgreedTime,
    private readonly ring: () => RingId,
    private readonly closed: (record: TableHead) => void,
  ) {
    this.expiring = new Deadlines(time, (section) => this.drop(section));
    this.ending = new Deadlines(time, (table) => this.remove(table));
  }

  /** Returns whether some tables are in memory only. */
  partial(): boolean {
    return this.lacksTables || this.all.size > this.durable.all.size;
  }

  get(id: number): Table | undefined {
    return this.all.get(id);
  }

  isDurable(name: Uint8Array): boolean {
    return this.named.get(text(name))?.record.durable ?? false;
  }

  has(name: Uint8Array): boolean {
    return this.named.has(text(name));
  }

  /** The tables whose end the members still have to agree on. */
  get unsettled(): readonly TableHead[] {
    return [...this.all.values()].map(({ record }) => record).filter((record) => this.isUnsettled(record));
  }

  /** @param mayCreate there was quorum */
  open(
    { session, name, limits, keepFor, create }: Infer<typeof OpenMessage>,
    mayCreate: boolean,
  ): { table: Table; created: boolean } | CsError {
    const key = text(name);
    const found = this.named.get(key);
    const durable = (create & OpenFlag.durable) !== 0;
    if (found !== undefined) {
      const { record } = found;
      const converts = durable && !record.durable;
      if (converts && !mayCreate) return CsError.TRY_AGAIN;
      this.ending.delete(found, record.until);
      if (record.until < Infinity) this.update(found, { until: Infinity });
      if (converts) {
        found.record = { ...found.record, durable };
        this.durable.created(found);
      }
      this.openers.open(record.id, session);
      return { table: found, created: false };
    }
    if ((create & OpenFlag.create) === 0) return CsError.NOT_EXIST;
    if (!mayCreate) return CsError.TRY_AGAIN;
    const id = this.count();
    const record = { id, name: key, limits, keepFor, durable, closed: 0, until: Infinity };
    const table = new Table(record, this.usage);
    this.all.set(id, table);
    this.named.set(key, table);
    this.openers.open(id, session);
    this.durable.created(table);
    return { table, created: true };
  }

  close(id: number, session: Session): CsError {
    const table = this.all.get(id);
    if (table === undefined || !this.openers.close(id, session)) return CsError.BAD_HANDLE;
    this.left(table);
    return CsError.OK;
  }

  /** These sessions are over. It takes the arguments of a listener of `Sessions.onEnd`. */
  end(ended: (session: Session) => boolean, only?: Session): void {
    for (const id of this.openers.end(ended, only)) {
      const table = this.all.get(id);
      if (table !== undefined) this.left(table);
    }
  }

  unlink(name: Uint8Array): CsError {
    const table = this.named.get(text(name));
    if (table === undefined) return CsError.NOT_EXIST;
    this.named.delete(text(name));
    this.update(table, { name: undefined });
    if (!this.openers.isOpen(table.record.id)) this.remove(table);
    return CsError.OK;
  }

  keep(id: number, keepFor: number): CsError {
    const table = this.all.get(id);
    if (table === undefined) return CsError.BAD_HANDLE;
    if (table.record.name === undefined) return CsError.BAD_OPERATION;
    this.update(table, { keepFor });
    return CsError.OK;
  }

  /** The members agree on the end of a table, unless somebody has opened it since. */
  retain(id: number, closed: number, until: number): void {
    const table = this.all.get(id);
    if (table === undefined || table.record.closed !== closed || !this.isUnsettled(table.record)) return;
    this.update(table, { until });
    this.ending.add(table, until);
  }

  /** Returns the version of the entry, or why nothing has changed. `data` is the whole value, or the part of it. */
  write(message: Infer<typeof WriteMessage>, data: Uint8Array): { version: number } | CsError {
    const table = this.all.get(message.table);
    if (table === undefined) return CsError.BAD_HANDLE;
    const key = text(message.key);
    const old = table.sections.get(key);
    const has = (flag: number) => (message.flags & flag) !== 0;
    if (old === undefined && has(WriteFlag.existing)) return CsError.NOT_EXIST;
    const conflict = table.conflict(key, message.ifVersion);
    if (conflict !== undefined) return conflict;
    const part = has(WriteFlag.part);
    const end = message.offset + data.length;
    const refusal = table.refusal(key, part ? Math.max(old?.value.length ?? 0, end) : data.length);
    if (refusal !== undefined) return refusal;
    const value = part ? changed(old?.value, data, message.offset) : data;
    const { expires, until } = has(WriteFlag.sameEnd)
      ? (old ?? { expires: NEVER, until: Infinity })
      : message;
    const { updated } = message;
    const version = this.count();
    this.replace(table, old, { table: message.table, key, version, expires, until, updated, value });
    return { version };
  }

  expire({ table: id, key: name, expires, until }: Infer<typeof ExpireMessage>): CsError {
    const table = this.all.get(id);
    if (table === undefined) return CsError.BAD_HANDLE;
    const old = table.sections.get(text(name));
    if (old === undefined) return CsError.NOT_EXIST;
    this.replace(table, old, { ...old, version: this.count(), expires, until });
    return CsError.OK;
  }

  delete({ table: id, key: name, ifVersion }: Infer<typeof DeleteMessage>): CsError {
    const table = this.all.get(id);
    if (table === undefined) return CsError.BAD_HANDLE;
    const old = table.sections.get(text(name));
    if (old === undefined) return CsError.NOT_EXIST;
    const conflict = table.conflict(old.key, ifVersion);
    if (conflict !== undefined) return conflict;
    this.count();
    this.expiring.delete(old, old.until);
    this.drop(old);
    return CsError.OK;
  }

  *entries(): Iterable<StateEntry> {
    yield lastChange(this.last, this.lacksTables);
    for (const { record, sections } of this.all.values()) {
      yield { ...record, openBy: this.openers.of(record.id) };
      yield* sections.values();
    }
  }

  /** Returns a copy of the named tables that are in memory only, or undefined if there is none. */
  inMemory(): MemoryCopy | undefined {
    const tables = [...this.named.values()].filter(({ record }) => !record.durable);
    const entries = tables.flatMap(({ record, sections }) => [
      { ...record, openBy: [] },
      ...sections.values(),
    ]);
    return tables.length === 0 ? undefined : { last: this.last, entries };
  }

  /**
   * Adds the tables of another node's {@link inMemory}, and ends {@link lacksTables}. A table that is here already has
   * become durable since that copy was made, and stays as it is.
   */
  recover(entries: Iterable<StateEntry>): void {
    const added = new Set<number>();
    for (const entry of entries) {
      if ('last' in entry) continue;
      if ('value' in entry) {
        if (added.has(entry.table)) this.add(entry);
      } else if (entry.name !== undefined && !this.named.has(entry.name) && !this.all.has(entry.id)) {
        added.add(entry.id);
        this.add({ ...entry, durable: false, openBy: [] });
      }
    }
    this.lacksTables = false;
    this.durable.touch();
  }

  clear(): void {
    this.all.clear();
    this.named.clear();
    this.openers.clear();
    this.durable.all.clear();
    this.expiring.clear();
    this.ending.clear();
    this.last = 0;
    this.lacksTables = false;
    this.usage.bytes = 0;
  }

  /** Leaves out a stored table without a name, which has ended with its sessions. */
  add(entry: StateEntry): void {
    if ('last' in entry) {
      this.last = entry.last;
      this.lacksTables = entry.lacksTables ?? false;
    } else if ('value' in entry) {
      this.all.get(entry.table)?.set(entry);
      this.expiring.add(entry, entry.until);
    } else if (entry.name !== undefined || entry.openBy.length > 0) {
      const { openBy, ...head } = entry;
      const table = new Table(head, this.usage);
      for (const session of openBy) this.openers.open(entry.id, session);
      this.all.set(entry.id, table);
      if (head.durable) this.durable.all.add(table);
      if (entry.name !== undefined) this.named.set(entry.name, table);
      this.ending.add(table, entry.until);
    }
  }

  /**
   * The number of a change. It is higher than that of all changes before, also of those on earlier rings that got lost.
   */
  private count(): number {
    const { sequence } = this.ring();
    return (this.last = Math.max(this.last + 1, firstVersion(sequence)));
  }

  private replace(table: Table, old: Section | undefined, section: Section): void {
    if (old !== undefined) this.expiring.delete(old, old.until);
    table.set(section);
    this.expiring.add(section, section.until);
    if (table.record.durable) this.durable.changed(section, section);
  }

  private drop(section: Section): void {
    const table = this.all.get(section.table);
    table?.delete(section);
    if (table?.record.durable) this.durable.changed(section, undefined);
  }

  private update(table: Table, change: Partial<TableHead>): void {
    table.record = { ...table.record, ...change };
    if (table.record.durable) this.durable.updated(table);
  }

  private isUnsettled({ id, keepFor, until }: TableHead): boolean {
    return !this.openers.isOpen(id) && keepFor !== NEVER && until === Infinity;
  }

  /** A session has closed the table. */
  private left(table: Table): void {
    const { id, keepFor, name } = table.record;
    if (this.openers.isOpen(id)) return;
    if (name === undefined || keepFor === 0) return this.remove(table);
    this.update(table, { closed: this.count() });
    if (keepFor !== NEVER) this.closed(table.record);
  }

  private remove(table: Table): void {
    const { id, name, until } = table.record;
    this.all.delete(id);
    table.end();
    this.durable.removed(table);
    this.ending.delete(table, until);
    if (name !== undefined) this.named.delete(name);
    for (const section of table.sections.values()) this.expiring.delete(section, section.until);
  }
}

function lastChange(last: number, lacksTables: boolean): LastChange {
  return lacksTables ? { last, lacksTables } : { last };
}

/** A copy of the value with `data` at `offset`. */
function changed(value: Uint8Array = new Uint8Array(), data: Uint8Array, offset: number): Uint8Array {
  const copy = new Uint8Array(Math.max(value.length, offset + data.length));
  copy.set(value);
  copy.set(data, offset);
  return copy;
}
