import assert from 'node:assert/strict';
import { CsError, value, type Limit } from '@coterie/sdk';
import { FakeClient } from '@coterie/test-support';
import type { Change } from '../dist/change.js';
import { TrackFlag } from '../dist/client-wire.js';
import { ClusterPart, Configuration, Statistics, type KeyMap } from '../dist/key-map.js';
import { MapNode, binary, deliver, fill, form, put } from './map-ring.js';

describe('the maps that a client can select', () => {
  const one = value.u8(1);
  let node: MapNode;
  let configuration: Configuration, shared: ClusterPart, statistics: Statistics;
  let refused: string[];

  function complete(): void {
    deliver(node);
    for (const listener of node.unstable.splice(0)) listener(true);
  }

  function change(map: KeyMap, wanted: Change): CsError | undefined {
    let result: CsError | undefined;
    map.change(wanted, (error) => (result = error));
    complete();
    return result;
  }

  beforeEach(() => {
    form((node = new MapNode(1)));
    refused = [];
    const refusals = { report: ({ name }: Limit) => void refused.push(name) };
    configuration = new Configuration(node.database, node.map, refusals);
    shared = new ClusterPart(node.database, node.map, undefined);
    statistics = new Statistics(node.database);
  });

  it('list and track only their own keys, which they recognise by the whole first part', () => {
    const maps = [configuration, shared, statistics];
    const tracked = maps.map((map) => {
      const keys: string[] = [];
      map.track('', true, ({ key }) => keys.push(key));
      return keys;
    });
    const ordinary = ['a.cluster.b', 'a.stats.b', 'cluster.a', 'clusters.a', 'statsd.a'];
    for (const key of [...ordinary, 'stats.a', 'stats.clear.all', 'stats.cleared'])
      node.database.set(key, one);
    const expected = [ordinary, ['cluster.a'], ['stats.a', 'stats.cleared']];
    assert.deepEqual(
      maps.map((map) => map.keys('')),
      expected,
    );
    assert.deepEqual(tracked, expected);
  });

  it('let any user write keys that only resemble those of the access rights', () => {
    const writable = (key: string) => configuration.writable(key, new FakeClient(1, 1));
    assert.deepEqual(['uidgid.uid.1', 'uidgids.a', 'a.uidgid.b'].map(writable), [false, true, true]);
  });

  it('send a change through the ring only if its key is shared', () => {
    for (const key of ['clusters.a', 'a.cluster.b', 'cluster.a'])
      configuration.change({ kind: 'set', key, value: one }, () => undefined);
    assert.deepEqual([node.database.keys(), node.sent.length], [['a.cluster.b', 'clusters.a'], 1]);
  });

  it('report a full map and a value of over 16 KiB as limits, and no other refusal', () => {
    const set = (key: string, length: number): Change => ({
      kind: 'set',
      key,
      value: binary(new Uint8Array(length)),
    });
    assert.equal(
      change(configuration, { kind: 'set', key: 'a.b', value: value.string('x'.repeat(16_384)) }),
      CsError.OK,
    );
    assert.equal(change(configuration, { kind: 'adjust', key: 'a.b', step: 1 }), CsError.INVALID_PARAM);
    assert.equal(
      change(configuration, { kind: 'set', key: 'a.b', value: value.string('\0'.repeat(16_383)) }),
      CsError.INVALID_PARAM,
    );
    assert.deepEqual(refused, []);
    fill(node);
    for (const map of [configuration, shared]) {
      assert.equal(change(map, set('cluster.a', 20_000)), CsError.INVALID_PARAM);
      assert.equal(change(map, set('cluster.a', 1)), CsError.NO_SPACE);
    }
    assert.deepEqual(refused, ['value_size', 'cluster_map']);
  });

  it('delete at most 1,024 shared keys at a time, and answer once after the last one', () => {
    for (let i = 0; i < 1030; i++) put(`${i}`, one, node);
    const answers: CsError[] = [];
    shared.deleteAll(shared.keys(''), (error) => answers.push(error));
    assert.equal(node.sent.length, 1024);
    complete();
    assert.deepEqual([node.sent.length, answers], [6, []]);
    complete();
    assert.deepEqual([node.contents(), answers], [{}, [CsError.OK]]);
  });

  it('continue a deletion after an error, and answer once with that error', () => {
    for (const key of ['a.b', 'a.d']) node.database.set(key, one);
    const answers: CsError[] = [];
    for (const keys of [['a.b', 'a.c', 'a.d'], []])
      configuration.deleteAll(keys, (error) => answers.push(error));
    assert.deepEqual([node.database.keys(), answers], [[], [CsError.NOT_EXIST, CsError.OK]]);
  });

  it('reset statistics only when a key is set whose name begins with a known group', () => {
    assert.equal(change(statistics, { kind: 'delete', key: 'stats.clear.ipc' }), CsError.NOT_SUPPORTED);
    assert.equal(
      change(statistics, { kind: 'set', key: 'stats.clear.my.ipc', value: one }),
      CsError.NOT_SUPPORTED,
    );
    assert.equal(change(statistics, { kind: 'set', key: 'stats.clear.ipcs', value: one }), CsError.OK);
    assert.deepEqual(node.database.keys(), ['stats.clear.ipc']);
  });

  it('report each new value to the tracker of a single statistic', () => {
    assert.ok(statistics.trackable(TrackFlag.modify));
    const kinds: string[] = [];
    statistics.track('stats.a', false, ({ kind }) => kinds.push(kind));
    for (const count of [1, 2]) node.database.set('stats.a', value.u8(count));
    assert.deepEqual(kinds, ['add', 'modify']);
  });
});
