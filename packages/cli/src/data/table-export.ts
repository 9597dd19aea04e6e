import { readerGone } from '@coterie/cli-kit';
import type { TableSnapshot } from '@coterie/sdk/define';
import { writeNewFile } from './new-file.js';
import { Progress } from './progress.js';
import { toRowJson } from './row-json.js';

/**
 * Returns the number of rows. Returns undefined if the reader has gone, as `head` does.
 * @param table the name that each line gets
 */
export async function exportToOutput(snapshot: TableSnapshot, table: string): Promise<number | undefined> {
  const write = (text: string): Promise<void> =>
    new Promise((resolve) => process.stdout.write(text, () => resolve()));
  // On one terminal, the progress would stand between the rows.
  return writeLines(snapshot, table, write, readerGone, !process.stdout.isTTY);
}

/** Returns the number of rows. */
export function exportToFile(snapshot: TableSnapshot, table: string, path: string): Promise<number> {
  return writeNewFile(path, (write, interrupted) => writeLines(snapshot, table, write, interrupted, true));
}

async function writeLines(
  { batches, size }: TableSnapshot,
  table: string,
  write: (text: string) => Promise<void>,
  stopped: AbortSignal,
  showsProgress: boolean,
): Promise<number | undefined> {
  using progress = new Progress();
  let rows = 0;
  for await (const batch of batches) {
    await write(batch.map(({ key, row, shape }) => `${toRowJson({ key, row, shape, table })}\n`).join(''));
    if (stopped.aborted) return undefined;
    rows += batch.length;
    if (showsProgress) progress.show(rows, rows / size);
  }
  return rows;
}
