import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import { mock } from 'node:test';
import { crc32 } from 'node:zlib';
import { ClusterMap, definePlugin, replicateEntries, ServiceEngine, type Plugin } from '@coterie/sdk';
import { defineEngine, table, type EngineDefinition } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster } from '@coterie/testkit';
import { drain, flatten } from '../dist/ring/state/snapshot.js';
import { Entry, EntryKind, textEntry } from '../dist/storage/entry.js';
import { Hello, Step, sessionEnded, success } from '../dist/wire/index.js';
import { agreed, deployed, logged, restart } from './defined-engines.js';

type Sums = Map<string, number>;

const v1 = defineEngine({
  name: 'tally',
  durable: true,
  state: (): Sums => new Map(),
  commands: { add: ({ state }, key: string) => void state.set(key, (state.get(key) ?? 0) + 1) },
});

const tallyOf = (more: object) =>
  defineEngine({
    name: 'tally',
    tables: { sums: table<number>({ type: 'number' }) },
    commands: { add: ({ sums }, key: string) => sums.set(key, (sums.get(key) ?? 0) + 1).get(key) },
    ...more,
  });
const upgradeOf = (migrate: (state: Sums) => unknown, from: EngineDefinition = v1) =>
  tallyOf({ upgrade: { from, migrate } });
const tally = upgradeOf((state) => ({ sums: state }));

/** The snapshot has a timer that adds to "due", and one for an hour later. The journal has a step that runs the first. */
function entriesOf(state: object, now: number): Buffer[] {
  const timers = [
    [1, now, 'j["add","due"]'],
    [2, now + 3_600_000, 'j["add","later"]'],
  ];
  const head = { format: 1, version: 1, stuck: 0, now, dice: [1, 2, 3, 4], settings: {} };
  const callers = { records: [], gone: [] };
  const snapshot = `${JSON.stringify({ ...head, callers, agenda: { next: 3, timers } })}\n${drain(flatten(state))}`;
  const header = sessionEnded({ node: 1, life: 0, client: 0 });
  const step: Step = { ...header, now, version: 1, kind: 'tick', isBarrier: false };
  const journal = Buffer.alloc(9 + Step.size(step), EntryKind.steps);
  journal.writeUInt32LE(Step.size(step), 1);
  journal.writeUInt32LE((crc32(success()) | 0x8000_0000) >>> 0, 5);
  Step.encode(step, new DataView(journal.buffer, journal.byteOffset), 9);
  return [textEntry(EntryKind.snapshot, snapshot), journal];
}

/** Stores the entries as an engine with a `state` did. */
function storing(entries: readonly Buffer[]): Plugin {
  @ServiceEngine({ name: 'tally', service: v1.service })
  class Stored {
    readonly sync = replicateEntries<Entry>(
      Entry,
      {
        entries: () => entries,
        keyed: () => entries.map((entry, at) => ['0'.repeat(at), entry]),
        clear: () => undefined,
        add: () => undefined,
      },
      { durable: true },
    );
  }
  return definePlugin({ engines: [Stored] });
}

/** Returns three stopped nodes whose disks have this state, and a function that starts them with some code. */
async function stoppedWith(state: Sums) {
  let code: Plugin;
  const c = cluster({ nodes: 3, plugins: () => [{ name: 'tally', plugin: code, wire: tally.wire }] });
  const startWith = (plugin: Plugin): void => {
    for (const { id } of c.nodes) c.crash(id);
    code = plugin;
    c.start();
  };
  startWith(storing(entriesOf(state, Math.floor(c.wall))));
  await c.settled();
  await c.run(1000);
  return { c, startWith };
}

const held = (c: SimulatedCluster): unknown[] =>
  c.nodes.map(({ executive }) => executive.database.get('runtime.services.tally.held')?.value);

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
    ['has no upgrade', tallyOf({}), /name that in "upgrade.from"/],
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

describe('A node that meets a member with a state', function () {
  this.timeout(300_000);
  /** This code stands for such a member, because its announcements are altered. */
  const unconverted = tallyOf({ version: 2, gone: () => undefined });

  beforeEach(() => {
    const decode = Hello.decode.bind(Hello);
    mock.method(Hello, 'decode', (...args: Parameters<typeof decode>) => {
      const hello = decode(...args);
      if (hello.ok && hello.value.code.gone) Object.assign(hello.value.code, { isConverted: false });
      return hello;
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
    assert.deepEqual(logged(c, /still has a "state"/), [3]);
  });
});

describe('A definition with a state', () => {
  it('does not run, and its error says how to convert it', () =>
    assert.throws(() => cluster({ nodes: 1, plugins: [v1] }).start(), /tally is defined .*"upgrade.from"/));
});
