import { attempt } from '@coterie/contract';
import type { RecordedDefault } from '../../definition/catalog.js';
import { expiryOf } from '../../definition/expiry.js';
import { shapeOf, storedRow } from '../../handlers/rows.js';
import type { Call, Change } from '../../history/changes.js';
import { fieldsToUndo } from '../../history/field-merge.js';
import { historiesOf, isRow, isSame, type Edit, type Histories } from '../../history/key-histories.js';
import { rowDigest } from '../../history/row-digest.js';
import { planOf, type Reversal, type UndoPlan } from '../../history/undo-plan.js';
import { EXPIRING } from '../../wire/call-notes.js';
import type { ExpiringTables, Inspection, Undo, UndoneRow, UndoneTimer } from '../../wire/repair.js';

/** The node migrates one request's rows in the ring's thread. */
const MAX_REQUEST_CHARS = 64 * 1024;
const MAX_REQUEST_ROWS = 500;
/** A call has no room for the names of the fields if they and their row are larger. The whole row is then compared. */
const MAX_FIELDS_BYTES = 990_000;

type Ask = (inspection: Inspection) => Promise<{ value: unknown; lines: string }>;

/** The part of a reversal that the node needs. */
export type Reversing = Pick<Reversal, 'id' | 'was' | 'is' | 'undoes'> & Partial<Pick<Reversal, 'isByField'>>;

/** Reads the archive's changes, and asks the node for what the archive cannot tell. */
export async function plannedUndo(
  changes: AsyncIterable<readonly Change[]>,
  isChosen: (call: Call) => boolean,
  { partial, except }: { readonly partial: boolean; readonly except: readonly string[] },
  ask: Ask,
): Promise<UndoPlan> {
  const isOverdue = overdueTest((await ask({ kind: 'expiry' })).value as ExpiringTables);
  const histories = await historiesOf(changes, isChosen, except, isOverdue);
  await catchUp(histories, ask);
  await upgradeRows(histories, ask);
  return withoutOverdue(planOf(histories, partial), isOverdue);
}

/** Adds an edit to each row and timer that has changed in a gap of the archive, or after its end. */
async function catchUp({ edits, defaults }: Histories, ask: Ask): Promise<void> {
  for (const ids of batchesOf([...edits.keys()]))
    while (ids.length > 0) {
      const lines = (await ask({ kind: 'present', ids })).lines.split('\n');
      ids.splice(0, lines.length).forEach((id, at) => {
        const [was, is] = [edits.get(id)!.at(-1)!.is, lines[at] || undefined];
        if (isSame(id, was, is)) return;
        edits.get(id)!.push({ call: undefined, isChosen: false, was, is, point: defaults.point });
      });
    }
}

/** Replaces each stored row in the histories by the row that handlers would see today, if no call had changed it. */
async function upgradeRows({ edits, defaults }: Histories, ask: Ask): Promise<void> {
  /** By table and missed defaults, the versions that have each text. */
  const groups = new Map<string, Map<readonly RecordedDefault[] | undefined, Map<string, Version[]>>>();
  const sides: (readonly [Edit, was: Version, is: Version])[] = [];
  for (const [id, all] of edits) {
    if (!isRow(id)) continue;
    const table = id.slice(1, id.indexOf('/'));
    const versionOf = (text: string | undefined, point: number): Version => {
      const version = { text };
      if (text === undefined) return version;
      const lists = entryOf(groups, table, () => new Map());
      const texts = entryOf(lists, defaults.since(point, table), () => new Map());
      entryOf(texts, text, () => []).push(version);
      return version;
    };
    let last: Version | undefined;
    all.forEach((edit, at) => {
      const was = last !== undefined && last.text === edit.was ? last : versionOf(edit.was, edit.point);
      // The present row has missed nothing.
      last = versionOf(edit.is, at === all.length - 1 ? defaults.point : edit.point);
      sides.push([edit, was, last]);
    });
  }
  for (const [table, lists] of groups)
    for (const [missed = [], texts] of lists)
      for (const batch of batchesOf([...texts.keys()])) {
        const rows = batch.map((text) => [storedRow(text), shapeOf(text)] as const);
        const lines = (await ask({ kind: 'upgrade', table, rows, defaults: missed })).lines.split('\n');
        batch.forEach((text, at) => {
          if (lines[at] !== text) for (const version of texts.get(text)!) version.text = lines[at];
        });
      }
  for (const [edit, was, is] of sides) [edit.was, edit.is] = [was.text, is.text];
}

/** Returns whether the time of a stored row has come. */
type OverdueTest = (table: string, stored: string) => boolean;

function overdueTest({ now, fields }: ExpiringTables): OverdueTest {
  return (table, stored) =>
    fields.has(table) &&
    attempt(() => expiryOf({ field: fields.get(table)! }, storedRow(stored)) <= now) === true;
}

/** Taking back only the expiry of an overdue row would achieve nothing, and would run its command a second time. */
function withoutOverdue(plan: UndoPlan, isOverdue: OverdueTest): UndoPlan {
  const expiries = new Set(plan.calls.flatMap(({ id, command }) => (command === EXPIRING ? id : [])));
  const isFutile = ({ table, is, undoes = '' }: Reversal): boolean =>
    table !== undefined && is !== undefined && expiries.has(undoes) && isOverdue(table, is);
  const units = plan.units.filter((unit) => !unit.some(isFutile));
  return { ...plan, units, overdue: plan.units.flat().filter(isFutile) };
}

/** A row between two edits. */
interface Version {
  text: string | undefined;
}

function entryOf<K, V>(map: Map<K, V>, key: K, create: () => NoInfer<V>): V {
  if (!map.has(key)) map.set(key, create());
  return map.get(key)!;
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

export function undoOf(reversals: readonly Reversing[]): Undo {
  const rows: UndoneRow[] = [];
  const timers: [number, UndoneTimer | null][] = [];
  for (const { id, was, is, isByField } of reversals)
    if (!isRow(id)) timers.push([Number(id.slice(1)), JSON.parse(is ?? 'null') as UndoneTimer | null]);
    else if (is === undefined) rows.push([id, rowDigest(was)]);
    else {
      const row = [id, rowDigest(was), storedRow(is), shapeOf(is)] as const;
      const fields = isByField === true ? fieldsToUndo(was, is) : undefined;
      const fits = fields !== undefined && Buffer.byteLength(is + JSON.stringify(fields)) <= MAX_FIELDS_BYTES;
      rows.push(fits ? [...row, fields] : row);
    }
  return { rows, timers, undoes: [...new Set(reversals.flatMap(({ undoes }) => undoes ?? []))] };
}
