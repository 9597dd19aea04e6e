import type { CoterieError } from '@coterie/sdk';
import type { EngineAdmin, LoadCounts } from '@coterie/sdk/define';
import { LineError } from './json-values.js';
import type { NumberedRow } from './row-batches.js';
import { newMessages } from './row-refusals.js';
import { SeenValues } from './seen-values.js';
import { isTooLarge, repeatedValues, type ImportOptions } from './table-import.js';

/** So many rows are underway, so that their transactions share a round of the ring and a write to the disks. */
const WRITE_WINDOW = 250;
/** Each read first waits until the node is current, and many of these waits at once slow each other down. */
export const READ_WINDOW = 20;
/** The ring waits while the node reads these rows. */
const COUNTED_KEYS = 50;

export interface MergeCounts extends LoadCounts {
  /** The number of rows that were skipped because the table has no row with their key. */
  missing: number;
}

/**
 * Changes the given fields of existing rows, or finds out what that would do. The node reads and writes each row in one
 * transaction, so a concurrent change of another field survives.
 */
export class TableMerge {
  /** What is done so far. */
  readonly counts: MergeCounts = { added: 0, replaced: 0, unchanged: 0, kept: 0, missing: 0 };
  /** In a dry run: by how much the data would grow. */
  growthBytes = 0;
  private readonly uniqueValues = new SeenValues();

  constructor(
    private readonly admin: Pick<EngineAdmin, 'amend' | 'tryAmend'>,
    private readonly table: string,
    private readonly options: Pick<ImportOptions, 'dryRun' | 'onBadRow' | 'source'>,
  ) {}

  get rows(): number {
    const { replaced, unchanged, missing } = this.counts;
    return replaced + unchanged + missing;
  }

  /** @throws LineError for the first line at fault, once nothing is underway */
  async run(batches: AsyncIterable<readonly NumberedRow[]>, progressed: () => void): Promise<void> {
    for await (const batch of batches) {
      await (this.options.dryRun
        ? inWindows(batch, READ_WINDOW, (row) => this.attempt(row))
        : this.write(batch));
      progressed();
    }
  }

  private async write(rows: readonly NumberedRow[]): Promise<void> {
    const { admin, table, counts } = this;
    const { source } = this.options;
    const skipped: unknown[] = [];
    await inWindows(rows, WRITE_WINDOW, async ({ line, key, row }) => {
      const changed = await admin
        .amend(table, [key], [], row as object, { source })
        .catch((error: unknown) => {
          throw new LineError(line, reasonOf(error));
        });
      if (changed === 0) skipped.push(key);
      else counts.replaced++;
    });
    for (let at = 0; at < skipped.length; at += COUNTED_KEYS) {
      const keys = skipped.slice(at, at + COUNTED_KEYS);
      // An empty change counts the rows that exist, without sending them.
      const { replaced, unchanged } = await admin.tryAmend(table, keys, [], {});
      counts.unchanged += replaced + unchanged;
      counts.missing += keys.length - replaced - unchanged;
    }
  }

  private async attempt(numbered: NumberedRow): Promise<void> {
    const { line, key, row } = numbered;
    const faults = [...(numbered.faults ?? [])];
    try {
      const trial = await this.admin.tryAmend(this.table, [key], [], row as object);
      this.counts[trial.replaced > 0 ? 'replaced' : trial.unchanged > 0 ? 'unchanged' : 'missing']++;
      this.growthBytes += trial.growthBytes;
      faults.push(...repeatedValues(this.uniqueValues, line, trial.uniqueValues.flat()));
    } catch (error) {
      const reasons = new Set([reasonOf(error), ...(await this.reasonsOfFields(numbered))]);
      faults.push(...newMessages(numbered, [...reasons]).map((reason) => new LineError(line, reason)));
    }
    if (faults.length === 0) return;
    if (this.options.onBadRow === undefined) throw faults[0]!;
    this.options.onBadRow(...faults);
  }

  /** The node names only the first fault of a merge, so each field of a bad row is tried alone. */
  private async reasonsOfFields({ key, row }: NumberedRow): Promise<string[]> {
    const fields = Object.entries(row as object);
    const reasons: string[] = [];
    for (const [name, value] of fields.length > 1 ? fields : [])
      await this.admin
        .tryAmend(this.table, [key], [], { [name]: value as unknown })
        .catch((error: unknown) => {
          const reason = reasonOf(error);
          // A rule about several fields may fail only because the others are absent from this trial.
          if (reason.includes(`: /${name}`) || reason.includes('must be unique')) reasons.push(reason);
        });
    return reasons;
  }
}

/** Returns why the node has refused a row. @throws an error that is not the fault of the row */
function reasonOf(error: unknown): string {
  if ((error as CoterieError).code !== 'COTERIE_E_CALL_INVALID' && !isTooLarge(error)) throw error;
  return (error as Error).message;
}

/** @throws the error of the first item that has failed, once nothing is underway */
export async function inWindows<T>(
  items: readonly T[],
  size: number,
  work: (item: T) => Promise<void>,
): Promise<void> {
  for (let at = 0; at < items.length; at += size)
    for (const result of await Promise.allSettled(items.slice(at, at + size).map(work)))
      if (result.status === 'rejected') throw result.reason;
}
