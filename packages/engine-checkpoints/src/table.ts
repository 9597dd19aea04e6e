import { CsError } from '@coterie/sdk';
import type { Section, TableRecord } from './state-entry.js';
import { ANY_VERSION, MAX_VALUE } from './wire.js';

/** Bytes that an entry takes besides its key and value, about. */
const ENTRY_SIZE = 300;
/** Bytes that an empty table takes with its name, about. */
export const TABLE_SIZE = 1024;

/** Bytes that all tables take in memory, about. */
export interface Usage {
  bytes: number;
}

/** Hears of each change of a table. `section` is undefined if the key is gone. */
export type Watcher = (key: string, section: Section | undefined) => void;

/** What is known of a table besides its entries and who has it open. */
export type TableHead = Omit<TableRecord, 'openBy'>;

/** A table with its entries, on one node. */
export class Table {
  readonly sections = new Map<string, Section>();
  readonly watchers = new Set<Watcher>();
  /** Bytes of all values. */
  size = 0;
  /** This table's part of {@link Usage}. */
  private charged = 0;

  constructor(
    public record: TableHead,
    private readonly usage: Usage,
  ) {
    this.charge(TABLE_SIZE);
  }

  /** The table is gone. */
  end(): void {
    this.charge(-this.charged);
  }

  /** Bytes by which {@link Usage} grows if the key gets a value of this size. */
  growth(key: string, size: number): number {
    const old = this.sections.get(key);
    return old === undefined ? ENTRY_SIZE + key.length + size : size - old.value.length;
  }

  /** Returns why a caller that expects this version cannot change the entry, or undefined if it can. */
  conflict(key: string, ifVersion: number): CsError | undefined {
    if (ifVersion === ANY_VERSION) return undefined;
    const found = this.sections.get(key)?.version ?? 0;
    if (found === ifVersion) return undefined;
    return ifVersion === 0 ? CsError.EXIST : CsError.FAILED_OPERATION;
  }

  /** Returns why there is no room for this value, or undefined if there is. */
  refusal(key: string, size: number): CsError | undefined {
    const { limits } = this.record;
    const old = this.sections.get(key);
    const above = (value: number, limit: number) => limit > 0 && value > limit;
    if (above(key.length, limits.keySize)) return CsError.NAME_TOO_LONG;
    if (size > MAX_VALUE || above(size, limits.valueSize)) return CsError.TOO_BIG;
    if (above(this.size - (old?.value.length ?? 0) + size, limits.size)) return CsError.NO_SPACE;
    if (old === undefined && above(this.sections.size + 1, limits.entries)) return CsError.NO_SPACE;
    return undefined;
  }

  set(section: Section): void {
    const old = this.sections.get(section.key);
    this.size += section.value.length - (old?.value.length ?? 0);
    this.charge(this.growth(section.key, section.value.length));
    this.sections.set(section.key, section);
    for (const watcher of this.watchers) watcher(section.key, section);
  }

  delete({ key, value }: Section): void {
    this.size -= value.length;
    this.charge(-(ENTRY_SIZE + key.length + value.length));
    this.sections.delete(key);
    for (const watcher of this.watchers) watcher(key, undefined);
  }

  private charge(bytes: number): void {
    this.charged += bytes;
    this.usage.bytes += bytes;
  }
}
