import assert from 'node:assert/strict';
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { definePlugin, provide, token, type Injectable, type Plugin, type Token } from '@coterie/sdk';
import type { defineEngine } from '@coterie/sdk/define';
import type { Provision } from '@coterie/sdk/host';
import { manifestSchema, validateManifest } from '@coterie/sdk/manifest';
import { ROOT } from '@coterie/test-support';
import { Workshop } from '@coterie/test-support/projects/workshop';
import { cluster, locksPlugin, type SimulatedCluster } from '@coterie/testkit';

type Definitions = Record<string, ReturnType<typeof defineEngine>>;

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
      let file = '';
      for (const [, name, block] of page.matchAll(/^```ts\n(?:\/\/ (\S+)\n)?([^]*?)^```$/gm)) {
        // A listing without a name continues the one before it.
        file = name ?? file;
        appendFileSync(join(folder, file), block!);
      }
      writeFileSync(join(folder, 'package.json'), JSON.stringify({ type: 'module' }));
      writeFileSync(join(folder, 'tsconfig.json'), JSON.stringify({ compilerOptions, include: ['*.ts'] }));
      workshop.run(folder, 'tsc');
    });
    after(() => workshop.remove());

    it('the definitions do what the page says', async () => {
      const modules = ['definitions', 'bank', 'signup', 'nightly'].map(snippet<Definitions>);
      const engines = Object.assign({}, ...(await Promise.all(modules))) as Definitions;
      const c = cluster({ nodes: 1, plugins: Object.values(engines) });
      const call = (engine: string, name: string, ...args: unknown[]): Promise<unknown> =>
        c.use(engines[engine]!).call(name, ...args);
      c.start();
      await c.settled();
      assert.equal(await call('scores', 'set', 'ada', 3), 1);
      await assert.rejects(call('scores', 'set', 'ada', -3), { code: 'COTERIE_E_CALL_INVALID' });
      await assert.rejects(call('alarms', 'ring', 'noon'), { code: 'COTERIE_E_CALL_INVALID' });
      await assert.rejects(call('bank', 'transfer', 'nobody', 'NO02', 1), {
        code: 'COTERIE_E_CALL_FAILED',
        mayHaveTakenEffect: false,
      });
    });

    it('the reporter works on one node, and on another when that one stops', async () => {
      const { bank } = await snippet<Definitions>('bank');
      const { reporter } = await snippet<{ reporter: Provision }>('reporter');
      const plugin = definePlugin({ provides: [reporter] });
      const c = cluster({ nodes: 3, plugins: [locksPlugin, bank!, { name: 'reporter', plugin }] });
      const reporting = (): number[] =>
        c.nodes.filter(({ log }) => JSON.stringify(log).includes('Ada has 0 accounts')).map(({ id }) => id);
      c.start();
      assert.ok(await c.runUntil(() => reporting().length > 0));
      await c.run(3000);
      const [first, ...others] = reporting();
      assert.deepEqual(others, []);
      c.leave(first!);
      assert.ok(await c.runUntil(() => reporting().some((id) => id !== first)));
      // That ends the reporter's real timer.
      for (const node of c.nodes) node.leave();
      await c.run(10_000);
    });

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
