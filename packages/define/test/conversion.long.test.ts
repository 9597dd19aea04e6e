import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { ClusterMap } from '@coterie/sdk';
import { defineEngine } from '@coterie/sdk/define';
import { agreed } from './defined-engines.js';
import { stoppedWith, tally, tallyOf, upgradeOf, v1, type Sums } from './stored-state.js';

describe('A stored state', function () {
  this.timeout(300_000);
  const stored = (): Sums => new Map([['a', 5]]);

  it('opens as tables with its journal and timers, and needs no upgrade afterwards', async () => {
    const many = Array.from({ length: 3000 }, (_, n) => [`key ${n}`, n] as const);
    const { c, startWith } = await stoppedWith(new Map(many));
    startWith(tally);
    assert.equal(await c.use(tally).add('due'), 2);
    const plain = tallyOf({ version: 2 });
    for (const id of c.ids) c.crash(id);
    await c.run(3_600_000);
    startWith(plain);
    assert.deepEqual((await agreed(c, plain)).sums, new Map([...many, ['due', 2], ['later', 1]]));
  });

  it('becomes the same tables on all nodes, even if the conversion is not deterministic', async () => {
    const { c, startWith } = await stoppedWith(stored());
    const random = upgradeOf((state) => ({ sums: [...state.values()].map((sum) => [randomUUID(), sum]) }));
    startWith(random);
    assert.deepEqual([...(await agreed(c, random)).sums.values()].sort(), [1, 5]);
  });

  it('passes through the later versions with a state', async () => {
    const { c, startWith } = await stoppedWith(stored());
    const v2 = defineEngine({
      ...{ name: 'tally', durable: true, state: (): Sums => new Map(), commands: {} },
      upgrade: { from: v1, migrate: (state: Sums) => state.set('a', 10 * state.get('a')!) },
    });
    const v3 = upgradeOf((state) => ({ sums: state }), v2);
    startWith(v3);
    assert.equal(await c.use(v3).add('a'), 51);
  });

  it('is replayed by the rules of its time, which permit side effects and show the defaults of secrets', async () => {
    const { c, startWith } = await stoppedWith(stored());
    const lenient = defineEngine({
      ...{ name: 'tally', durable: true, state: (): Sums => new Map() },
      inject: { map: ClusterMap },
      settings: { token: 7 },
      secrets: ['token'],
      commands: {
        add({ state, map, settings }, key: string) {
          map.delete('cluster.mode').catch(() => undefined);
          state.set(key, Reflect.get(settings, 'token') as number);
        },
      },
    });
    const converted = upgradeOf((state) => ({ sums: state }), lenient);
    startWith(converted);
    assert.equal(await c.use(converted).add('due'), 8);
  });

  const changed = defineEngine({ name: 'tally', durable: true, state: (): Sums => new Map(), commands: {} });
  for (const [mistake, code, message] of [
    ['has changed a command', upgradeOf((sums) => ({ sums }), changed), /outcome differs with this code/],
    ['returns no tables', upgradeOf((state) => state), /must return an object with the rows/],
    ['names an unknown table', upgradeOf((state) => ({ sum: state })), /there is no table sum/],
    ['returns no pairs', upgradeOf((state) => ({ sums: state.keys() })), /must be pairs of a key and a row/],
    ['repeats a key', upgradeOf((state) => ({ sums: [...state, ['a', 0]] })), /two rows .* the key "a"/],
    ['returns an invalid row', upgradeOf(() => ({ sums: [['a', 'five']] })), /stays as it is: .*number/],
    [
      'has too little room',
      tallyOf({ maxBytes: 1, upgrade: { from: v1, migrate: (sums: Sums) => ({ sums }) } }),
      /maxBytes/,
    ],
  ] as const)
    it(`stays as it is if the definition ${mistake}`, async () => {
      const { c, startWith } = await stoppedWith(stored());
      startWith(code);
      assert.ok(await c.runUntil(() => c.nodes.length === 0));
      assert.match(c.trace.text(), message);
      startWith(tally);
      assert.equal(await c.use(tally).add('a'), 6);
    });
});
