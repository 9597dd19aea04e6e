import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { Peers } from '../dist/ring/peers.js';
import { Hello } from '../dist/wire/index.js';
import { deployed, logged, restart } from './defined-engines.js';
import { stoppedWith, tally, tallyOf, v1 } from './stored-state.js';

const held = (c: SimulatedCluster): unknown[] =>
  c.nodes.map(({ executive }) => executive.database.get('runtime.services.tally.held')?.value);

describe('A state on the disks', () => {
  it('stays as it is if the definition has no upgrade, and opens as tables if it has one', async () => {
    const { c, startWith } = await stoppedWith(new Map([['a', 5]]));
    startWith(tallyOf({}));
    assert.ok(await c.runUntil(() => c.nodes.length === 0));
    assert.match(c.trace.text(), /name that in "upgrade.from"/);
    startWith(tally);
    assert.equal(await c.use(tally).add('a'), 6);
  });
});

describe('A node that meets a member with a state', () => {
  /** This code stands for such a member, because its announcements are altered. */
  const unconverted = tallyOf({ version: 2, gone: () => undefined });

  const { get: unconvertedOf } = Object.getOwnPropertyDescriptor(Peers.prototype, 'unconverted') as {
    get: () => number[];
  };

  beforeEach(() => {
    const decode = Hello.decode.bind(Hello);
    mock.method(Hello, 'decode', (...args: Parameters<typeof decode>) => {
      const hello = decode(...args);
      if (hello.ok && hello.value.code.gone) Object.assign(hello.value.code, { isConverted: false });
      return hello;
    });
    // Such a member has the earlier release, so it does not object to itself. If it did, it would leave before the others look.
    mock.getter(Peers.prototype, 'unconverted', function (this: Peers) {
      return (Reflect.get(this, 'own') as { gone: boolean }).gone ? [] : unconvertedOf.call(this);
    });
  });
  afterEach(() => mock.reset());

  it('suspends the engine if it has not served yet, and says what to do', async () => {
    const c = cluster({ nodes: 3, plugins: (id) => [id === 3 ? unconverted : tally] });
    c.start();
    await c.run(5000);
    for (const reason of held(c).slice(0, 2))
      assert.match(String(reason), /^on node 3, it still has a "state".*bundled SDK.*Return this node to/);
  });

  it('continues if it has served', async () => {
    const { c, code } = await deployed(tally);
    await c.use(tally).add('a');
    code.set(3, unconverted);
    await restart(c, 3);
    assert.deepEqual([held(c).slice(0, 2), await c.use(tally).add('a')], [[undefined, undefined], 2]);
    assert.deepEqual(logged(c, /still has a "state"/), []);
  });
});

describe('A definition with a state', () => {
  it('does not run, and its error says how to convert it', () =>
    assert.throws(() => cluster({ nodes: 1, plugins: [v1] }).start(), /tally is defined .*"upgrade.from"/));
});
