import assert from 'node:assert/strict';
import { CsError, ValueType, value, type DatabaseValue } from '@coterie/sdk';
import type { Change } from '../dist/change.js';
import { ClusterMapService } from '../dist/cluster-map-service.js';
import { encodeChange, type ChangeMessage } from '../dist/cluster-wire.js';
import { ReplicatedMap } from '../dist/replicated-map.js';
import { MapNode, binary, commit, deliver, fill, form, put } from './map-ring.js';

const key = 'cluster.key';
const set = (stored: DatabaseValue, name = key): Change => ({ kind: 'set', key: name, value: stored });
const swap = (expected: DatabaseValue | undefined, stored: DatabaseValue | undefined): Change => ({
  kind: 'exchange',
  key,
  expected,
  value: stored,
});

describe('the cluster map', () => {
  let one: MapNode, two: MapNode;

  beforeEach(() => form((one = new MapNode(1)), (two = new MapNode(2))));

  describe('a change', () => {
    it('takes effect on delivery, and is answered once every member has received it', () => {
      const answer = one.submit(set(value.u8(1)));
      assert.deepEqual(one.contents(), {});
      deliver(one, two);
      assert.deepEqual([one.contents(), two.contents(), answer], [{ key: 1 }, { key: 1 }, {}]);
      one.unstable[0]!(true);
      assert.deepEqual(answer, { error: CsError.OK, value: value.u8(1) });
    });

    it('receives its own result when another node changes the key at the same time', () => {
      const answers = [one, two].map((node) => node.submit(swap(undefined, value.u8(node.nodeId))));
      deliver(one, two);
      for (const node of [one, two]) node.unstable[0]!(true);
      assert.deepEqual(
        answers.map(({ error }) => error),
        [CsError.OK, CsError.FAILED_OPERATION],
      );
      assert.deepEqual(two.contents(), { key: 1 });
    });

    it('is counted as made or as refused', () => {
      for (const change of [set(value.u8(1)), set(value.u8(2)), swap(undefined, undefined)])
        commit(change, one, two);
      assert.deepEqual(two.counters, { made: { value: 2 }, refused: { value: 1 } });
    });

    it('is answered with the value that it produced, even if later changes have been applied', () => {
      put('key', value.u8(10), one, two);
      const answers = [1, 2, -5].map((step) => one.submit({ kind: 'adjust', key, step }));
      deliver(one, two);
      for (const listener of one.unstable) listener(true);
      assert.deepEqual(
        answers.map((answer) => answer.value?.value),
        [11, 13, 8],
      );
    });

    it('is answered with TIMEOUT if it can still be lost, even if it was refused', () => {
      const answers = [one.submit(set(value.u8(1))), one.submit(swap(undefined, value.u8(2)))];
      deliver(one, two);
      for (const listener of one.unstable) listener(false);
      for (const { error } of answers) assert.equal(error, CsError.TIMEOUT);
    });

    it('is refused with TRY_AGAIN if it arrives in a later ring', () => {
      const answer = one.submit(set(value.u8(1)));
      const late = one.sent.splice(0);
      form(one, two);
      one.sent.push(...late);
      deliver(one, two);
      one.unstable[0]!(false);
      assert.deepEqual([answer.error, one.contents(), two.contents()], [CsError.TRY_AGAIN, {}, {}]);
    });

    it('is refused at once without quorum, during synchronisation, and if the send queue is full', () => {
      for (const obstacle of [{ quorate: false }, { synchronising: true }, { capacity: 0 }]) {
        const node = new MapNode(1);
        form(node);
        Object.assign(node, obstacle);
        assert.deepEqual([node.submit(set(value.u8(1))).error, node.sent], [CsError.TRY_AGAIN, []]);
      }
    });

    it('is refused with TRY_AGAIN while the engine is not running', () => {
      const errors: CsError[] = [];
      new ReplicatedMap(one.database).submit(set(value.u8(1)), (error) => errors.push(error));
      assert.deepEqual(errors, [CsError.TRY_AGAIN]);
    });

    it('can set and expect a string of 16 KiB, and is not sent if a string is longer', () => {
      const [longest, tooLong] = [16_384, 16_385].map((length) => value.string('x'.repeat(length)));
      assert.equal(one.submit(set(tooLong!)).error, CsError.INVALID_PARAM);
      assert.equal(one.submit(swap(tooLong, undefined)).error, CsError.FAILED_OPERATION);
      assert.equal(commit(set(longest!), one, two), CsError.OK);
      assert.equal(commit(swap(longest, undefined), one, two), CsError.OK);
      assert.deepEqual(two.contents(), {});
    });

    it('replaces a value only if the type and all bytes are as expected', () => {
      put('key', binary(Uint8Array.of(1, 2)), one);
      const others = [[1], [1, 3], [1, 2, 0]].map((bytes) => binary(Uint8Array.from(bytes)));
      for (const expected of [...others, value.u16(0x0201), undefined])
        assert.equal(commit(swap(expected, value.u8(9)), one), CsError.FAILED_OPERATION);
      assert.equal(commit(swap(binary(Uint8Array.of(1, 2)), value.u8(9)), one), CsError.OK);
      assert.equal(commit({ kind: 'delete', key }, one), CsError.OK);
      assert.equal(commit({ kind: 'delete', key }, one), CsError.NOT_EXIST);
    });

    it('is ignored if it is malformed or names a key that is not shared', () => {
      const valid = encodeChange(swap(undefined, value.u8(1)), one.view.ring.sequence, 1);
      const flaws: Partial<ChangeMessage>[] = [
        { key: 'totem.token' },
        { key: 'clusters.key' },
        { key: 'my.cluster.key' },
        { kind: 4 },
        { kind: 0, type: ValueType.uint32 },
        { type: ValueType.uint32 },
        { expectedType: ValueType.uint32 },
      ];
      for (const flaw of flaws) assert.equal(one.map.apply({ ...valid, ...flaw }), CsError.INVALID_PARAM);
      assert.deepEqual([one.database.keys(), one.map.stamp.changes], [[], 0]);
      assert.equal(one.map.apply(valid), CsError.OK);
      assert.deepEqual(one.engine.dump(), { quorateIn: one.view.ring.sequence, changes: 1 });
    });

    it('may fill the map to 4 MiB and no further, also on a node that has adopted the map', () => {
      form(one);
      fill(one);
      form(one, two);
      const resize = (length: number) => commit(set(binary(new Uint8Array(length)), 'cluster.000'), two, one);
      assert.equal(resize(16_374), CsError.NO_SPACE);
      assert.equal(resize(16_373), CsError.OK);
      assert.equal(resize(16_361), CsError.OK);
      assert.equal(commit(swap(undefined, value.u16(1)), two, one), CsError.NO_SPACE);
      assert.equal(commit(swap(undefined, value.u8(1)), two, one), CsError.OK);
      assert.equal(commit({ kind: 'delete', key }, two, one), CsError.OK);
      assert.equal(resize(16_373), CsError.OK);
      assert.deepEqual(one.map.stamp, two.map.stamp);
    });
  });

  describe('a change in a ring that has quorum but has not saved its epoch', () => {
    function awaitEpoch(): void {
      form(one, two);
      Object.assign(one, { quorate: false, quorateIn: one.view.ring.sequence });
    }

    beforeEach(awaitEpoch);

    it('waits with a copy of its values, and is sent in order when the ring becomes writable', () => {
      const memory = Buffer.from([1]);
      one.submit(set(binary(memory)));
      one.submit(swap(binary(memory), value.u8(2)));
      memory.fill(7);
      assert.deepEqual(one.sent, []);
      one.setQuorate(true);
      deliver(one, two);
      assert.deepEqual(two.contents(), { key: 2 });
    });

    it('is not overtaken by a change that is made before the listeners learn of the quorum', () => {
      one.submit(set(value.u8(1)));
      one.quorate = true;
      one.submit(set(value.u8(2)));
      deliver(one, two);
      assert.deepEqual([two.contents(), two.map.stamp.changes], [{ key: 2 }, 2]);
    });

    it('is refused two seconds after the first change, and later changes wait only in a new ring', () => {
      const first = one.submit(set(value.u8(1)));
      one.time.advance(1999);
      const second = one.submit(set(value.u8(2)));
      assert.deepEqual([first, second], [{}, {}]);
      one.time.advance(1);
      for (const { error } of [first, second, one.submit(set(value.u8(3)))])
        assert.equal(error, CsError.TRY_AGAIN);
      awaitEpoch();
      assert.deepEqual(one.submit(set(value.u8(4))), {});
    });

    it('can wait for two full seconds, even if changes of the previous ring have waited too', () => {
      one.submit(set(value.u8(1)));
      one.time.advance(1500);
      one.setQuorate(false);
      awaitEpoch();
      const answer = one.submit(set(value.u8(2)));
      one.time.advance(1999);
      assert.deepEqual(answer, {});
    });

    it('is refused with all waiting changes if 1,024 are already waiting', () => {
      const answers = Array.from({ length: 1024 }, () => one.submit(set(value.u8(1))));
      assert.ok(answers.every(({ error }) => error === undefined));
      answers.push(one.submit(set(value.u8(1))));
      assert.ok(answers.every(({ error }) => error === CsError.TRY_AGAIN));
    });
  });

  describe('the service for plugins', () => {
    let service: ClusterMapService;

    /** Delivers the change of a call, and returns the call's promise. */
    async function completed<T>(call: Promise<T>): Promise<T> {
      call.catch(() => undefined);
      await new Promise(setImmediate);
      deliver(one, two);
      for (const listener of one.unstable.splice(0)) listener(true);
      return call;
    }

    beforeEach(() => (service = new ClusterMapService(one.database, one.map)));

    it('reports whether a key was exchanged or deleted, and rejects if a change fails', async () => {
      assert.equal(await completed(service.exchange(key, undefined, value.u8(1))), true);
      assert.equal(await completed(service.exchange(key, value.u8(2), undefined)), false);
      assert.deepEqual(service.get(key), value.u8(1));
      assert.equal(await completed(service.delete(key)), true);
      assert.equal(await completed(service.delete(key)), false);
      one.quorate = false;
      await assert.rejects(service.delete(key), { csError: CsError.TRY_AGAIN });
    });

    it('sends nothing during the call, which may come from a delivery handler', async () => {
      const call = service.set(key, value.u8(1));
      assert.deepEqual(one.sent, []);
      await completed(call);
      assert.deepEqual(two.contents(), { key: 1 });
    });

    it('uses the bytes that a value had during the call, even if their memory is reused at once', async () => {
      const memory = Buffer.from([1]);
      const setting = service.set(key, binary(memory));
      memory.fill(7);
      await completed(setting);
      assert.deepEqual(two.contents(), { key: Uint8Array.of(1) });
      const [expected, wanted] = [Buffer.from([1]), Buffer.from([2])];
      const exchanging = service.exchange(key, binary(expected), binary(wanted));
      for (const bytes of [expected, wanted]) bytes.fill(7);
      assert.equal(await completed(exchanging), true);
      assert.deepEqual(two.contents(), { key: Uint8Array.of(2) });
    });

    it('refuses keys that are not shared, and values that do not fit their type', async () => {
      const invalid = { csError: CsError.INVALID_PARAM };
      for (const other of ['cluster', 'clusters.key', 'my.cluster.key']) {
        assert.throws(() => service.get(other), invalid);
        await assert.rejects(service.delete(other), invalid);
      }
      await assert.rejects(service.set(key, value.u8(256)), invalid);
      await assert.rejects(service.exchange(key, value.u8(256), undefined), invalid);
      await assert.rejects(service.exchange(key, undefined, value.u8(256)), invalid);
      for (const untyped of [5, undefined])
        await assert.rejects(service.set(key, untyped as never), /a value with a type/);
      assert.deepEqual(one.sent, []);
    });
  });
});
