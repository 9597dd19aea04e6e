import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { definePlugin, provide, token, type Injectable, type Plugin, type Token } from '@coterie/sdk';
import type { Provision } from '@coterie/sdk/host';
import { manifestSchema, validateManifest } from '@coterie/sdk/manifest';
import { ROOT } from '@coterie/test-support';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { cluster, type SimulatedCluster } from '@coterie/testkit';

/** The options of generated projects. */
const compilerOptions = {
  target: 'ES2022',
  lib: ['ES2023', 'ESNext.Disposable'],
  module: 'NodeNext',
  strict: true,
  noUncheckedIndexedAccess: true,
  verbatimModuleSyntax: true,
  experimentalDecorators: true,
  types: ['node'],
  skipLibCheck: true,
};

/** Runs the simulation until the promise settles. */
async function outcome<T>(c: SimulatedCluster, promise: Promise<T>): Promise<T> {
  let settled = false;
  void Promise.allSettled([promise]).then(() => (settled = true));
  assert.ok(await c.runUntil(() => settled));
  return promise;
}

describe('The reference of the SDK', function () {
  this.timeout(60_000);
  const page = ['sdk', 'sdk-state', 'sdk-low-level', 'lifecycle', 'front-ends']
    .map((name) => readFileSync(join(ROOT, 'docs/reference', `${name}.md`), 'utf8'))
    .join('\n');

  it('has a valid manifest, and explains every key of a manifest', () => {
    const [, manifest] = /^```json\n"coterie": (\{[^]*?\n\})\n```/m.exec(page)!;
    const checked = validateManifest(JSON.parse(manifest!));
    assert.ok('manifest' in checked, JSON.stringify(checked));
    const explained = Array.from(page.matchAll(/^\| (`.*?`) +\|/gm), ([, keys]) => keys!).join();
    for (const key of Object.keys(manifestSchema.properties))
      assert.match(explained, new RegExp(`\`${key}[\`.]`));
  });

  describe('has snippets that compile:', () => {
    let workshop: Workshop;
    const snippet = <T>(name: string): Promise<T> =>
      import(pathToFileURL(join(workshop.folder, `${name}.js`)).href) as Promise<T>;

    before(() => {
      workshop = new Workshop();
      const { folder } = workshop;
      for (const [, path, block] of page.matchAll(/^```ts\n\/\/ (\S+)\n([^]*?)^```$/gm))
        writeFileSync(join(folder, path!), block!);
      writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
      writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
      workshop.run(folder, 'tsc');
    });
    after(() => workshop.remove());

    it('the front-end reports quorum', async () => {
      const { plugin } = await snippet<{ plugin: Plugin }>('quorate');
      const c = cluster({ nodes: 3, plugins: [{ name: 'quorate', plugin }] });
      const status = async (): Promise<number> => (await outcome(c, c.node(1).http.get(8410, '/'))).status;
      c.start();
      await c.settled();
      assert.equal(await status(), 200);
      for (const id of [2, 3]) c.node(id).crash();
      await c.settled();
      assert.equal(await status(), 503);
    });

    it('the service books and frees a room through its LocalLink', async () => {
      type Book = (room: number) => Promise<() => void>;
      const { RoomsEngine } = await snippet<{ RoomsEngine: Injectable<object> }>('engine');
      const { BookRoom, bookRoom } = await snippet<{ BookRoom: Token<Book>; bookRoom: Provision }>(
        'rooms-service',
      );
      let book!: Book;
      const user = provide(token('user'), {
        inject: { BookRoom },
        useFactory: (got) => (book = got.BookRoom),
      });
      const plugin = definePlugin({ engines: [RoomsEngine], provides: [bookRoom, user] });
      const c = cluster({ nodes: 3, plugins: [{ name: 'rooms', plugin }] });
      c.start();
      await c.settled();
      const free = await outcome(c, book(7));
      await assert.rejects(outcome(c, book(7)), /was not booked: error 14/);
      free();
      await outcome(c, book(7));
    });
  });
});
