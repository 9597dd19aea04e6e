import { existsSync } from 'node:fs';
import { open, rename, rm } from 'node:fs/promises';
import { interruption, readerGone } from '@coterie/cli-kit';
import type { TableSnapshot } from '@coterie/sdk/define';
import { usage } from '../engines/defined-engine.js';
import { failing } from './files.js';
import { Progress } from './progress.js';
import { toRowJson } from './row-json.js';

/** Returns the number of rows. Returns undefined if the reader has gone, as `head` does. */
export async function exportToOutput(snapshot: TableSnapshot): Promise<number | undefined> {
  const write = (text: string): Promise<void> =>
    new Promise((resolve) => process.stdout.write(text, () => resolve()));
  // On one terminal, the progress would stand between the rows.
  return writeLines(snapshot, write, readerGone, !process.stdout.isTTY);
}

/** The file appears only when it is whole, and only its owner may read it. Returns the number of rows. */
export async function exportToFile(snapshot: TableSnapshot, path: string): Promise<number> {
  if (existsSync(path)) throw usage(`${path} exists already`);
  const partial = `${path}.partial`;
  const fail = failing('write', path);
  const interrupted = interruption();
  await rm(partial, { force: true }).catch(fail);
  await using file = await open(partial, 'wx', 0o600).catch(fail);
  try {
    const rows = await writeLines(snapshot, (text) => file.appendFile(text).catch(fail), interrupted, true);
    if (rows === undefined) throw usage(`interrupted: ${path} was not written`);
    await file.sync().catch(fail);
    await rename(partial, path).catch(fail);
    return rows;
  } finally {
    await rm(partial, { force: true });
  }
}

async function writeLines(
  { batches, size }: TableSnapshot,
  write: (text: string) => Promise<void>,
  stopped: AbortSignal,
  showsProgress: boolean,
): Promise<number | undefined> {
  using progress = new Progress();
  let rows = 0;
  for await (const batch of batches) {
    await write(batch.map((row) => `${toRowJson(row)}\n`).join(''));
    if (stopped.aborted) return undefined;
    rows += batch.length;
    if (showsProgress) progress.show(rows, rows / size);
  }
  return rows;
}
