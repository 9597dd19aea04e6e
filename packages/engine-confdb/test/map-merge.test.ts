import assert from 'node:assert/strict';
import { CsError, ValueType, value } from '@coterie/sdk';
import { MapNode, binary, commit, exchange, fill, form, put } from './map-ring.js';

/** Returns nodes 1 to 3, each in a ring of its own. */
function apart(provider = false): [MapNode, MapNode, MapNode] {
  const nodes = [1, 2, 3].map((nodeId) => new MapNode(nodeId, { provider }));
  for (const node of nodes) form(node);
  return nodes as [MapNode, MapNode, MapNode];
}

/** Sets a key to a value several times, to raise the map's count of changes. */
function write(name: string, times: number, ...ring: MapNode[]): void {
  for (let i = 0; i < times; i++) put(name, value.u8(1), ...ring);
}

function assertKeys(names: string[], ...nodes: MapNode[]): void {
  for (const node of nodes) assert.deepEqual(Object.keys(node.contents()), names, `node ${node.nodeId}`);
}

describe('the cluster maps of nodes that meet', () => {
  it('reach a new node whole, even through a send queue with room for one message', () => {
    const [one, two] = apart();
    const values = [
      value.string('text'),
      value.u64(5n),
      ...[1, 2, 3].map((n) => binary(new Uint8Array(16_000).fill(n))),
    ];
    values.forEach((each, i) => put(`${i}`, each, two));
    one.database.set('clusters.local', value.u8(1));
    two.capacity = 1;
    form(one, two);
    assert.deepEqual(
      Object.values(one.contents()),
      values.map((each) => each.value),
    );
    assert.deepEqual([one.map.stamp.changes, one.database.get('clusters.local')], [5, value.u8(1)]);
  });

  it('are replaced by the map that was written in the latest ring, even if it has fewer nodes and changes', () => {
    const [one, two, three] = apart();
    form(one, two);
    write('old', 3, one, two);
    write('same', 1, one, two);
    form(three);
    write('same', 1, three);
    write('new', 1, three);
    const events: string[] = [];
    one.database.track('cluster.', true, ({ kind, key }) => events.push(`${kind} ${key}`));
    form(one, two, three);
    assertKeys(['new', 'same'], one, two, three);
    assert.deepEqual(events, ['delete cluster.old', 'add cluster.new']);
  });

  it('are replaced by the map with the most changes, or else of the lowest node, after the same ring', () => {
    for (const [changes, winner] of [
      [1, 'two'],
      [2, 'one'],
      [3, 'one'],
    ] as const) {
      const [one, two] = apart();
      write('one', changes, one);
      write('two', 2, two);
      one.map.agreed(two.map.stamp.quorateIn);
      form(one, two);
      assertKeys([winner], one, two);
    }
  });

  it('are not replaced by the map of a higher node with more changes, if it was written in an earlier ring', () => {
    const [one, two] = apart();
    write('old', 2, two);
    form(one);
    write('new', 1, one);
    form(one, two);
    assertKeys(['new'], one, two);
  });

  it('are not replaced by an empty map of a node whose changes were all refused', () => {
    const [one, two, three] = apart(true);
    write('kept', 1, three);
    form(one, two);
    assert.equal(commit({ kind: 'delete', key: 'cluster.none' }, one, two), CsError.NOT_EXIST);
    form(one, two, three);
    assertKeys(['kept'], one, two, three);
  });
});

describe('the snapshot of a cluster map', () => {
  it('is not chosen by its stamp if a quorum provider is configured', () => {
    const [one, two, three] = apart(true);
    form(one, two);
    write('majority', 1, one, two);
    form(three);
    write('minority', 1, three);
    form(one, two, three);
    assertKeys(['majority'], one, two, three);
  });

  it('is refused whole if it is too large, or contains an invalid value or a key that is not shared', () => {
    const [one, two] = apart();
    fill(one);
    write('own', 1, two);
    const full = one.map.snapshot();
    const entry = (key: string, type: number = ValueType.uint8) => ({
      type,
      key: Buffer.from(key),
      value: Uint8Array.of(1),
    });
    const valid = entry('cluster.a');
    for (const entries of [
      [...full.entries, valid],
      [valid, entry('cluster.b', ValueType.uint32)],
      [valid, entry('my.cluster.a')],
    ])
      assert.throws(
        () => two.map.restore({ ...full, entries }),
        /the cluster map of another node is invalid/,
      );
    assertKeys(['own'], two);
    two.map.restore(full);
    assert.equal(Object.keys(two.contents()).length, 256);
  });
});

describe('the stamp of a cluster map', () => {
  it('names a ring once the ring has both quorum and an agreed map, in either order', () => {
    const [one] = apart();
    const isStamped = () => one.map.stamp.quorateIn === one.view.ring.sequence;
    one.quorate = false;
    form(one);
    assert.equal(isStamped(), false);
    one.setQuorate(true);
    assert.equal(isStamped(), true);
    exchange(one);
    one.setQuorate(true);
    assert.equal(isStamped(), false);
    one.engine.sync.activate();
    assert.equal(isStamped(), true);
  });
});
