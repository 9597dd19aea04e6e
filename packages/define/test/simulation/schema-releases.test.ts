import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { table } from '@coterie/sdk/define';
import { releasedProject } from '@coterie/test-support/projects/released';
import fc from 'fast-check';
import { Device, Site, WithCredits, WithEnv, codeOf, type Code, type Sdk } from '../schema-site.js';

const plain = codeOf(table(Device));
const withCredits = codeOf(table(WithCredits));
const indexedEnv = codeOf(table(WithEnv).index('env'));

describe('a change of a schema beside the previous release', function () {
  this.timeout(900_000);
  let released: Sdk;
  let oldPlain: Code;
  let oldWithCredits: Code;
  before(async () => {
    const sdk = createRequire(join(await releasedProject(), 'package.json')).resolve('@coterie/sdk/define');
    released = (await import(pathToFileURL(sdk).href)) as Sdk;
    oldPlain = codeOf(released.table(Device), released);
    oldWithCredits = codeOf(released.table(WithCredits), released);
  });

  it('stops at no row during an upgrade of Coterie or its rollback, and reports the unfit rows', async () => {
    const site = await Site.of(oldPlain);
    assert.equal(await site.deploy(1, oldWithCredits), false);
    await site.accept(1);
    for (const code of [oldWithCredits, withCredits, oldWithCredits, withCredits]) {
      await site.rollOut(code);
      assert.deepEqual(await site.on(1).get('d1'), { host: 'h1' });
      assert.match(
        await site.problems(),
        /^In the engine ipam, 3 of the 3 rows of devices \(100 %\) do not fit the schema/,
      );
      assert.equal(site.catalog().derived!.length, 1);
    }
  });

  it('writes no further record in a mixed ring once the rows are checked', async () => {
    const site = await Site.of(codeOf(released.table(WithEnv).index('env'), released), {
      rows: 250,
      fields: { env: 'test' },
    });
    assert.ok(await site.deploy(1, indexedEnv));
    for (const node of site.c.ids) await site.on(node).put(`from ${node}`, { host: 'h', env: 'prod' });
    assert.deepEqual([await site.problems(1), await site.problems(2)], ['', '']);
    const engine = site.c.node(1).engine(indexedEnv.engine) as unknown as { dump(): { revision: number } };
    const { revision } = engine.dump();
    await site.c.run(20_000);
    assert.equal(engine.dump().revision, revision);
  });

  it('does not take a table that was renamed during a return to that release for a new mistake', async () => {
    const site = await Site.of(plain, { nodes: 1 });
    await site.rollOut(codeOf(released.table(Device, { storedAs: 'hosts' }), released));
    await site.on(1).put('new', { host: 'n' });
    assert.ok(await site.deploy(1, codeOf(table(Device, { storedAs: 'hosts' }))));
  });

  it('stops the first faulty change after the upgrade', async () => {
    const site = await Site.of(oldPlain);
    await site.rollOut(plain);
    assert.equal(await site.deploy(1, withCredits), false);
  });

  it('indexes the defaults of rows that a single node has written during a return to that release', async () => {
    const site = await Site.of(indexedEnv, { nodes: 1, fields: { env: 'test' } });
    await site.rollOut(oldPlain);
    await site.on(1).put('old', { host: 'o' });
    assert.ok(await site.deploy(1, indexedEnv));
    assert.deepEqual(await site.on(1).by('env', 'prod'), ['old']);
  });

  it('indexes the defaults of all rows, although an earlier one does not fit', async () => {
    const site = await Site.of(codeOf(released.table(), released), { nodes: 1, rows: 300 });
    await site.on(1).put('a', { host: 7 });
    assert.equal(await site.deploy(1, indexedEnv), false);
    await site.accept(1);
    assert.equal(await site.on(1).count('env', 'prod'), 301);
    assert.match(await site.problems(), /row "a": \/host/);
  });

  const KEYS = 140;
  const step = fc.record({
    kind: fc.constantFrom(
      'deploy',
      'put',
      'put',
      'put',
      'remove',
      'patch',
      'hold',
      'look',
      'look',
      'look',
      'rest',
    ),
    node: fc.integer({ min: 1, max: 3 }),
    key: fc.nat(KEYS).map((at) => `d${at}`),
    env: fc.constantFrom('prod', 'test'),
    release: fc.nat(3),
  });

  for (const seed of [1, 2, 3, 4])
    it(`finds the rows of a model through an indexed default, in random history ${seed}`, async () => {
      const codes = [oldPlain, plain, indexedEnv, indexedEnv];
      const site = await Site.of(codes[seed % 2]!, { rows: KEYS - 20, seed });
      const model = new Map(Array.from({ length: KEYS - 20 }, (_, at) => [`d${at}`, 'prod']));
      const keysWith = (env: string): string[] =>
        [...model.keys()].filter((key) => model.get(key) === env).sort();
      let lookups = 0;
      for (const [at, { kind, node, key, env, release }] of fc
        .sample(step, { seed, numRuns: 130, unbiased: true })
        .entries()) {
        const [client, isNew, where] = [site.on(node), site.codeOn(node) === indexedEnv, `step ${at}`];
        if (kind === 'deploy')
          assert.ok(await site.deploy(node, codes[release]!), `${where}: ${site.waiting(node)}`);
        else if (kind === 'rest') await site.c.run(300);
        else if (kind === 'remove') assert.equal(await client.remove(key), model.delete(key), where);
        else if (kind === 'put') {
          await client.put(key, { host: where, ...(isNew && { env }) });
          model.set(key, isNew ? env : 'prod');
        } else if (kind === 'patch' && model.has(key)) await client.patch(key, { host: where });
        else if (kind === 'hold' && isNew && model.has(key)) {
          assert.equal(await client.countThenTest(key), keysWith('prod').length, where);
          model.set(key, 'test');
        } else {
          const reader = [node, ...site.c.ids].find((each) => site.codeOn(each) === indexedEnv);
          if (reader === undefined) assert.ok(await site.deploy(node, indexedEnv), where);
          lookups++;
          assert.deepEqual(await site.on(reader ?? node).by('env', env), keysWith(env), where);
          assert.equal((await site.on(reader ?? node).get(key))?.['env'], model.get(key), where);
        }
      }
      await site.rollOut(indexedEnv);
      for (const env of ['prod', 'test']) assert.deepEqual(await site.on(1).by('env', env), keysWith(env));
      assert.equal(await site.problems(), '');
      assert.ok(lookups >= 20, `only ${lookups} lookups`);
    });
});
