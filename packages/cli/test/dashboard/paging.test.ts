import assert from 'node:assert/strict';
import { marksOf, readPage, type Paged } from '../../dist/dashboard/paging.js';

const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/**
 * A listing of ascending numbers, which a test may change.
 * @param reach the stored numbers that one request covers at most, as with large rows
 */
function listing(initial: readonly number[], reach = Infinity, matches = (_: number) => true) {
  const read = async ({ after, limit }: { readonly after: string; readonly limit: number }) => {
    read.before(++read.requests);
    assert.ok(Number.isInteger(limit) && limit >= 1 && limit <= 1000, `a limit of ${limit}`);
    const rest = [...read.stored]
      .sort((a, b) => a - b)
      .filter((each) => after === '' || each > Number(after));
    const covered = rest.slice(0, reach);
    const items = covered.filter(matches).slice(0, limit);
    const last = items.length === limit ? items.at(-1) : covered.at(-1);
    return { items, keys: items.map(String), ...(last !== rest.at(-1) && { next: `${last}` }) };
  };
  read.stored = new Set(initial);
  read.requests = 0;
  read.before = (_request: number): unknown => undefined;
  return read;
}

type Read = ReturnType<typeof listing>;

function previous(read: Read, { page, after, earlier }: Paged<Awaited<ReturnType<Read>>>) {
  return readPage(read, { after, turn: 'previous', shown: marksOf(page), earlier: earlier.slice(-2) });
}

describe("The pages of the dashboard's Data tab", () => {
  it('end with the last fifty rows', async () => {
    for (const count of [0, 1, 50, 51, 120, 150, 1100, 1101, 2050]) {
      const { page } = await readPage(listing(numbers(0, count)), { after: '', turn: 'last' });
      assert.deepEqual([page.items, page.next], [numbers(Math.max(0, count - 50), count), undefined]);
    }
  });

  it('pass over a thousand rows with each request, and go back without returning to the first row', async () => {
    const read = listing(numbers(0, 20_020));
    const last = await readPage(read, { after: '', turn: 'last' });
    assert.equal(read.requests, 23);
    assert.deepEqual((await previous(read, last)).page.items, numbers(19_920, 19_970));
    assert.ok(read.requests - 23 <= 6, `${read.requests} requests`);
  });

  it('lead back from the last page through every row, also if rows are large or few match', async () => {
    for (const reach of [7, 64, Infinity])
      for (const matches of [() => true, (each: number) => each % 3 === 0 && each < 200]) {
        const read = listing(numbers(0, 333), reach, matches);
        const shown: number[] = [];
        for (let at = await readPage(read, { after: '', turn: 'last' }); ; at = await previous(read, at)) {
          assert.ok(at.page.items.length > 0 && at.page.items.length <= 50);
          shown.unshift(...at.page.items);
          if (at.after === '') break;
        }
        assert.deepEqual(shown, numbers(0, 333).filter(matches));
      }
  });

  const changes: Record<string, { added?: number[]; deleted?: number[] }> = {
    'rows were added before the page': { added: numbers(-120, 0) },
    'rows were added right before its first row': { added: numbers(1, 200).map((i) => 149 + i / 256) },
    'rows were deleted before the page': { deleted: numbers(0, 120) },
    'the row of its cursor and its first rows were deleted': { deleted: numbers(140, 160) },
    'all its rows were deleted': { deleted: numbers(150, 210) },
    'its rows and all later ones were deleted': { deleted: numbers(150, 300) },
  };
  for (const [what, { added = [], deleted = [] }] of Object.entries(changes))
    it(`go back to the rows right before the page after ${what}`, async () => {
      for (const earlier of [[], ['49', '99']]) {
        const read = listing(numbers(0, 300));
        const shown = await readPage(read, { after: '149' });
        for (const each of added) read.stored.add(each);
        for (const each of deleted) read.stored.delete(each);
        const { page, after } = await previous(read, { ...shown, earlier });
        const before = [...read.stored].filter((each) => each < 150).sort((a, b) => a - b);
        assert.deepEqual(page.items, before.slice(-50));
        assert.equal((await readPage(read, { after })).page.items[0], page.items[0]);
      }
    });

  it('skip no row and repeat none if a row comes or goes during the search', async () => {
    for (const request of [1, 2, 3, 4, 5])
      for (const change of [(all: Set<number>) => all.add(120.5), (all: Set<number>) => all.delete(120)]) {
        const read = listing(numbers(0, 300));
        const shown = await readPage(read, { after: '149' });
        read.before = (count) => count === 1 + request && change(read.stored);
        assert.equal((await previous(read, shown)).page.items.at(-1), 149);
      }
  });

  it('give up instead of showing other rows if the rows never stop changing', async () => {
    const read = listing(numbers(0, 300));
    const shown = await readPage(read, { after: '149' });
    read.before = (count) => read.stored.add(149 + count / 1024);
    await assert.rejects(previous(read, shown), /has changed while it was read/);
  });

  it('stay at the first page if all rows before it were deleted', async () => {
    const read = listing(numbers(100, 300));
    const { page, after } = await previous(read, await readPage(read, { after: '99' }));
    assert.deepEqual([page.items, after], [numbers(100, 150), '']);
  });

  it('show the last page in place of one that has become empty', async () => {
    const { page, after } = await readPage(listing(numbers(0, 70)), { after: '99' });
    assert.deepEqual([page.items, after], [numbers(20, 70), '19']);
    assert.equal((await readPage(listing([]), { after: '99' })).after, '');
  });

  it('take one request for a page that has rows, and for a search that has found none so far', async () => {
    for (const read of [listing(numbers(0, 500)), listing(numbers(0, 500), 10, () => false)])
      assert.deepEqual([(await readPage(read, { after: '49' })).after, read.requests], ['49', 1]);
  });
});
