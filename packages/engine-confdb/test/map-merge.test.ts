import assert from 'node:assert/strict';
import { CsError, ValueType, value, type DatabaseValue } from '@coterie/sdk';
import { LegacyMessage } from '../dist/legacy-transfer.js';
import { MapNode, binary, commit, exchange, fill, form, put } from './map-ring.js';

/** Returns nodes 1 to 3, each in a ring of its own. */
function apart(wire: number, provider = false): [MapNode, MapNode, MapNode] {
  const nodes = [1, 2, 3].map((nodeId) => new MapNode(nodeId, { wire, provider }));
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

for (const wire of [1, 2]) {
  describe(`the cluster maps of nodes that meet, in wire version ${wire}`, () => {
    it('reach a new node whole, even through a send queue with room for one message', () => {
      const [one, two] = apart(wire);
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
      const [one, two, three] = apart(wire);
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
        const [one, two] = apart(wire);
        write('one', changes, one);
        write('two', 2, two);
        one.map.agreed(two.map.stamp.quorateIn);
        // In version 1, the order in which the maps arrive must not matter.
        if (wire === 1) form(two, one);
        else form(one, two);
        assertKeys([winner], one, two);
      }
    });

    it('are not replaced by the map of a higher node with more changes, if it was written in an earlier ring', () => {
      const [one, two] = apart(wire);
      write('old', 2, two);
      form(one);
      write('new', 1, one);
      form(one, two);
      assertKeys(['new'], one, two);
    });

    it('are not replaced by an empty map of a node whose changes were all refused', () => {
      const [one, two, three] = apart(wire, true);
      write('kept', 1, three);
      form(one, two);
      assert.equal(commit({ kind: 'delete', key: 'cluster.none' }, one, two), CsError.NOT_EXIST);
      form(one, two, three);
      assertKeys(['kept'], one, two, three);
    });
  });
}

describe('the snapshot of a cluster map', () => {
  it('is not chosen by its stamp if a quorum provider is configured', () => {
    const [one, two, three] = apart(2, true);
    form(one, two);
    write('majority', 1, one, two);
    form(three);
    write('minority', 1, three);
    form(one, two, three);
    assertKeys(['majority'], one, two, three);
  });

  it('is refused whole if it is too large, or contains an invalid value or a key that is not shared', () => {
    const [one, two] = apart(2);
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

describe('the transfer of cluster maps in wire version 1', () => {
  /** Forms a ring, and returns the sender of each part of a map. */
  function senders(...nodes: MapNode[]): number[] {
    const found: number[] = [];
    const first = nodes[0]!;
    first.receive = (from, sent) => {
      if (sent.fn === LegacyMessage.snapshot) found.push(from);
      MapNode.prototype.receive.call(first, from, sent);
    };
    form(...nodes);
    return [...found];
  }

  it('sends a map only to new members, only from the lowest node of a side, and only if it has changes', () => {
    const [one, two, three] = apart(1);
    assert.deepEqual(senders(two, three), []);
    write('key', 1, two, three);
    assert.deepEqual(senders(two, three), []);
    assert.deepEqual(senders(one, two, three), [2]);
    assert.deepEqual(senders(one, two, three), []);
  });

  it('is not used in wire version 2', () => {
    const [one, two] = apart(2);
    write('key', 1, one);
    assert.deepEqual(senders(one, two), []);
  });

  it('reports the loss of its map only to the side that has lost it', () => {
    const [one, two, three] = apart(1);
    write('old', 1, one);
    form(two, three);
    write('new', 1, two, three);
    form(one, two, three);
    assert.deepEqual([one.replaced, two.replaced, three.replaced], [true, false, false]);
    form(one, two, three);
    assert.equal(one.replaced, false);
  });

  it('starts again after an interruption, and ignores the parts that were sent before it', () => {
    const [one, two, three] = apart(1);
    write('one', 1, one);
    write('three', 1, three);
    const late: Parameters<MapNode['receive']>[] = [];
    two.receive = (...message) => {
      if (message[1].fn === LegacyMessage.snapshot) late.push(message);
      else MapNode.prototype.receive.apply(two, message);
    };
    exchange(one, two, three);
    two.receive = MapNode.prototype.receive;
    for (const { engine } of [one, two, three]) engine.sync.abort();
    exchange(one, two);
    for (const message of late) two.receive(...message);
    for (const { engine } of [one, two]) engine.sync.activate();
    assertKeys(['one'], one, two);
  });

  it('ignores a map whose last part is missing', () => {
    const [one, two] = apart(1);
    for (const name of ['a', 'b', 'c']) put(name, binary(new Uint8Array(16_000)), one);
    let parts = 0;
    two.receive = (from, sent) => {
      if (sent.fn !== LegacyMessage.snapshot || parts++ === 0)
        MapNode.prototype.receive.call(two, from, sent);
    };
    form(one, two);
    assert.deepEqual([parts, two.contents()], [2, {}]);
  });

  it('ignores a map that is too large or contains an invalid key or value, and warns once', () => {
    const large = binary(new Uint8Array(16_380));
    const tooLarge = Array.from({ length: 256 }, (_, i): [string, DatabaseValue] => [`cluster.${i}`, large]);
    const foreign = ['a', 'b', 'c'].map((name): [string, DatabaseValue] => [`totem.${name}`, large]);
    const invalid = new Map([['cluster.a', { type: ValueType.uint32, value: Uint8Array.of(1) } as never]]);
    for (const entries of [tooLarge, foreign, invalid]) {
      const [one, two] = apart(1);
      write('own', 1, one);
      write('newer', 1, two);
      two.map.entries = () => entries;
      form(one, two);
      assertKeys(['own'], one);
      assert.deepEqual(
        one.log.lines.filter(({ level }) => level === 'warn').map(({ message }) => message),
        ['the cluster map of node 2 is invalid, so it is ignored'],
      );
    }
  });

  it('stamps a map with a ring once the ring has both quorum and an agreed map, in either order', () => {
    const [one] = apart(1);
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

  it('announces its node before it sends a map, and waits for room to do so', () => {
    const [one] = apart(1);
    one.engine.sync.init({ ...one.view, transitional: [1] });
    one.multicast = (fn, codec, message) =>
      fn !== LegacyMessage.here && MapNode.prototype.multicast.call(one, fn, codec, message);
    assert.deepEqual([one.engine.sync.process(), one.sent], ['again', []]);
  });

  it('keeps a map from an earlier release when the ring is upgraded and more empty nodes join', () => {
    const [one, two, three] = apart(1, true);
    three.map.adopt({ quorateIn: 1, changes: 1 }, new Map([['cluster.key', value.u8(1)]]));
    form(three);
    for (const node of [one, two, three]) Object.assign(node, { wire: 2 });
    form(one, two);
    form(one, two, three);
    assertKeys(['key'], one, two, three);
  });

  it('keeps the map that it has transferred when the ring moves to wire version 2', () => {
    const [one, two, three] = apart(1, true);
    write('key', 1, one);
    form(one, three);
    for (const node of [two, three]) Object.assign(node, { wire: 2 });
    form(two, three);
    assertKeys(['key'], two, three);
  });
});
