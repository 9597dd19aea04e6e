import { attempt } from '@coterie/contract';
import { isCurrent, type Given, type HeldRow } from './held-rows.js';
import { contentOf, copyWith, fill, isSameContent, partsOf, type Content } from './parts.js';

/** What the first run of a command tells the second about the objects that `get` must copy. */
export interface Templates {
  /** The objects that the first run has met. One that the second run meets too outlives the command. */
  readonly objects: ReadonlySet<object>;
  /** Where the first run has met an object that the command makes anew in each run, and uses for several rows. */
  readonly places: ReadonlySet<string>;
}

/** An object that `get` has replaced with a copy. */
interface Original {
  readonly part: object;
  readonly content: Content;
  readonly row: HeldRow;
  /** The number of the call of `set`, and the number of the part in its object. */
  readonly place: string;
  /** The object of the row from which the handler has taken the part, if there is one. */
  readonly source: unknown;
}

/** Decides which objects a row may keep and which it must copy, by the rules in `row-objects.ts`. */
export class Ownership {
  /** The row for which an object was parsed, copied or borrowed. */
  readonly owners = new Map<object, HeldRow>();
  readonly borrowed = new Map<object, Content>();
  readonly originals: Original[] = [];
  /** The calls of `set` after which `get` has returned an object that another row may have too, or may have changed. */
  readonly stillShared = new Set<Given>();
  /** How many calls of `set` have been noted. */
  noted = 0;
  private readonly lastGiven = new Map<object, Given>();
  private readonly shared = new Set<object>();
  /** The content with which `get` has returned each borrowed object. */
  private readonly returned = new Map<object, Content>();
  /** The last call of `set` that has given an object of one row to another row. */
  private readonly lent = new Map<object, Given>();
  /** The calls of `set` that have replaced the object of each row. */
  private readonly replacements = new Map<HeldRow, Given[]>();

  /** @param templates undefined in the first run */
  constructor(private readonly templates: Templates | undefined) {}

  note(given: Given): void {
    const { row, parts, previous } = given;
    if (previous !== undefined && this.replacements.get(row)?.push(given) === undefined)
      this.replacements.set(row, [given]);
    if (!isCurrent(given)) return;
    for (const part of parts) {
      const last = this.lastGiven.get(part);
      const isLent = this.otherOwner(part, row) !== undefined;
      if (isLent) this.lent.set(part, given);
      if (isLent || (last && last.row !== row && isCurrent(last))) this.shared.add(part);
      this.lastGiven.set(part, given);
    }
  }

  separate(row: HeldRow): void {
    const given = row.given!;
    const results = new Map<unknown, object>();
    let count = 0;
    const visit = (part: unknown): unknown => {
      if (typeof part !== 'object' || part === null) return part;
      let result = results.get(part);
      if (result !== undefined) return result;
      const content = contentOf(part);
      const place = `${given.number} ${count++}`;
      if (this.mayKeep(part, row, place)) {
        if (!this.owners.has(part)) this.borrowed.set(part, content);
        if (this.shared.has(part)) this.stillShared.add(given);
        const separated = content.map(visit);
        if (!isSameContent(content, separated)) fill(part, separated);
        if (this.borrowed.has(part)) this.returned.set(part, separated);
        result = part;
      } else {
        // The copy would hide that a change has already reached both rows.
        if (this.shared.has(part) && given.encoded !== row.encoded) this.stillShared.add(given);
        this.originals.push({ part, content, row, place, source: this.sourceOf(part, given) });
        result = copyWith(part, content.map(visit));
      }
      results.set(part, result);
      this.owners.set(result, row);
      return result;
    };
    row.value = visit(row.value);
    row.given = undefined;
  }

  /**
   * Returns the places of the copies that were right, or undefined if the run needs no repetition.
   * @param current the calls of `set` that no `get` has followed
   */
  review(current: readonly Given[]): Set<string> | undefined {
    const isShared = this.sharedOriginals(current);
    const right = this.originals.filter(
      (original) =>
        Object.isFrozen(original.part) ||
        (isShared(original) && !this.borrowed.has(original.part) && !hasChanged(original)),
    );
    // If a changed object is a template, the command may have read the change there too.
    const isRight =
      right.length === this.originals.length &&
      ![...this.returned].some(([part, content]) => this.shared.has(part) || hasChanged({ part, content }));
    return isRight ? undefined : new Set(right.map(({ place }) => place));
  }

  changedOriginal(): Original | undefined {
    return this.originals.find(hasChanged);
  }

  /** Returns the test for whether another row that still exists has the object, or has got a copy of it. */
  private sharedOriginals(current: readonly Given[]): (original: Original) => boolean {
    const users = new Map<object, HeldRow | 'several'>();
    const use = (part: object, row: HeldRow): void => {
      if (row.value !== undefined) users.set(part, (users.get(part) ?? row) === row ? row : 'several');
    };
    for (const { part, row } of this.originals) use(part, row);
    for (const { parts, row } of current) for (const part of parts) use(part, row);
    const remaining = new Map<unknown, ReadonlySet<object>>();
    return ({ part, source }) => {
      if (users.get(part) === 'several') return true;
      // The handler may have made the source cyclic.
      if (!remaining.has(source)) remaining.set(source, new Set(attempt(() => partsOf(source))));
      return remaining.get(source)!.has(part);
    };
  }

  private mayKeep(part: object, row: HeldRow, place: string): boolean {
    const { templates } = this;
    if (Object.isFrozen(part)) return false;
    if (templates !== undefined) return !templates.objects.has(part) && !templates.places.has(place);
    if (!this.owners.has(part)) return part === row.value && !this.shared.has(part);
    if (this.otherOwner(part, row) !== undefined) return false;
    const loan = this.lent.get(part);
    return part === row.value || loan === undefined || loan.row === row || !isCurrent(loan);
  }

  /** Returns the object that the part's owner had at the call of `set`, unless the part belongs to the same row. */
  private sourceOf(part: object, { row, number }: Given): unknown {
    const owner = this.otherOwner(part, row);
    const replacements = (owner && this.replacements.get(owner)) ?? [];
    const next = replacements[replacements.findLastIndex((each) => each.number < number) + 1];
    return next === undefined ? owner?.value : next.previous;
  }

  private otherOwner(part: object, row: HeldRow): HeldRow | undefined {
    const owner = this.owners.get(part);
    return owner === row || owner?.value === undefined ? undefined : owner;
  }
}

function hasChanged({ part, content }: Pick<Original, 'part' | 'content'>): boolean {
  return !isSameContent(contentOf(part), content);
}
