import type { InspectedPage, PageRequest } from '@coterie/sdk/define';
import type { Place } from '../../page/update.js';

export const PAGE_ITEMS = 50;
/** The items that one request passes over. A node returns no more. */
const STRIDE = 1000;
/** The places before a page that the browser is told, so that Previous does not begin at the first item. */
const KEPT_PLACES = 20;
const START: Place = { position: 0, after: '' };

type Read<P> = (request: PageRequest & { readonly after: string; readonly limit: number }) => Promise<P>;

export interface Paged<P> {
  readonly page: P;
  /** The last of these is where the page begins. */
  readonly places: readonly Place[];
}

/**
 * Reads a page of a listing. If no items are left from that place on, it reads the last page instead.
 * @param end asks for the page that ends at this position, or with Infinity for the last page
 */
export async function readPage<P extends InspectedPage<unknown>>(
  read: Read<P>,
  from: Place,
  end?: number,
): Promise<Paged<P>> {
  const found =
    end !== undefined && end > from.position
      ? await pageUpTo(read, from, end)
      : { page: await read({ after: from.after, limit: PAGE_ITEMS }), places: [from] };
  const isBeyond = found.page.items.length === 0 && found.page.next === undefined && from.after !== '';
  return isBeyond ? pageUpTo(read, START, Infinity) : found;
}

/** Cursors lead only forwards, so this passes over the items before the page. */
async function pageUpTo<P extends InspectedPage<unknown>>(
  read: Read<P>,
  from: Place,
  end: number,
): Promise<Paged<P>> {
  const places = [from];
  for (let isLast = false; ;) {
    while (places.at(-1)!.position >= end) places.pop();
    const { position, after } = places.at(-1)!;
    const begin = Math.floor((end - 1) / PAGE_ITEMS) * PAGE_ITEMS;
    const isBefore = position < begin;
    const page = await read({ after, limit: Math.min(STRIDE, (isBefore ? begin : end) - position) });
    const reached = position + page.items.length;
    const isFound = reached > position && !isBefore && (reached >= end || page.next === undefined);
    if (isFound || (page.next === undefined && reached === from.position))
      return { page: isLast ? { ...page, next: undefined } : page, places: places.slice(-KEPT_PLACES) };
    if (page.next === undefined) [end, isLast] = [reached, true];
    else places.push({ position: reached, after: page.next });
  }
}
