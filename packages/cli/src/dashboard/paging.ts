import { createHash } from 'node:crypto';
import type { InspectedPage } from '@coterie/sdk/define';

export const PAGE_ITEMS = 50;
/** The items that one request passes over. A node returns no more. */
const STRIDE = 1000;
/** The cursors before a page that the browser is told, so that Previous does not begin at the first item. */
const KEPT_CURSORS = 20;
/** How often the search for a page begins again because items were added or deleted meanwhile. */
const ATTEMPTS = 5;

/** A page with a text for each item that identifies both the item and its place in the order, such as a row's key. */
export interface KeyedPage extends InspectedPage<unknown> {
  readonly keys: readonly string[];
}

type Read<P> = (request: { readonly after: string; readonly limit: number }) => Promise<P>;

export interface Wanted {
  /** The cursor at which a page begins, or '' for the first page. */
  readonly after: string;
  /** Asks for the page before that one, or for the last page. */
  readonly turn?: 'previous' | 'last' | undefined;
  /** The marks of the items that the page at `after` has shown. */
  readonly shown?: readonly string[];
  /** Some cursors before `after`, in their order. */
  readonly earlier?: readonly string[];
}

export interface Paged<P> {
  readonly page: P;
  /** The cursor at which the page begins. */
  readonly after: string;
  /** The cursors that the search has passed, in their order. */
  readonly earlier: readonly string[];
}

/** A cursor, and the number of items from there to the next such place. */
interface Stretch {
  readonly after: string;
  readonly count: number;
}

/** Returns short substitutes for the keys of a page, because the keys themselves may not fit into a URL. */
export function marksOf({ keys }: KeyedPage): string[] {
  return keys.map((key) => createHash('sha256').update(key).digest('base64url').slice(0, 12));
}

/**
 * Reads a page of a listing. If no items are left from that place on, it reads the last page instead.
 * @throws Error if the listing changes so fast that the previous page cannot be determined
 */
export async function readPage<P extends KeyedPage>(read: Read<P>, wanted: Wanted): Promise<Paged<P>> {
  const { after, turn, shown = [], earlier = [] } = wanted;
  if (turn === 'last') return (await pageBefore(read, [...earlier, after], []))!;
  const previous = turn && shown.length > 0 ? await pageBefore(read, earlier, shown) : undefined;
  if (previous !== undefined) return previous;
  const page = await read({ after, limit: PAGE_ITEMS });
  const isBeyond = page.items.length === 0 && page.next === undefined && after !== '';
  if (!turn && !isBeyond) return { page, after, earlier: [] };
  // The items that were shown are gone, so their successors mark the place.
  const found = await pageBefore(read, earlier, await marksFrom(read, page));
  if (found === undefined) throw new Error('The list has changed while it was read.');
  return found;
}

/** A search may return several empty pages before it finds an item. */
async function marksFrom(read: Read<KeyedPage>, page: KeyedPage): Promise<string[]> {
  while (page.items.length === 0 && page.next !== undefined)
    page = await read({ after: page.next, limit: PAGE_ITEMS });
  return marksOf(page);
}

/**
 * Finds the page that ends before the first marked item, or without marks the last page. Cursors lead only forwards, so
 * the search begins at the latest of `starts` that leaves room for a whole page. Returns undefined if no marked item
 * exists.
 */
async function pageBefore<P extends KeyedPage>(
  read: Read<P>,
  starts: readonly string[],
  marks: readonly string[],
): Promise<Paged<P> | undefined> {
  const known = [...new Set(['', ...starts])];
  for (let attempt = 1; attempt <= ATTEMPTS;) {
    const stretches = await measure(read, known.pop() ?? '', marks);
    if (stretches === undefined) return undefined;
    const total = stretches.reduce((sum, { count }) => sum + count, 0);
    if (total < PAGE_ITEMS && known.length > 0) continue;
    if (total === 0) return { page: await read({ after: '', limit: PAGE_ITEMS }), after: '', earlier: [] };
    const found = await lastPageOf(read, stretches, total);
    if (marks.length === 0 || (await endsBefore(read, found.page, marks))) return found;
    known.push(...found.earlier.slice(-1).filter(Boolean));
    attempt++;
  }
  throw new Error('The list has changed while it was read.');
}

/** Counts the items from a cursor to the first marked item, or without marks to the end. */
async function measure(
  read: Read<KeyedPage>,
  after: string,
  marks: readonly string[],
): Promise<Stretch[] | undefined> {
  const stretches: Stretch[] = [];
  for (;;) {
    // The marked items are usually near.
    const page = await read({ after, limit: stretches.length === 0 ? 2 * PAGE_ITEMS : STRIDE });
    const end = marks.length === 0 ? -1 : marksOf(page).findIndex((mark) => marks.includes(mark));
    stretches.push({ after, count: end < 0 ? page.items.length : end });
    if (end >= 0) return stretches;
    if (page.next === undefined) return marks.length === 0 ? stretches : undefined;
    after = page.next;
  }
}

async function lastPageOf<P extends KeyedPage>(
  read: Read<P>,
  stretches: readonly Stretch[],
  total: number,
): Promise<Paged<P>> {
  const begin = Math.max(0, total - PAGE_ITEMS);
  let [at, position] = [0, 0];
  while (position + stretches[at]!.count <= begin) position += stretches[at++]!.count;
  const cursors = stretches.slice(0, at + 1).map(({ after }) => after);
  // A node returns fewer items than the limit if they are large.
  for (let after = cursors.at(-1)!; ;) {
    const page = await read({ after, limit: (position < begin ? begin : total) - position });
    position += page.items.length;
    if (position >= total || page.next === undefined) {
      const earlier = cursors.filter((cursor) => cursor !== after).slice(-KEPT_CURSORS);
      return {
        page: page.items.length > PAGE_ITEMS ? await read({ after, limit: PAGE_ITEMS }) : page,
        after,
        earlier,
      };
    }
    after = page.next;
  }
}

/** Items may have been added or deleted since they were counted. */
async function endsBefore(
  read: Read<KeyedPage>,
  page: KeyedPage,
  marks: readonly string[],
): Promise<boolean> {
  if (page.next === undefined || marksOf(page).some((mark) => marks.includes(mark))) return false;
  const [following = ''] = await marksFrom(read, await read({ after: page.next, limit: 1 }));
  return marks.includes(following);
}
