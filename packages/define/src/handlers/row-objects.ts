/*
 * As in a Map, `get` returns the object that was passed to `set`. But that object may be a template or contain parts of
 * one, and a change through `get` must reach neither a template nor another row. JavaScript does not tell whether an
 * object is older than the command, so a command first runs on two assumptions:
 *
 * - The object itself is new. The row borrows it, and its content is restored when the command ends.
 * - The objects within it belong to a template or to another row, unless they came from this row and no other row has
 *   them. `get` replaces them with copies.
 *
 * The run counts if the borrowed objects have each served one row, the copied objects have each served several rows,
 * and none of them has changed. Otherwise the command runs a second time. An object that both runs meet outlives the
 * command, so it is a template. The second run copies such objects and those that the first run was right to copy, and
 * treats all others as a Map does.
 *
 * These rules are frozen, because programs depend on each of them: add no case. See CONTRIBUTING.md.
 */
import {
  isCurrent,
  PASS_A_COPY,
  refuseSharedChanges,
  titleOf,
  type Given,
  type HeldRow,
  type Holder,
} from './held-rows.js';
import { Ownership, type Templates } from './ownership.js';
import { fill, partsOf } from './parts.js';

/** The objects that one run of a command has received from `get` and passed to `set`. */
export class RowObjects {
  private readonly reads: (readonly [row: HeldRow, parts: readonly object[]])[] = [];
  private readonly givens: Given[] = [];
  /** The objects that `get` had returned before `set` replaced them. The handler may have changed them in between. */
  private readonly replaced: Holder[] = [];
  /** Few commands call `get` after `set`, so only those pay for finding out who has which object. */
  private ownership: Ownership | undefined;

  /** @param templates undefined in the first run */
  constructor(private readonly templates?: Templates) {}

  get hasBorrowed(): boolean {
    return (this.ownership?.borrowed.size ?? 0) > 0;
  }

  /** Notes a row that has just been parsed. */
  read(row: HeldRow): void {
    this.reads.push([row, partsOf(row.value)]);
  }

  /** Makes `value` the object of a row, which already has its encoded form. */
  give(row: HeldRow, value: unknown): void {
    const { table, key, value: old } = row;
    const number = this.givens.length;
    // In the second run, `get` may also have returned an object that was given to this row under another key.
    const isExposed = row.given === undefined || this.templates !== undefined;
    const previous = isExposed && typeof old === 'object' && old !== value ? old : undefined;
    if (previous !== undefined) this.replaced.push({ table, key, value: previous, until: number });
    row.value = value;
    this.givens.push((row.given = { row, parts: partsOf(value), encoded: row.encoded, number, previous }));
  }

  /** Prepares a row for the first `get` after `set`. */
  separate(row: HeldRow): void {
    this.ownership ??= new Ownership(this.templates);
    this.updated()!.separate(row);
  }

  /** Returns undefined unless this is the first run, and the command has to run again. */
  forSecondRun(): Templates | undefined {
    const ownership = this.templates === undefined ? this.updated() : undefined;
    const places = ownership?.review(this.givens.filter(isCurrent));
    if (places === undefined) return undefined;
    const objects = new Set(ownership!.originals.map(({ part }) => part));
    for (const { parts } of this.givens) for (const part of parts) objects.add(part);
    return { objects, places };
  }

  /** @throws TypeError if a change would be lost, or would reach two rows */
  check(tables: readonly { readonly rows: Iterable<HeldRow> }[]): void {
    const changed = this.templates && this.ownership?.changedOriginal();
    if (changed !== undefined)
      throw new TypeError(
        `${titleOf(changed.row)} has a copy of an object from a template or another row, and that object was changed after "get": ${PASS_A_COPY}`,
      );
    refuseSharedChanges(
      this.givens.filter((given) => isCurrent(given) || this.ownership?.stillShared.has(given)),
      () => [...tables.flatMap(({ rows }) => [...rows]), ...this.replaced],
    );
  }

  /** Gives the borrowed objects their content back. It may be called again after a time limit has interrupted it. */
  restore(): void {
    this.ownership?.borrowed.forEach((content, part) => fill(part, content));
    this.ownership = undefined;
  }

  private updated(): Ownership | undefined {
    const { ownership, givens } = this;
    if (ownership === undefined) return undefined;
    for (const [row, parts] of this.reads.splice(0))
      for (const part of parts) ownership.owners.set(part, row);
    while (ownership.noted < givens.length) ownership.note(givens[ownership.noted++]!);
    return ownership;
  }
}
