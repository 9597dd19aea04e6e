import assert from 'node:assert/strict';
import { CsError } from '@coterie/contract';
import { DefinedEngine } from '../dist/ring/engine.js';
import { Prefix } from '../dist/storage/keyspace.js';

const RING = { representative: 1, sequence: 4 };
const WRITE = { events: [], writes: ['ra'] };
const NOTHING = { events: [] };

describe('A step that a node receives', () => {
  let trace: string[];
  let settle: (safe: boolean) => string[];

  const note =
    (what: string, result?: unknown) =>
    (...args: unknown[]): unknown => (trace.push([what, ...args].join(' ').trim()), result);

  /** Runs a method of node 1, and returns what it tells the parts of the engine. */
  function told(
    method: keyof DefinedEngine,
    args: unknown[],
    applied?: object,
    usesTables = true,
    client?: object,
  ): string[] {
    trace = [];
    const stability = {};
    const engine = {
      apply: () => applied,
      attached: (_: unknown, isUnknown: boolean, safe: boolean) => `${isUnknown} ${safe}`,
      ports: {
        Cluster: { nodeId: 1, view: { ring: RING } },
        Sessions: { client: () => client },
        Stability: {
          reached: (then: (safe: boolean) => void) => (settle = (safe) => ((trace = []), then(safe), trace)),
        },
      },
      sync: { housekeeping: note('housekeeping') },
      queries: { reset: note('reset'), barrierDelivered: note('barrier') },
      sender: { settingsDelivered: note('settings') },
      gate: { stepApplied: () => stability, release: ({ safe }: { safe: boolean }) => note('release')(safe) },
      replica: { usesTables, safe: { applied: note('unsafe', note('publish')) } },
      watches: { changed: (writes?: string[]) => note('watches')(writes ?? 'all') },
      listeners: { queue: () => note('emit') },
      snapshotStored: note('stored'),
      alarm: { update: () => undefined },
      stateForm: { reset: () => undefined },
      unshifted: new Set(),
    };
    Reflect.apply(DefinedEngine.prototype[method] as () => void, engine, args);
    return trace;
  }

  function deliver(body: object, applied?: object, from = 1, usesTables = true, client?: object): string[] {
    const step = { ...RING, kind: 'commit', session: { node: from }, ...body };
    return told('delivered', [step, from], applied, usesTables, client);
  }

  it('lets linearizable queries run only if it is a barrier of this node, and was applied', () => {
    const ofQueries = (...args: Parameters<typeof deliver>): string[] =>
      deliver(...args).filter((each) => each === 'barrier' || each === 'reset');
    const barrier = { kind: 'tick', isBarrier: true };
    assert.deepEqual([ofQueries(barrier, NOTHING), ofQueries(barrier)], [['barrier'], ['reset']]);
    assert.deepEqual(ofQueries(barrier, NOTHING, 2), []);
    for (const other of [{ isBarrier: false }, { kind: 'leave' }, { sequence: 3 }])
      assert.deepEqual(ofQueries({ ...barrier, ...other }, NOTHING), []);
    assert.deepEqual(told('onView', [{ left: [] }]), ['reset']);
  });

  it('has no effect if it is forged, unknown, from an earlier ring, or refused', () => {
    for (const body of [{ session: { node: 2 } }, { kind: 'ended' }, { kind: 'unknown' }])
      assert.deepEqual(deliver(body, WRITE), []);
    assert.deepEqual([deliver({ sequence: 3 }, WRITE), deliver({})], [['housekeeping'], ['housekeeping']]);
    const client = { respond: (_: number, error: number) => note('respond')(error) };
    for (const sequence of [3, 4])
      assert.equal(
        deliver({ kind: 'attach', sequence }, undefined, 1, true, client)[1],
        `respond ${CsError.TRY_AGAIN}`,
      );
  });

  it('shows its writes to queries, live queries, listeners and its caller only once its safety is known', () => {
    const applied = { ...WRITE, significant: true, events: ['changed'], reply: note('reply') };
    for (const safe of [true, false]) {
      assert.deepEqual(deliver({}, applied), ['unsafe ra']);
      const others = ['emit', 'reply', 'release'].map((what) => `${what} ${safe}`);
      assert.deepEqual(settle(safe), [`publish ${safe}`, `watches ${safe ? 'ra' : 'all'}`, ...others]);
    }
  });

  it('reruns live queries only if it may have changed something, and those of a state at once', () => {
    const reruns = (body: object, applied: object, usesTables: boolean): boolean[] =>
      [deliver(body, applied, 1, usesTables), settle(true)].map((each) => each.join().includes('watches'));
    for (const usesTables of [true, false]) {
      const expected = [!usesTables, usesTables];
      assert.deepEqual(reruns({}, WRITE, usesTables), expected);
      assert.deepEqual(reruns({}, { ...NOTHING, significant: true }, usesTables), expected);
      assert.deepEqual(reruns({ kind: 'settings' }, NOTHING, usesTables), expected);
      assert.deepEqual(reruns({}, NOTHING, usesTables), [false, false]);
    }
    assert.deepEqual(
      [deliver({}, NOTHING), settle(true)],
      [
        ['housekeeping', 'unsafe'],
        ['publish true', 'release true'],
      ],
    );
  });

  it('makes the settings unsafe if it has new ones, and tells their sender whether they were applied', () => {
    const settings = { kind: 'settings', json: '{}' };
    assert.deepEqual(deliver(settings, NOTHING).slice(1), ['settings {} true', `unsafe ${Prefix.settings}`]);
    assert.deepEqual(deliver(settings).slice(1), ['settings {} false']);
    assert.deepEqual(deliver(settings, undefined, 2).slice(1), []);
  });

  it('confirms an attach, a shift and its own snapshot only once its safety is known', () => {
    const client = { respond: (_: number, answer: unknown) => note('respond')(answer) };
    const confirmed = (kind: string, safe: boolean, from = 1, applied: object = NOTHING): string[] => {
      deliver({ kind }, applied, from, true, from === 1 ? client : undefined);
      return settle(safe).filter((each) => /^(respond|stored)/.test(each));
    };
    assert.deepEqual(confirmed('attach', true), ['respond false true']);
    assert.deepEqual(confirmed('attach', false, 1, { ...NOTHING, unknownCaller: true }), [
      'respond true false',
    ]);
    assert.deepEqual(confirmed('shift', true), [`respond ${CsError.OK}`]);
    assert.deepEqual(confirmed('shift', false), [`respond ${CsError.BAD_OPERATION}`]);
    assert.deepEqual(confirmed('snapshot', true), ['stored']);
    for (const kind of ['attach', 'shift', 'snapshot']) assert.deepEqual(confirmed(kind, true, 2), []);
  });
});
