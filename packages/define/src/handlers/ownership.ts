import { attempt } from '@coterie/contract';
import { isCurrent, isSameRow, type Given, type HeldRow } from './held-rows.js';
import { contentOf, copyWith, fill, isSameContent, partsOf, type Content } from './parts.js';

/** An object that `get` has replaced with a copy. */
interface Original {
  readonly part: object;
  readonly content: Content;
  readonly row: HeldRow;
  /** The object of the row from which the handler has taken the part, if there is one. */
  readonly source: unknown;
}

/** Decides which objects a row may keep and which it must copy, by the rules in `row-objects.ts`. */
export class Ownership {
  /** The row for which an object was parsed, copied or borrowed. */
  readonly owners = new Map<object, HeldRow>();
  readonly borrowed = new Map<object, Content>();
  /** The calls of `set` after which `get` has returned an object that another row may have too. */
  readonly stillShared = new Set<Given>();
  /** How many calls of `set` have been noted. */
  noted = 0;
  private readonly lastGiven = new Map<object, Given>();
  private readonly shared = new Set<object>();
  private readonly originals: Original[] = [];
  private readonly originalOf = new Map<object, object>();
  /** The row that last had a copy of an object. */
  private readonly copiedFor = new Map<object, HeldRow>();
  /** Whether an object was passed to `set` again, so that it has displaced its own copy. */
  private hasDisplacedCopy = false;

  constructor(private readonly templates: ReadonlySet<object> | undefined) {}

  note(given: Given): void {
    const { row, parts } = given;
    for (const part of parts) {
      const copiedFor = this.copiedFor.get(part);
      this.hasDisplacedCopy ||= copiedFor !== undefined && isSameRow(copiedFor, row);
      const original = this.originalOf.get(part);
      if (original !== undefined) this.copiedFor.set(original, row);
      if (!isCurrent(given)) continue;
      const last = this.lastGiven.get(part);
      if (this.otherOwner(part, row) !== undefined || (last && last.row !== row && isCurrent(last)))
        this.shared.add(part);
      this.lastGiven.set(part, given);
    }
  }

  separate(row: HeldRow): void {
    const results = new Map<unknown, object>();
    const visit = (part: unknown): unknown => {
      if (typeof part !== 'object' || part === null) return part;
      let result = results.get(part);
      if (result !== undefined) return result;
      const content = contentOf(part);
      if (this.mayKeep(part, row)) {
        if (!this.owners.has(part)) this.borrowed.set(part, content);
        if (this.shared.has(part)) this.stillShared.add(row.given!);
        fill((result = part), content.map(visit));
      } else {
        this.originals.push({ part, content, row, source: this.otherOwner(part, row)?.value });
        this.copiedFor.set(part, row);
        this.originalOf.set((result = copyWith(part, content.map(visit))), part);
      }
      results.set(part, result);
      this.owners.set(result, row);
      return result;
    };
    row.value = visit(row.value);
    row.given = undefined;
  }

  isContradicted(): boolean {
    return (
      this.hasDisplacedCopy ||
      [...this.borrowed.keys()].some((part) => this.shared.has(part)) ||
      this.changedOriginal() !== undefined ||
      this.hasCopiedMovedPart()
    );
  }

  changedOriginal(): Original | undefined {
    return this.originals.find(({ part, content }) => !isSameContent(contentOf(part), content));
  }

  /** An object that has left its row is shared with nothing, so its new row should have had the object itself. */
  private hasCopiedMovedPart(): boolean {
    const remaining = new Map<unknown, ReadonlySet<object>>();
    return this.originals.some(({ part, source }) => {
      if (source === undefined) return false;
      // The handler may have made the row cyclic.
      if (!remaining.has(source)) remaining.set(source, new Set(attempt(() => partsOf(source))));
      return !remaining.get(source)!.has(part);
    });
  }

  private mayKeep(part: object, row: HeldRow): boolean {
    if (Object.isFrozen(part)) return false;
    if (this.templates !== undefined) return !this.templates.has(part);
    if (this.owners.has(part)) return this.otherOwner(part, row) === undefined;
    return part === row.value && !this.shared.has(part);
  }

  private otherOwner(part: object, row: HeldRow): HeldRow | undefined {
    const owner = this.owners.get(part);
    return owner === row || owner?.value === undefined ? undefined : owner;
  }
}
