import {
  Session,
  bytes,
  f64,
  list,
  rest,
  safeU64,
  struct,
  u32,
  type Codec,
  type Decoded,
  type Infer,
} from '@coterie/sdk';
import { Limits } from './wire.js';

/** An entry of a table. It never changes: a write puts another one in its place. */
export interface Section {
  readonly table: number;
  /** One character for each byte. */
  readonly key: string;
  readonly version: number;
  readonly expires: number;
  /** `expires` in the agreed time; Infinity: it stays. */
  readonly until: number;
  readonly updated: number;
  readonly value: Uint8Array;
}

/** What is known of a table besides its entries. It never changes either. */
export interface TableRecord {
  readonly id: number;
  /** One character for each byte. Undefined if the table has no name any more. */
  readonly name: string | undefined;
  readonly limits: Infer<typeof Limits>;
  readonly keepFor: number;
  /** Whether it is on the disks, too. */
  readonly durable: boolean;
  /** Once for each time that a program has opened it. */
  readonly openBy: readonly Session[];
  /** The number of the change with which the last program has closed it. */
  readonly closed: number;
  /**
   * The agreed time at which it ends. Infinity: somebody has it open, or the members have not agreed on the time yet.
   */
  readonly until: number;
}

/** The number of the last change. */
export interface LastChange {
  readonly last: number;
  /** Whether there are tables in memory that the other entries do not include, and that some node may still have. */
  readonly lacksTables?: boolean;
}

export type StateEntry = Section | TableRecord | LastChange;

const Kind = { last: 0, table: 1, section: 2 } as const;

/** `lacksTables` is one byte or none. */
const LastFields = struct({ kind: u32, last: safeU64, lacksTables: rest });
const TableFields = struct({
  kind: u32,
  named: u32,
  id: safeU64,
  limits: Limits,
  keepFor: safeU64,
  closed: safeU64,
  until: f64,
  opens: u32,
  nameSize: u32,
  openBy: list(Session, 'opens'),
  name: bytes('nameSize'),
  /** One byte for a durable table. Other tables omit it. */
  durable: rest,
});
const SectionFields = struct({
  kind: u32,
  keySize: u32,
  valueSize: u32,
  table: safeU64,
  version: safeU64,
  expires: safeU64,
  until: f64,
  updated: safeU64,
  key: bytes('keySize'),
  value: bytes('valueSize'),
});

/** How the state travels to other members. */
export const StateEntry: Codec<StateEntry> = {
  size(entry) {
    const { codec, value } = fieldsOf(entry);
    return codec.size(value);
  },
  encode(entry, into, offset) {
    const { codec, value } = fieldsOf(entry);
    return codec.encode(value, into, offset);
  },
  decode(from, offset, length) {
    const kind = u32.decode(from, offset, length);
    if (!kind.ok) return kind;
    if (kind.value === Kind.last) return lastOf(LastFields.decode(from, offset, length));
    if (kind.value === Kind.table) return tableOf(TableFields.decode(from, offset, length));
    if (kind.value === Kind.section) return sectionOf(SectionFields.decode(from, offset, length));
    return { ok: false, reason: `kind ${kind.value}` };
  },
};

function fieldsOf(entry: StateEntry): { codec: Codec<unknown>; value: unknown } {
  if ('value' in entry) {
    // No spread: V8 makes a new hidden class each time that a field is added to one.
    const { table, version, expires, until, updated, value } = entry;
    const key = Buffer.from(entry.key, 'latin1');
    const fields = { kind: Kind.section, table, version, expires, until, updated, key, value };
    return { codec: SectionFields as Codec<unknown>, value: fields };
  }
  if ('last' in entry) {
    const lacksTables = new Uint8Array(entry.lacksTables ? 1 : 0);
    return { codec: LastFields as Codec<unknown>, value: { kind: Kind.last, last: entry.last, lacksTables } };
  }
  const { name } = entry;
  const named = name === undefined ? 0 : 1;
  const durable = new Uint8Array(entry.durable ? 1 : 0);
  const value = { ...entry, kind: Kind.table, named, durable, name: Buffer.from(name ?? '', 'latin1') };
  return { codec: TableFields as Codec<unknown>, value };
}

function lastOf(decoded: Decoded<Infer<typeof LastFields>>): Decoded<LastChange> {
  if (!decoded.ok) return decoded;
  const { last, lacksTables } = decoded.value;
  return { ok: true, value: lacksTables.length > 0 ? { last, lacksTables: true } : { last } };
}

function tableOf(decoded: Decoded<Infer<typeof TableFields>>): Decoded<TableRecord> {
  if (!decoded.ok) return decoded;
  const { id, named, limits, keepFor, openBy, closed, until, name } = decoded.value;
  const durable = decoded.value.durable.length > 0;
  const value = {
    id,
    limits,
    keepFor,
    durable,
    openBy,
    closed,
    until,
    name: named === 1 ? text(name) : undefined,
  };
  return { ok: true, value };
}

function sectionOf(decoded: Decoded<Infer<typeof SectionFields>>): Decoded<Section> {
  if (!decoded.ok) return decoded;
  const { table, key, version, expires, until, updated, value } = decoded.value;
  return { ok: true, value: { table, key: text(key), version, expires, until, updated, value } };
}

/** Bytes as a string with one character for each. */
export function text(from: Uint8Array): string {
  return Buffer.from(from.buffer, from.byteOffset, from.length).toString('latin1');
}
