import assert from 'node:assert/strict';
import { readPage } from '../../dist/dashboard/paging.js';

const START = { position: 0, after: '' };
const numbers = (from: number, to: number): number[] => Array.from({ length: to - from }, (_, i) => from + i);

/**
 * A listing of ascending numbers.
 * @param reach the stored numbers that one request covers at most, as with large rows
 */
function listing(stored: readonly number[], reach = Infinity, matches = (_: number) => true) {
  const read = async ({ after, limit }: { readonly after: string; readonly limit: number }) => {
    read.requests++;
    assert.ok(Number.isInteger(limit) && limit >= 1 && limit <= 1000, `a limit of ${limit}`);
    const rest = stored.filter((each) => after === '' || each > Number(after));
    const covered = rest.slice(0, reach);
    const items = covered.filter(matches).slice(0, limit);
    const last = items.length === limit ? items.at(-1) : covered.at(-1);
    return last === rest.at(-1) ? { items } : { items, next: `${last}` };
  };
  read.requests = 0;
  return read;
}

describe("The pages of the dashboard's Data tab", () => {
  it('end with the page to which Next would lead at last', async () => {
    for (const count of [0, 1, 50, 51, 120, 1000, 1001, 2050]) {
      const { page, places } = await readPage(listing(numbers(0, count)), START, Infinity);
      const begin = Math.max(0, Math.ceil(count / 50) - 1) * 50;
      assert.deepEqual(
        [page.items, page.next, places.at(-1)!.position],
        [numbers(begin, count), undefined, begin],
      );
    }
  });

  it('pass over a thousand rows with each request', async () => {
    const read = listing(numbers(0, 20_020));
    await readPage(read, START, Infinity);
    assert.equal(read.requests, 22);
  });

  it('lead back from the last page through every row, also if rows are large or few match', async () => {
    for (const reach of [7, 64, Infinity])
      for (const matches of [() => true, (each: number) => each % 3 === 0 && each < 200]) {
        const read = listing(numbers(0, 333), reach, matches);
        const shown: number[] = [];
        for (let end = Infinity; end > 0;) {
          const { page, places } = await readPage(read, START, end);
          assert.ok(page.items.length > 0 && page.items.length <= 50);
          assert.equal(page.next === undefined, end === Infinity);
          shown.unshift(...page.items);
          end = places.at(-1)!.position;
        }
        assert.deepEqual(shown, numbers(0, 333).filter(matches));
      }
  });

  it('show the last page in place of one that has become empty', async () => {
    const third = { position: 100, after: '99' };
    for (const end of [undefined, 150, Infinity]) {
      const { page, places } = await readPage(listing(numbers(0, 70)), third, end);
      assert.deepEqual([page.items, places.at(-1)], [numbers(50, 70), { position: 50, after: '49' }]);
      assert.deepEqual(await readPage(listing([]), third, end), { page: { items: [] }, places: [START] });
    }
  });

  it('take one request for a page that has rows, and for a search that has found none so far', async () => {
    for (const read of [listing(numbers(0, 500)), listing(numbers(0, 500), 10, () => false)]) {
      const from = { position: 50, after: '49' };
      assert.deepEqual([(await readPage(read, from)).places, read.requests], [[from], 1]);
    }
  });
});
