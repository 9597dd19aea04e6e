import assert from 'node:assert/strict';
import type { LinePage } from '@coterie/contract';
import { HistoryPages, recordLine } from '@coterie/contract/history';

const head = recordLine({
  ...{ at: 1, up: 1, kind: 'node', format: 1, node: 3, cluster: 'test' },
  ...{ names: { 3: 'three' }, settings: {} },
});
const stall = (time: number) => recordLine({ at: 1, up: 1, kind: 'stall', time });

/** The histories of files, the first with the number 1. */
function pagesOf(...files: readonly (string | Buffer)[]): HistoryPages {
  return new HistoryPages({
    numbers: () => Promise.resolve(files.map((_, i) => i + 1)),
    content: (number) => Promise.resolve(Buffer.from(files[number - 1]!)),
  });
}

async function backwards(pages: HistoryPages, bytes: number): Promise<LinePage[]> {
  const found: LinePage[] = [];
  for (let before: number | undefined; ;) {
    const page = await pages.read(before === undefined ? {} : { before }, bytes);
    if (page.lines.length === 0) return found;
    assert.ok(page.begin < (before ?? Infinity) && page.begin < page.end);
    found.unshift(page);
    before = page.begin;
  }
}

async function forwards(pages: HistoryPages, bytes: number): Promise<LinePage[]> {
  const found: LinePage[] = [];
  for (let from = 0; ;) {
    const page = await pages.read({ from }, bytes);
    if (page.lines.length === 0) return found;
    assert.ok(page.end > from);
    found.push(page);
    from = page.end;
  }
}

describe('the pages of a history', () => {
  const lines = [[head, stall(1), stall(2)], [head, stall(3)], [head]];
  const pages = pagesOf(...lines.map((each) => `\n${each.join('\n')}\n`));

  for (const [way, read] of Object.entries({ backwards, forwards })) {
    it(`have every line of every file, read ${way}`, async () => {
      for (const bytes of [1, 100, 10_000]) {
        const found = await read(pages, bytes);
        assert.deepEqual(
          found.flatMap((page) => page.lines),
          lines.flat(),
        );
        for (const page of found) assert.ok(page.lines.length === 1 || page.lines.join('\n').length < bytes);
      }
    });
  }

  it('say whose they are', async () => {
    const changed = head.replace('three', 'drei');
    const [first, ...others] = await backwards(
      pagesOf(`${[head, stall(1), changed, stall(2)].join('\n')}\n`),
      1,
    );
    assert.equal(first!.head, '');
    assert.deepEqual(
      others.map((page) => page.head),
      [head, head, changed],
    );
  });

  it('lack the line that is being written', async () => {
    const { lines, end } = await pagesOf(`${head}\n${stall(1).slice(0, 20)}`).read({}, 9999);
    assert.deepEqual(lines, [head]);
    assert.equal(end % 2 ** 24, head.length + 1);
  });

  it('lack only what is damaged', async () => {
    const noise = Buffer.alloc(300_000, 'x');
    const damaged = Buffer.concat([Buffer.from(`${head}\n`), noise, Buffer.from(`\n\n\n${stall(1)}\n`)]);
    for (const read of [backwards, forwards]) {
      const found = await read(pagesOf(damaged, '', '\n\n', noise), 1000);
      assert.deepEqual(
        found.flatMap((page) => page.lines),
        [head, stall(1)],
      );
    }
  });
});
