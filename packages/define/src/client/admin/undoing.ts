import { shapeOf, storedRow } from '../../handlers/rows.js';
import { isRow, type Histories } from '../../history/key-histories.js';
import { rowDigest } from '../../history/row-digest.js';
import type { Reversal } from '../../history/undo-plan.js';
import type { Inspection, Undo, UndoneRow, UndoneTimer } from '../../wire/repair.js';

/** The node migrates one request's rows in the ring's thread. */
const MAX_REQUEST_CHARS = 64 * 1024;
const MAX_REQUEST_ROWS = 500;

/** Replaces the stored rows in the histories by the rows that handlers would see today. */
export async function upgradeRows(
  { edits }: Histories,
  ask: (inspection: Inspection) => Promise<{ lines: string }>,
): Promise<void> {
  const upgraded = new Map<string, Map<string, string>>();
  const tableOf = (id: string): string => id.slice(1, id.indexOf('/'));
  const rowEdits = [...edits].filter(([id]) => isRow(id));
  for (const [id, all] of rowEdits) {
    const texts = upgraded.get(tableOf(id)) ?? new Map<string, string>();
    upgraded.set(tableOf(id), texts);
    for (const { was, is } of all)
      for (const text of [was, is]) if (text !== undefined) texts.set(text, text);
  }
  for (const [table, texts] of upgraded)
    for (const batch of batchesOf([...texts.keys()])) {
      const rows = batch.map((text) => [storedRow(text), shapeOf(text)] as const);
      const lines = (await ask({ kind: 'upgrade', table, rows })).lines.split('\n');
      batch.forEach((text, at) => lines[at] === text || texts.set(text, lines[at]!));
    }
  for (const [id, all] of rowEdits) {
    const texts = upgraded.get(tableOf(id))!;
    for (const edit of all)
      [edit.was, edit.is] = [edit.was && texts.get(edit.was), edit.is && texts.get(edit.is)];
  }
}

function* batchesOf(texts: readonly string[]): Generator<string[], void> {
  let batch: string[] = [];
  let chars = 0;
  for (const text of texts) {
    if (batch.length > 0 && (chars + text.length > MAX_REQUEST_CHARS || batch.length === MAX_REQUEST_ROWS)) {
      yield batch;
      [batch, chars] = [[], 0];
    }
    batch.push(text);
    chars += text.length;
  }
  if (batch.length > 0) yield batch;
}

export function undoOf(reversals: readonly Pick<Reversal, 'id' | 'was' | 'is' | 'undoes'>[]): Undo {
  const rows: UndoneRow[] = [];
  const timers: [number, UndoneTimer | null][] = [];
  for (const { id, was, is } of reversals)
    if (!isRow(id)) timers.push([Number(id.slice(1)), JSON.parse(is ?? 'null') as UndoneTimer | null]);
    else
      rows.push(is === undefined ? [id, rowDigest(was)] : [id, rowDigest(was), storedRow(is), shapeOf(is)]);
  return { rows, timers, undoes: [...new Set(reversals.flatMap(({ undoes }) => undoes ?? []))] };
}
