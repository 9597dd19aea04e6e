import { attempt } from '@coterie/contract';
import type { TableSchema } from '../../definition/table-schema.js';
import { decodeRow, encodeRow, shapeOf } from '../../handlers/rows.js';
import { writeLine } from '../../storage/keyspace.js';
import type { PagedStore } from '../../storage/paged-store.js';
import { StoreSnapshot } from '../../storage/store-snapshot.js';

export interface SnapshotPart {
  readonly prefix: string;
  /** Present if the client wants the table's rows in the shape of this code, and some may have an earlier one. */
  readonly migrated?: TableSchema | undefined;
}

/** The snapshot that one client is reading. */
export class HeldSnapshot {
  private readonly entries: StoreSnapshot;
  private readonly unfinished: Set<number>;
  /** The lines of a read that the time limit has terminated. The client repeats that read. */
  private pending: string | undefined;

  constructor(
    store: PagedStore,
    private readonly parts: readonly SnapshotPart[],
  ) {
    this.entries = new StoreSnapshot(store, ...parts.map(({ prefix }) => prefix));
    this.unfinished = new Set(parts.keys());
  }

  get isFinished(): boolean {
    return this.unfinished.size === 0;
  }

  /**
   * Answers with the next lines of the log, or of the pages of the table at a position.
   * @param answer makes the response from the lines, and returns undefined if the time limit has terminated it
   */
  read<T>(
    part: 'log' | 'pages',
    at: number,
    answer: (lines: () => string, runsMigrations: boolean) => T | undefined,
  ): T | undefined {
    const lines = (this.pending ??= this.entries.read(part, at));
    if (lines === '' && part === 'pages') this.unfinished.delete(at);
    const tables = (part === 'log' ? this.parts : this.parts.slice(at, at + 1)).filter(
      (each) => each.migrated,
    );
    const runsMigrations = tables.length > 0 && lines !== '';
    const response = answer(
      () =>
        runsMigrations
          ? lines
              .split('\n')
              .map((line) => migratedLine(line, tables))
              .join('\n')
          : lines,
      runsMigrations,
    );
    if (response !== undefined) this.pending = undefined;
    return response;
  }

  close(): void {
    this.entries.close();
  }
}

/** A row on which a migration fails stays as it is stored, and the client recognises it by its shape. */
function migratedLine(line: string, tables: readonly SnapshotPart[]): string {
  const schema = tables.find(({ prefix }) => line.startsWith(prefix))?.migrated;
  const tab = line.indexOf('\t');
  const stored = line.slice(tab + 1);
  if (schema === undefined || tab < 0 || shapeOf(stored) >= schema.shape) return line;
  return (
    attempt(() => writeLine(line.slice(0, tab), encodeRow(decodeRow(schema, stored), schema.shape))) ?? line
  );
}
