import assert from 'node:assert/strict';
import { CommitHooks, definePlugin, extend, value, type Commit, type CommitHook } from '@coterie/sdk';
import { changesIn, defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { difference, earlierValue } from '../dist/wire/call-notes.js';

const shop = defineEngine({
  name: 'shop',
  handlerTimeout: 60_000,
  tables: { rows: table<string>() },
  expose: { calls: ['put'] },
  schemas: { put: true },
  commands: {
    put: ({ rows }, key: string, text: string) => void rows.set(key, text),
    quotes: ({ rows }, key: string) => void rows.set(key, '"'.repeat(9500)),
    largest: ({ rows }) => void rows.set('rest', 'y'.repeat(15_000)).set('large', 'x'.repeat(999_900)),
  },
  queries: { size: ({ rows }, key: string) => rows.get(key)?.length },
});

describe('A commit hook', () => {
  let c: SimulatedCluster;
  let commits: Record<number, Commit[]>;

  /** Starts three nodes, of which the first two record their commits, after these further hooks. */
  async function start(...hooks: CommitHook[]): Promise<void> {
    commits = { 1: [], 2: [] };
    const plugins = (node: number) => {
      const recorder: CommitHook = { follow: () => (commit) => void commits[node]!.push(commit) };
      const provides = [...hooks, recorder].map((useValue) => extend(CommitHooks, { useValue }));
      return node === 3 ? [shop] : [{ name: 'feed', plugin: definePlugin({ provides }) }, shop];
    };
    c = cluster({ nodes: 3, plugins });
    c.start();
    await c.settled();
  }

  async function changes(node = 1) {
    await c.run(500);
    return commits[node]!.flatMap(({ text }) => changesIn(text));
  }

  const lines = async (node = 1): Promise<string[]> =>
    (await changes(node)).flatMap(({ command, writes }) =>
      writes.map(({ key, before, after }) => [command, key, before ?? '-', after].join(' ')),
    );

  it('gets each call of a batch with its old values, also from a node without hooks', async () => {
    await start();
    const client = c.use(shop, 3);
    await Promise.all([client.put('a', '1'), client.put('a', '2'), client.put('b', '3')]);
    await client.put('a', '4');
    assert.deepEqual(await lines(), ['put a - 1', 'put a 1 2', 'put b - 3', 'put a 2 4']);
    assert.deepEqual(await lines(2), await lines());
    assert.equal(commits[1]![0]!.follows, '0.0');
    commits[1]!.slice(1).forEach(({ follows }, at) => assert.equal(follows, commits[1]![at]!.position));
    const histories = new Set(Object.values(commits).flatMap((all) => all.map(({ history }) => history)));
    assert.match([...histories].join(), /^\d{5,}-\d+$/);
  });

  it('learns the user and the operator of each call', async () => {
    await start();
    const client = c.use(shop, 3);
    await Promise.all([
      client.withOptions({ auth: { id: 'ada' } }).put('a', '1'),
      client.withOptions({ operator: 'deploy' }).put('b', '2'),
      client.put('c', '3'),
    ]);
    await client.withOptions({ operator: 'reader' }).size('a');
    await client.put('d', '4');
    assert.deepEqual(
      (await changes()).map(({ user, operator = '' }) => `${user}/${operator}`),
      ['ada/', '/deploy', '/', '/'],
    );
  });

  it('misses what its node misses, and can tell', async () => {
    await start();
    await c.use(shop, 2).put('a', '1');
    await c.run(500);
    c.partition([1], [2, 3]);
    await c.use(shop, 2).put('a', '2');
    c.heal();
    await c.settled();
    await c.use(shop, 2).put('a', '3');
    assert.deepEqual(await lines(), ['put a - 1', 'put a 2 3']);
    const gaps = commits[1]!.filter(({ follows }, at) => at > 0 && follows !== commits[1]![at - 1]!.position);
    assert.equal(gaps.length, 1);
  });

  it('never gets a write that is lost, wherever the ring breaks', async () => {
    for (let afterMs = 0; afterMs < 6; afterMs += 0.5) {
      await start();
      const client = c.use(shop, 1);
      await client.put('a', '1');
      client.put('b', '2').catch(() => undefined);
      await c.run(afterMs);
      c.partition([1], [2, 3]);
      await c.use(shop, 2).put('c', '3');
      const isReported = (await lines()).includes('put b - 2');
      if (isReported) assert.equal(await c.use(shop, 2).size('b'), 1);
      if (afterMs === 0) assert.ok(!isReported);
    }
  });

  it('gets a write that only a force has made safe with the generation in which it was applied', async () => {
    let late = 0;
    for (let afterMs = 0; afterMs < 6 && late === 0; afterMs += 0.25) {
      await start();
      const client = c.use(shop, 1, { timeout: 60_000 });
      await client.put('a', '1');
      const sent = c.wall;
      const answer = client.put('b', '2');
      await c.run(afterMs);
      for (const node of [2, 3]) c.crash(node);
      for (const node of [2, 3]) c.disk(node).wipe();
      await c.run(5000);
      const before = commits[1]!.length;
      c.start(2, 3);
      const { database } = c.node(1).executive;
      assert.ok(await c.runUntil(() => c.stable && database.get('runtime.state.force') !== undefined));
      database.set('runtime.force_state', value.string('yes'));
      await answer;
      await client.put('c', '3');
      await c.run(500);
      for (const { time, generation } of commits[1]!) assert.equal(generation, Number(time > sent + 5000));
      late = commits[1]!.slice(before).filter(({ generation }) => generation === 0).length;
    }
    assert.ok(late > 0);
  });

  it('stops no write and no other hook if it throws', async () => {
    await start({ follow: () => () => assert.fail('a bug in the hook') });
    await c.use(shop, 1).put('a', '1');
    assert.deepEqual(await lines(), ['put a - 1']);
  });

  for (const [what, first, names] of [
    ['keeps the notes', 'other', /^quotes,largest$/],
    ['drops notes that do not fit', 'large', /^\?$/],
  ] as const)
    it(`leaves room for the largest row after a nearly full batch, and ${what}`, async () => {
      await start();
      const client = c.use(shop, 1);
      await client.put('warm', 'up');
      // Each quote doubles in the row, and again in a note.
      await Promise.all([client.quotes(first), client.largest()]);
      assert.equal(await c.use(shop, 2).size('large'), 999_900);
      const all = (await changes()).slice(1);
      assert.match(all.map(({ command }) => command).join(), names);
      const large = all.at(-1)!.writes.find(({ key }) => key === 'large');
      assert.equal((large!.after as string).length, 999_900);
    });
});

describe('The difference between two values in a note', () => {
  it('restores the earlier value, and omits what both share', () => {
    const texts = ['', 'a', '😀', '😁'].flatMap((middle) =>
      [0, 127, 128, 300].flatMap((start) =>
        [0, 128, 257].map((end) => 'a'.repeat(start) + middle + 'a'.repeat(end)),
      ),
    );
    for (const earlier of texts)
      for (const later of texts) {
        const sent = Buffer.from(JSON.stringify(difference('k', earlier, later))).toString();
        assert.equal(earlierValue(JSON.parse(sent) as ReturnType<typeof difference>, later), earlier);
      }
    const [start, end] = ['x'.repeat(1000), 'y'.repeat(700)];
    assert.deepEqual(difference('k', `${start}1${end}`, `${start}22${end}`), ['k', 1000, 700, '1']);
  });
});
