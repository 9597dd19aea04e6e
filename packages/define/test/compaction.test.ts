import assert from 'node:assert/strict';
import { compact } from '../dist/storage/compaction.js';
import { GRANULE_BITS, contentOffset } from '../dist/storage/memory/arena.js';
import { PAGE_CHARS, pageText } from '../dist/storage/page.js';

describe('The compacted copy of a store', () => {
  let loans: number;
  beforeEach(() => (loans = 0));

  function entryOf(text: string): object {
    const entry = {
      lend: () => (loans++, entry),
      release: () => loans--,
      toString: () => text,
      lineAt: (offset: number) => text.slice(offset).split('\n', 1)[0],
    };
    return entry;
  }

  /** An entry of the log, and the place of each of its lines. */
  function logged(chunk: number, granule: number, ...lines: string[]) {
    const address = (chunk << GRANULE_BITS) + granule;
    const places = lines.map((_, at) => [
      chunk,
      contentOffset(address) + lines.slice(0, at).join('').length + at,
    ]);
    return { address, entry: entryOf(lines.join('\n')), places };
  }

  function pageOf(low: string, lines: string, places?: readonly number[][]): object {
    const delta = places && {
      count: places.length,
      first: (at: number) => places[at]![0],
      second: (at: number) => places[at]![1],
    };
    return { entry: entryOf(pageText(low, 1, lines)), delta };
  }

  const copyOf = (pages: object[], log: object[] = []): string[][] =>
    Array.from(compact(pages as never, log as never, 9), ([key, entry]) => [key, entry.toString()]);
  const page = (low: string, lines: string): string[] => [`p${low}`, pageText(low, 9, lines)];

  it('has the written values in the order of their keys, without overwritten and deleted ones', () => {
    const entry = logged(0, 0, 'd\tnew', 'b', 'a\tfirst', 'e\t');
    const pages = [pageOf('', 'b\tdeleted\nc\tkept\nd\told\n', entry.places)];
    assert.deepEqual(copyOf(pages, [entry]), [page('', 'a\tfirst\nc\tkept\nd\tnew\ne\t\n')]);
  });

  it('finds each write, wherever its entry of the log lies in the arena', () => {
    const places = [
      [2, 0],
      [0, 90],
      [1, 5],
      [0, 1],
      [1, 0],
    ] as const;
    const log = places.map(([chunk, granule], at) => logged(chunk, granule, `${at}a\t`, `${at}b\t`));
    const pages = [
      pageOf(
        '',
        '',
        log.flatMap((entry) => entry.places),
      ),
    ];
    assert.deepEqual(copyOf(pages, log), [page('', places.map((_, at) => `${at}a\t\n${at}b\t\n`).join(''))]);
  });

  it('names no page after a deleted key, and omits each empty page except the first', () => {
    const pages = [pageOf('', ''), pageOf('deleted', 'e\t1\n'), pageOf('empty', ''), pageOf('f', 'f\t2\n')];
    assert.deepEqual(copyOf(pages), [page('', ''), page('e', 'e\t1\n'), page('f', 'f\t2\n')]);
  });

  it('cuts a page that its writes have made too long', () => {
    const lines = ['a', 'b'].map((key) => `${key}\t${'x'.repeat(PAGE_CHARS)}`);
    const entry = logged(0, 0, ...lines);
    assert.deepEqual(copyOf([pageOf('', '', entry.places)], [entry]), [
      page('', `${lines[0]}\n`),
      page('b', `${lines[1]}\n`),
    ]);
  });

  it('borrows all entries at once, and has returned them when it has been read', () => {
    const copy = compact([pageOf('', 'a\t1\n'), pageOf('b', '')] as never, [logged(0, 0, 'a')] as never, 9);
    assert.equal(loans, 3);
    for (const [, entry] of copy) entry.release();
    assert.equal(loans, 0);
  });
});
