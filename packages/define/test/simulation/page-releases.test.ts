import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import * as current from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import { Prng } from '@coterie/testkit/simulation';
import type { Replica } from '../../dist/ring/replica.js';
import { writeLine } from '../../dist/storage/keyspace.js';
import { StoredText } from '../../dist/storage/memory/stored-text.js';
import { PagedStore } from '../../dist/storage/paged-store.js';
import { Site, codeOf, type Code, type Sdk } from '../schema-site.js';

/** Pages are cut by UTF-16 units, and these characters have from one to four bytes. */
const CHARACTERS = ['a', 'é', '€', '\ue000', '😀'];

const contentsOf = (store: PagedStore): string[][] =>
  Array.from(store.keyed(), ([key, entry]) => [key, entry.toString()]);

describe('the pages of this release and of the previous one', function () {
  this.timeout(900_000);
  let released: Sdk;
  let ReleasedStore: typeof PagedStore;
  before(async () => {
    const project = await releasedProject();
    const load = (path: string): Promise<unknown> => import(pathToFileURL(path).href);
    released = (await load(
      createRequire(join(project, 'package.json')).resolve('@coterie/sdk/define'),
    )) as Sdk;
    const module = await load(join(project, 'packages/define/dist/storage/paged-store.js'));
    ReleasedStore = (module as { PagedStore: typeof PagedStore }).PagedStore;
  });

  for (const seed of [1, 2, 3])
    it(`are equal after the same writes, in any script and after a restart, seed ${seed}`, () => {
      const random = new Prng(seed);
      const character = (): string => CHARACTERS[random.below(CHARACTERS.length)]!;
      const key = (): string => `${'acfikr'[random.below(6)]}${random.below(600)}${character()}`;
      // Some lines are about as long as a page, in units or in bytes, and some are longer than the buffer of a rewrite.
      const length = (): number =>
        [4080, 2040, 1355, random.below(40_000)][random.below(150)] ?? random.below(20 * seed ** 2);
      const theirs = new ReleasedStore();
      let ours = new PagedStore();
      let mostEntries = 0;
      for (let round = 0; round < 900; round++) {
        const deletions = round % 450 < 300 ? 1 : 10;
        const writes = Array.from({ length: 1 + random.below(60) }, () =>
          random.below(10) < deletions
            ? writeLine(ours.seek(key(), 'z')?.[0] ?? key(), undefined)
            : writeLine(key(), character().repeat(length()) + 'x'.repeat(random.below(12))),
        );
        const [expected, actual] = [theirs, ours].map((store) => {
          const changes: unknown[] = [];
          store.changed = (name, entry) => changes.push([name, entry?.toString()]);
          store.apply(writes);
          return [changes, store.sample(), store.tally.bytes, store.pageBytes];
        });
        assert.deepEqual(actual, expected, `round ${round}`);
        if (round % 100 < 99) continue;
        const derived = (store: PagedStore): unknown[] => [
          [...store.compacted()].map(String),
          [...'bcir'].map((prefix) => store.pagesWith(prefix).map(String)),
        ];
        assert.deepEqual(derived(ours), derived(theirs));
        const entries = theirs.entries();
        mostEntries = Math.max(mostEntries, entries.length - theirs.logEntries().length);
        ours = new PagedStore();
        for (const entry of entries) ours.load(new StoredText(entry.toString()));
      }
      assert.ok(mostEntries > 128, 'the directory had only one leaf');
    });

  it('stay equal in one ring, in which both releases write and build an index', async () => {
    const ROWS = 2000;
    const codeWith = (sdk: Sdk, ...indexes: string[]): Code =>
      codeOf(sdk.table({ indexes: indexes.map((field) => [field]) } as never), sdk);
    const site = await Site.of(codeWith(released, 'host'), { rows: ROWS, fields: { env: 'é', team: '😀' } });
    const storeOf = (node: number): PagedStore =>
      (site.c.node(node).engine(site.codeOn(node).engine) as unknown as { replica: Replica }).replica.tables
        .store;
    const random = new Prng(1);
    const model = new Map(Array.from({ length: ROWS }, (_, at) => [`d${at}`, { env: 'é', team: '😀' }]));

    async function writeAndCompare(node: number, field: 'env' | 'team'): Promise<void> {
      const stores = site.c.ids.map(storeOf);
      for (let step = 0; step < 600; step++) {
        const [client, key] = [site.on(1 + (step % 3)), `d${random.below(ROWS + 200)}`];
        const [env, team] = [0, 1].map(() => CHARACTERS[random.below(CHARACTERS.length)]!) as [
          string,
          string,
        ];
        if (random.below(3) === 0) assert.equal(await client.remove(key), model.delete(key));
        else {
          await client.put(key, { host: `h${step}`, env, team, note: env.repeat(random.below(900)) });
          model.set(key, { env, team });
        }
      }
      for (const value of CHARACTERS) {
        const expected = [...model.keys()].filter((key) => model.get(key)![field] === value);
        assert.deepEqual(await site.on(node).by(field, value), expected.sort());
      }
      await site.c.run(2000);
      for (const other of [2, 3]) assert.deepEqual(contentsOf(storeOf(other)), contentsOf(storeOf(1)));
      // A transfer would have made the stores equal too, but it replaces them.
      assert.ok(site.c.ids.every((id, at) => storeOf(id) === stores[at]));
    }

    assert.ok(await site.deploy(1, codeWith(current, 'host', 'env')));
    await writeAndCompare(1, 'env');
    assert.ok(await site.deploy(2, codeWith(released, 'host', 'env', 'team')));
    await writeAndCompare(2, 'team');
  });
});
