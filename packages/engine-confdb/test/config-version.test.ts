import assert from 'node:assert/strict';
import { ValueType, value } from '@coterie/sdk';
import { CATCHING_UP } from '@coterie/sdk/host';
import { synchronisation, versionChanged, type Captured } from './captured.js';
import { FakeNode } from './ports.js';

const KEY = 'totem.config_version';
const HEADER = 16;

/** The body of a message. Its padding is zero in the captures too. */
function bodyOf({ hex }: Captured): DataView {
  const bytes = Buffer.from(hex, 'hex').subarray(HEADER);
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
}

function hex(view: DataView | undefined): string {
  assert.ok(view);
  return Buffer.from(view.buffer, view.byteOffset, view.byteLength).toString('hex');
}

/** Synchronises nodes with these versions, and returns those that go on. */
function survivors(versions: readonly bigint[], transitional = true): number[] {
  const nodes = versions.map((version, index) => {
    const node = new FakeNode(index + 1);
    if (version > 0n) node.database.set(KEY, value.u64(version));
    node.sent.length = 0;
    return node;
  });
  const members = nodes.map(({ nodeId }) => nodeId);
  for (const node of nodes) {
    const ring = { representative: 1, sequence: 4 };
    node.engine.sync.init({ ring, members, transitional: transitional ? [node.nodeId] : [] });
  }
  for (const node of nodes) assert.equal(node.engine.sync.process(), 'done');
  for (const from of nodes) {
    for (const body of from.sent.splice(0))
      for (const node of nodes) assert.ok(node.deliver(from.nodeId, body));
  }
  for (const node of nodes) node.engine.sync.activate();
  for (const node of nodes) {
    const told = versions.map((_, index) => node.database.get(`runtime.members.${index + 1}.config_version`));
    assert.deepEqual(
      told.map((version) => version?.value),
      versions,
    );
  }
  return nodes.filter((node) => node.shutdown === undefined).map(({ nodeId }) => nodeId);
}

describe('config_version', () => {
  it('is sent in the format of corosync', () => {
    const node = new FakeNode();
    node.engine.sync.init({ ring: { representative: 1, sequence: 4 }, members: [1], transitional: [] });
    node.engine.sync.process();
    node.database.set(KEY, value.u64(6n));
    assert.equal(hex(node.sent[0]), hex(bodyOf(synchronisation)));
    assert.equal(hex(node.sent[1]), hex(bodyOf(versionChanged)));
  });

  it('is read in the format of corosync', () => {
    const node = new FakeNode();
    assert.ok(node.deliver(3, bodyOf(synchronisation)));
    assert.deepEqual(node.database.get('runtime.members.3.config_version'), value.u64(0n));
    assert.ok(node.deliver(3, bodyOf(versionChanged)));
    assert.deepEqual(node.database.get('runtime.members.3.config_version'), value.u64(6n));
  });

  it('stops nodes with an older version, never one with the newest (I2)', () => {
    assert.deepEqual(survivors([2n, 1n]), [1]);
    assert.deepEqual(survivors([1n, 3n, 2n]), [2]);
    assert.deepEqual(survivors([5n, 5n, 5n]), [1, 2, 3]);
  });

  it('does not stop nodes without a version, or at the first start', () => {
    assert.deepEqual(survivors([0n, 7n]), [1, 2]);
    assert.deepEqual(survivors([1n, 2n], false), [1, 2]);
  });

  it('is compared only once, so a reload in the meantime does not stop a node', () => {
    const node = new FakeNode();
    node.database.set(KEY, value.u64(1n));
    const synchronise = () => {
      node.engine.sync.init({ ring: { representative: 1, sequence: 4 }, members: [1, 3], transitional: [1] });
      node.deliver(3, bodyOf(versionChanged));
      node.engine.sync.activate();
    };
    node.engine.sync.init({ ring: { representative: 1, sequence: 4 }, members: [1], transitional: [1] });
    node.engine.sync.activate();
    synchronise();
    assert.equal(node.shutdown, undefined);
  });

  for (const [fetched, stops] of [
    [5n, true],
    [6n, false],
    [7n, false],
  ] as const) {
    it(`${stops ? 'stops' : 'keeps'} a node that has caught up to version ${fetched} in a ring with version 6`, () => {
      const node = new FakeNode();
      node.database.set(KEY, value.u64(1n));
      node.database.set(CATCHING_UP, value.u8(1));
      node.engine.sync.init({ ring: { representative: 1, sequence: 4 }, members: [1, 3], transitional: [1] });
      node.deliver(3, bodyOf(versionChanged));
      node.engine.sync.activate();
      node.database.set(CATCHING_UP, value.u8(2));
      assert.equal(node.shutdown, undefined);
      node.database.set(KEY, value.u64(fetched));
      node.database.delete(CATCHING_UP);
      assert.equal(node.shutdown !== undefined, stops);
    });
  }

  it('is not affected by keys whose names only begin alike', () => {
    const node = new FakeNode();
    node.database.set(`${KEY}s`, value.u64(6n));
    assert.deepEqual(node.sent, []);
    const items = [{ key: `${KEY}s`, type: ValueType.uint64, value: new Uint8Array(8).fill(1) }];
    node.engine.sync.receive({ reason: 0, items }, 3);
    assert.deepEqual(node.database.get('runtime.members.3.config_version'), value.u64(0n));
  });

  it('is sent later if there was no room', () => {
    const node = new FakeNode();
    node.full = true;
    assert.equal(node.engine.sync.process(), 'again');
    node.database.set(KEY, value.u64(6n));
    node.full = false;
    node.outbox.duringSync.flush();
    assert.equal(hex(node.sent[0]), hex(bodyOf(versionChanged)));
  });
});
