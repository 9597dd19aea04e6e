import assert from 'node:assert/strict';
import { table } from '@coterie/sdk/define';
import { engineConformance } from '@coterie/testkit';
import { type } from 'arktype';
import * as v from 'valibot';
import { z } from 'zod';
import { migrated, watching } from '../desk.js';
import { Device, Site, WithCredits, WithEnv, codeOf, type Code, type Row } from '../schema-site.js';

const plain = codeOf(table(Device));
const withEnv = codeOf(table(WithEnv));
const indexedEnv = codeOf(table(WithEnv).index('env'));
const optionalCredits = codeOf(table(Device.extend({ credits: z.number().optional() })));
const withCredits = codeOf(table(WithCredits));
const NUMBERED = { up: (row: Row) => ({ ...row, n: 1 }), down: ({ n: _, ...row }: Row) => row };
const UNFIT_READ = /the row "\w+" of devices does not fit this node's new schema/;

describe('a new field with a default', function () {
  this.timeout(300_000);

  it('is read in old rows and in those of old nodes, and is stored only after the rollout', async () => {
    const strict = codeOf(table(z.strictObject({ host: z.string() })));
    const site = await Site.of(strict);
    assert.ok(await site.deploy(1, withEnv));
    await site.on(2).put('late', { host: 'l' });
    await site.on(1).patch('d1', { env: 'test' });
    await site.on(2).patch('d1', { host: 'x' });
    const read = await Promise.all(['d0', 'late', 'd1'].map((key) => site.on(1).get(key)));
    assert.deepEqual(read, [
      { host: 'h0', env: 'prod' },
      { host: 'l', env: 'prod' },
      { host: 'x', env: 'test' },
    ]);
    assert.ok(await site.deploy(2, withEnv));
    await site.stop(3);
    assert.equal(await site.problems(), '');
    assert.deepEqual(site.stored('d0'), { host: 'h0' }, 'the absent voter may return with the old code');
    await site.rollOut(withEnv);
    assert.deepEqual(site.stored('d0'), { host: 'h0', env: 'prod' });
    await site.rollOut(strict);
    await site.on(2).move('d0', 'moved');
    assert.deepEqual(
      [await site.on(3).get('moved'), await site.problems()],
      [{ host: 'h0', env: 'prod' }, ''],
    );
  });

  it('is found through its index, also by a live query that begins during the scan', async () => {
    const site = await Site.of(plain, { rows: 1500 });
    await site.install(1, indexedEnv);
    assert.ok(await site.c.runUntil(() => site.waiting(1).includes('being checked')));
    const seen = new Set<number>();
    const counts = site.newClient(1).count.watch('env', 'prod');
    const shows = watching(
      site.c,
      (async function* () {
        for await (const count of counts) yield (seen.add(count), count);
      })(),
    );
    await shows(1500);
    await site.on(2).put('late', { host: 'l' });
    await shows(1501);
    assert.deepEqual([...seen], [1500, 1501]);
  });

  it('is found at once through an index that existed while the field was optional', async () => {
    const optional = codeOf(table(Device.extend({ env: z.string().optional() })).index('env'));
    const site = await Site.of(optional, { nodes: 1, rows: 700 });
    await site.install(1, indexedEnv);
    await site.c.settled();
    assert.equal(await site.on(1).count('env', 'prod'), 700);
  });

  it('is stored when an index on it is added in the middle of its rollout', async () => {
    const site = await Site.of(plain, { rows: 300 });
    assert.ok(await site.deploy(1, withEnv));
    assert.ok(await site.deploy(2, indexedEnv));
    assert.equal(await site.on(2).count('env', 'prod'), 300);
  });

  it('counts in a unique index, where old rows may share it and new ones may not', async () => {
    const unique = codeOf(table(WithEnv).unique('host', 'env'));
    const site = await Site.of(plain);
    await site.on(1).put('twin', { host: 'h0' });
    assert.ok(await site.deploy(1, unique));
    assert.match(await site.problems(), /older duplicates \(1\), such as the rows "d0" and "twin"/);
    for (let round = 0; round < 5; round++) {
      await site.on(2).put(`late${round}`, { host: `l${round}` });
      const duplicate = site.on(1).put('new', { host: `l${round}`, env: 'prod' });
      await assert.rejects(duplicate, { unique: ['host', 'env'] });
      await site.on(2).put(`twin${round}`, { host: 'h1' });
      await site
        .on(1)
        .put(`twin${round}`, { host: 'h1', env: 'prod' })
        .catch(() => assert.fail('it has kept its value'));
    }
    await site.on(1).put('new', { host: 'l0', env: 'test' });
  });

  it('is indexed beside a pending migration, and after it', async () => {
    const next = codeOf(table(WithEnv.extend({ n: z.number() }), { migrations: [NUMBERED] }).index('env'));
    const site = await Site.of(plain, { rows: 300 });
    await site.rollOut(next);
    assert.equal(await site.on(1).count('env', 'prod'), 300);
    await migrated(site.c, site.on(1));
    assert.deepEqual([await site.on(1).count('env', 'prod'), await site.problems()], [300, '']);
  });

  it('stops the rollout if the earlier shape cannot hold the indexed default', async () => {
    const lossy = { up: (row: Row) => row, down: ({ host }: Row) => ({ host }) };
    const site = await Site.of(plain, { nodes: 1 });
    assert.equal(await site.deploy(1, codeOf(table(WithEnv, { migrations: [lossy] }).index('env'))), false);
    assert.match(await site.problems(), /3 of the 3 rows .* does not fit the earlier shape/);
  });

  it('reaches the rows that old code writes after it has cleared the table', async () => {
    const site = await Site.of(plain, { rows: 1200 });
    assert.ok(await site.deploy(1, indexedEnv));
    await site.on(2).reset('only', { host: 'o' });
    assert.deepEqual(await site.on(1).by('env', 'prod'), ['only']);
    await site.fill(2, 0, 1200);
    await site.on(1).reset('own', { host: 'o', env: 'test' });
    assert.deepEqual([await site.on(1).by('env', 'prod'), await site.on(1).by('env', 'test')], [[], ['own']]);
    assert.equal(await site.problems(), '');
  });

  it('is not stored where that would fill the engine', async () => {
    const Noted = Device.extend({ note: z.string().default('n'.repeat(200)) });
    const site = await Site.of(codeOf(table(Device), undefined, 150_000), { nodes: 1, rows: 1000 });
    await site.rollOut(codeOf(table(Noted), undefined, 150_000));
    assert.match(
      await site.problems(),
      /^In the engine ipam, the scan of devices is stuck: the engine is nearly full/,
    );
    await site.on(1).patch('d999', { host: 'x' });
    assert.equal((await site.on(1).get('d998'))!['note'], 'n'.repeat(200));
    await site.rollOut(codeOf(table(Noted)));
    await site.c.run(30_000);
    assert.deepEqual([site.stored('d998')!['note'], await site.problems()], ['n'.repeat(200), '']);
  });
});

describe('a schema that the stored rows do not fit', function () {
  this.timeout(300_000);

  it('keeps its first node from being ready, says why, and admits the node after a repair', async () => {
    const site = await Site.of(optionalCredits, { rows: 5 });
    await site.on(1).patch('d4', { credits: 1 });
    assert.equal(await site.deploy(1, withCredits), false);
    assert.equal(site.waiting(1), 'ipam: stored rows of devices do not fit its new schema');
    const problem = await site.problems();
    assert.deepEqual([site.isBlocked(1), site.isBlocked(2)], [true, false]);
    assert.match(
      problem,
      /^In the engine ipam, 4 of the 5 rows of devices \(80 %\) do not fit the new schema: rows "d0", "d1", "d2" and others: \/credits /,
    );
    assert.match(problem, /"coterie inspect ipam devices --unfit".*"coterie accept-rows ipam devices"\.$/);
    assert.equal(site.c.node(1).log.filter((line) => line.includes(problem.replace('\n', ' '))).length, 1);
    await assert.rejects(site.on(1).get('d1'), UNFIT_READ);
    await assert.rejects(site.on(1).patch('d1', { host: 'x' }), UNFIT_READ);
    assert.deepEqual(await site.on(1).get('d4'), { host: 'h4', credits: 1 });
    assert.deepEqual([site.isReady(2), await site.on(2).get('d1')], [true, { host: 'h1' }]);
    await site.on(2).patch('d0', { credits: 1 });
    await site.on(2).remove('d1');
    await site.on(1).put('d2', { host: 'h2', credits: 1 });
    assert.match(
      await site.problems(),
      /1 of the 4 rows of devices \(25 %\) does not fit the new schema: row "d3": /,
    );
    await site.on(1).remove('d3');
    assert.ok(await site.becomesReady(1));
    assert.deepEqual([await site.problems(), site.isBlocked(1)], ['', false]);
  });

  it('stops the next node, and not the ready one, when old code writes another such row', async () => {
    const site = await Site.of(optionalCredits, { fields: { credits: 1 } });
    assert.ok(await site.deploy(1, withCredits));
    await site.on(2).put('late', { host: 'l' });
    await assert.rejects(site.on(1).get('late'), UNFIT_READ);
    assert.equal(await site.deploy(2, withCredits), false);
    assert.ok(site.isReady(1));
    await site.on(3).remove('late');
    assert.ok(await site.becomesReady(2));
  });

  it('counts more rows than it lists, and waits for the repair of all', async () => {
    const site = await Site.of(optionalCredits, { rows: 250 });
    assert.equal(await site.deploy(1, withCredits), false);
    assert.match(await site.problems(), /250 of the 250 rows of devices \(100 %\) did not fit/);
    await site.fill(2, 0, 99, { credits: 1 });
    await site.fill(2, 100, 150, { credits: 1 });
    assert.equal(await site.becomesReady(1), false);
    assert.match(
      await site.problems(),
      /1 of the 250 rows of devices \(less than 1 %\) does not fit .* row "d99"/,
    );
    await site.on(2).remove('d99');
    assert.ok(await site.becomesReady(1));
  });

  it('leaves jobs to the nodes with the earlier code, if there are any', async () => {
    const takers = async (site: Site): Promise<number[]> => {
      const before = site.c.actions.runs.length;
      await site.on(1).probeAll(20);
      assert.ok(await site.c.runUntil(() => site.c.actions.runs.length === before + 20));
      return site.c.actions.runs.slice(before).map(({ node }) => node);
    };
    const [ring, single] = [await Site.of(plain), await Site.of(plain, { nodes: 1 })];
    for (const site of [ring, single]) assert.equal(await site.deploy(1, withCredits), false);
    assert.ok(!(await takers(ring)).includes(1));
    assert.ok((await takers(single)).includes(1));
    await ring.accept(1);
    assert.ok((await takers(ring)).includes(1));
  });

  it('writes no record while it waits', async () => {
    const site = await Site.of(optionalCredits, { nodes: 1, rows: 250 });
    assert.equal(await site.deploy(1, withCredits), false);
    const engine = site.c.node(1).engine(withCredits.engine) as unknown as { dump(): { revision: number } };
    const { revision } = engine.dump();
    await site.c.run(60_000);
    assert.equal(engine.dump().revision, revision);
  });

  it('goes on when the operator accepts the rows, also after a restart', async () => {
    const site = await Site.of(plain);
    assert.equal(await site.accept(1), false);
    assert.equal(await site.deploy(1, withCredits), false);
    assert.equal(await site.accept(2), true);
    assert.ok(await site.becomesReady(1));
    await site.rollOut(withCredits);
    assert.deepEqual(await site.on(1).get('d1'), { host: 'h1' });
    assert.match(await site.problems(), /3 of the 3 rows of devices \(100 %\) do not fit the schema/);
    await site.rollOut(plain);
    assert.equal(await site.deploy(1, withCredits), false, 'the acceptance has held for one rollout');
  });

  it('keeps an acceptance through restarts of the first node, but not through its rollback', async () => {
    const site = await Site.of(plain);
    assert.equal(await site.deploy(1, withCredits), false);
    assert.equal(await site.accept(1), true);
    await site.stop(1);
    await site.c.run(5000);
    assert.ok(await site.deploy(1, withCredits));
    await site.rollOut(plain);
    assert.equal(await site.deploy(2, withCredits), false);
  });

  it('stops a second faulty attempt on a single node too, and leaves the rows as they were', async () => {
    const site = await Site.of(plain, { nodes: 1 });
    assert.equal(await site.deploy(1, codeOf(table(WithEnv.extend({ credits: z.number() })))), false);
    assert.equal(await site.deploy(1, withCredits), false);
    await site.rollOut(plain);
    assert.deepEqual(
      [site.stored('d1'), await site.problems(), site.catalog().derived!.length],
      [{ host: 'h1' }, '', 1],
    );
  });

  const CHANGES: Readonly<Record<string, readonly [Code, Code, RegExp]>> = {
    'a first schema': [codeOf(table()), withCredits, /\/credits/],
    'a declared key': [plain, codeOf(table(Device).key('host')), /its key must be its host, which is "h0"/],
    'a refinement': [plain, codeOf(table(Device.refine(({ host }) => host.length > 5, 'short'))), /short/],
    'a random default': [
      plain,
      codeOf(table(Device.extend({ id: z.string().default(() => crypto.randomUUID()) }))),
      /\/id is missing/,
    ],
    'a migration that throws': [
      plain,
      codeOf(table(Device, { migrations: [{ ...NUMBERED, up: () => assert.fail('no luck') }] })),
      /no luck/,
    ],
    'a migration that misspells a field': [
      plain,
      codeOf(table(Device, { migrations: [NUMBERED] })),
      /\/n is unknown/,
    ],
    'a rule of Valibot': [
      codeOf(table(v.object({ host: v.string() }))),
      codeOf(table(v.object({ host: v.pipe(v.string(), v.minLength(5)) }))),
      /\/host/,
    ],
    'a rule of ArkType': [
      codeOf(table(type({ host: 'string' }))),
      codeOf(table(type({ host: 'string > 5' }))),
      /\/host/,
    ],
  };
  for (const [change, [before, after, reason]] of Object.entries(CHANGES))
    it(`is noticed after ${change}`, async () => {
      const site = await Site.of(before, { nodes: 1 });
      assert.equal(await site.deploy(1, after), false);
      assert.match(await site.problems(), reason);
    });
});

describe('a removal that stops the rollout', function () {
  this.timeout(300_000);

  it('names the remedies for a renamed table, and goes on when the operator accepts it on an old node', async () => {
    const renamed = codeOf(table(Device, { storedAs: 'hosts' }));
    const site = await Site.of(plain);
    await site.install(1, renamed);
    await assert.rejects(site.on(1).get('d1'), /may be the removed table devices under another name/);
    assert.equal(await site.becomesReady(1), false);
    assert.match(await site.problems(), /storedAs: 'devices'.*"coterie accept-rows ipam devices"/s);
    assert.ok(site.isBlocked(1));
    assert.equal(await site.accept(2), true);
    assert.ok(await site.becomesReady(1));
    assert.deepEqual([await site.on(1).get('d1'), await site.problems()], [undefined, '']);
  });

  it('reports a renamed field together with the nodes that require its old name', async () => {
    const site = await Site.of(withCredits, { fields: { credits: 250 } });
    assert.equal(await site.deploy(1, codeOf(table(Device.extend({ cents: z.number().default(0) })))), false);
    assert.match(
      await site.problems(),
      /still require: \/credits.*3 of the 3 rows.*add a migration that moves its values.*"coterie accept-rows ipam devices"/s,
    );
    await assert.rejects(site.on(1).get('d1'), UNFIT_READ);
  });
});

describe('an unchanged schema', function () {
  this.timeout(300_000);

  it('checks no stored row after a restart, and none that is read', async () => {
    let checks = 0;
    // A refinement that refers to a variable would make each start scan the table.
    const counting = Device.overwrite((row) => (checks++, row));
    const code = codeOf(table(counting));
    const site = await Site.of(plain, { rows: 200 });
    await site.rollOut(code);
    assert.ok(checks >= 200);
    checks = 0;
    await site.rollOut(code);
    await site.on(1).get('d1');
    assert.equal(checks, 0);
  });
});

describe('older faults', function () {
  this.timeout(300_000);
  const colours = (...names: [string, ...string[]]) => Device.extend({ colour: z.enum(names).optional() });
  const [narrow, wide] = [codeOf(table(colours('red'))), codeOf(table(colours('red', 'blue')))];

  it('stop neither a rollback nor a later change, which is still blamed for its own faults', async () => {
    const site = await Site.of(narrow);
    assert.ok(await site.deploy(1, wide));
    await site.on(1).patch('d1', { colour: 'blue' });
    assert.match(
      await site.problems(2),
      /1 of the 3 rows of devices \(33 %\) does not fit the schema: row "d1"/,
    );
    assert.deepEqual([site.isReady(2), site.isBlocked(2)], [true, false]);
    await site.rollOut(wide);
    await site.rollOut(narrow);
    assert.deepEqual(await site.on(2).get('d1'), { host: 'h1', colour: 'blue' });
    assert.ok(await site.deploy(1, codeOf(table(colours('red').extend({ note: z.string().optional() })))));
    assert.deepEqual(await site.on(1).get('d1'), { host: 'h1', colour: 'blue' });
    assert.equal(await site.deploy(1, codeOf(table(colours('red').extend({ credits: z.number() })))), false);
    assert.match(await site.problems(), /3 of the 3 rows .* rows "d0", "d2": \/credits/);
  });

  it('stop no later change if there are more than the engine lists, and hide no fault in another field', async () => {
    const site = await Site.of(narrow, { nodes: 1, rows: 0 });
    await site.on(1).put('first', { host: 'f' });
    await site.rollOut(wide);
    await site.fill(1, 0, 150, { colour: 'blue' });
    await site.rollOut(narrow);
    await site.rollOut(codeOf(table(colours('red').extend({ note: z.string().optional() }))));
    assert.match(await site.problems(), /150 of the 151 rows/);
    await site.on(1).remove('first');
    assert.equal(await site.deploy(1, codeOf(table(colours('red').extend({ credits: z.number() })))), false);
  });

  it('do not excuse a second attempt after a rollback', async () => {
    const site = await Site.of(optionalCredits, { nodes: 1, fields: { credits: 1 } });
    await site.rollOut(withCredits);
    await site.rollOut(optionalCredits);
    await site.on(1).put('late', { host: 'l' });
    assert.equal(await site.deploy(1, withCredits), false);
  });
});

describe('the build of an index', function () {
  this.timeout(300_000);
  const unique = codeOf(table().unique('host'));
  const BUILDS = {
    'a new unique index': [codeOf(table()), unique, /another node\.$/, 20_000],
    'a migration without "keeps"': [
      unique,
      codeOf(table({ migrations: [NUMBERED] }).unique('host')),
      /"keeps: \['host'\]" avoids the build\.$/,
      15_000,
    ],
  } as const;

  for (const [cause, [before, after, advice, rows]] of Object.entries(BUILDS))
    it(`for ${cause} delays only the new values of its own node, which is not ready meanwhile`, async () => {
      const site = await Site.of(before, { rows });
      // The build needs a visit of the token for each record, so it lasts for seconds on a slow network.
      site.c.network.latency = 30;
      await site.install(1, after);
      assert.ok(await site.c.runUntil(() => site.problem(1, 'building') !== ''));
      assert.match(
        site.problem(1, 'building'),
        /the index of devices on host is being built \(\d+ % of \d+000 rows\)/,
      );
      assert.match(site.problem(1, 'building'), advice);
      const duplicate = assert.rejects(site.newClient(1).put('twin', { host: 'h999', n: 1 }), {
        unique: ['host'],
      });
      const insert = site
        .newClient(1)
        .put('new', { host: 'new', n: 1 })
        .then(() => site.isReady(1));
      await site.on(2).put('old', { host: 'old' });
      await site.on(1).patch('d998', { seen: true });
      assert.equal(site.waiting(1), 'ipam: the index of devices on host is being built');
      assert.ok(await site.c.runUntil(() => site.isReady(1)));
      await duplicate;
      assert.deepEqual(
        [await insert, await site.on(1).by('host', 'old'), await site.problems()],
        [true, ['old'], ''],
      );
    });

  it('stops the rollout at a row that it cannot index, until the operator accepts that', async () => {
    const site = await Site.of(codeOf(table()));
    await site.on(1).put('odd', { host: ['a', 'b'] });
    assert.equal(await site.deploy(1, unique), false);
    assert.equal(site.waiting(1), 'ipam: the index of devices on host cannot be built');
    assert.equal(await site.accept(1), true);
    assert.ok(await site.becomesReady(1));
    assert.ok(await site.deploy(2, unique));
    await site.rollOut(codeOf(table()));
    assert.equal(await site.deploy(1, unique), false, 'the rollback has ended the acceptance');
  });

  it('does not stop a rollback at such a row', async () => {
    const site = await Site.of(unique);
    await site.rollOut(codeOf(table()));
    await site.on(1).put('odd', { host: ['a', 'b'] });
    await site.rollOut(unique);
    assert.match(await site.problems(), /is stuck: row "odd"/);
  });

  it('accepts no duplicate while it is stuck and far behind the writes of other code', async () => {
    const site = await Site.of(codeOf(table()));
    await site.on(1).put('a', { net: { ip: ['odd'] } });
    assert.equal(await site.deploy(1, codeOf(table().unique('net.ip'))), false);
    await site.fill(2, 0, 1100);
    await site.on(2).put('z', { net: { ip: 'taken' } });
    const client = site.c.use(site.codeOn(1), 1, { failWhenBlocked: true });
    await assert.rejects(client.put('twin', { net: { ip: 'taken' } }), { code: 'COTERIE_E_CALL_BLOCKED' });
  });
});

describe('the conformance suite', function () {
  this.timeout(300_000);
  const rehearse = (definition: Code, fields: Row, earlier = plain, earlierFields: Row = {}): Promise<void> =>
    engineConformance({
      definition,
      change: (client, n) => client.put(`d${n}`, { host: 'h', ...fields }),
      earlier: {
        definition: earlier,
        change: (client, n) => client.put(`d${n}`, { host: 'h', ...earlierFields }),
      },
    })
      .find(({ title }) => title.startsWith('rolls out'))!
      .run();

  it('passes a new default', () => rehearse(indexedEnv, { env: 'test' }));

  it('fails a renamed field with a default', () =>
    assert.rejects(
      rehearse(
        codeOf(table(Device.extend({ cents: z.number().default(0) }))),
        { cents: 1 },
        optionalCredits,
        { credits: 250 },
      ),
      /node 1 does not become ready: .*\/credits has been removed, and the row lacks the new field cents/,
    ));

  it('fails a renamed table', () =>
    assert.rejects(
      rehearse(codeOf(table(Device, { storedAs: 'hosts' })), {}),
      /node 1 does not become ready: .*removes tables that have rows: devices \(3\)/,
    ));

  it('fails a required field that is removed in one step', () =>
    assert.rejects(
      rehearse(plain, {}, withCredits, { credits: 1 }),
      /node 1 does not become ready: .*other nodes still require: \/credits/,
    ));

  it('fails a new required field, although no change reads an old row', () =>
    assert.rejects(
      rehearse(withCredits, { credits: 1 }),
      /in the rollout, node 1 does not become ready: .*\/credits/,
    ));
});
