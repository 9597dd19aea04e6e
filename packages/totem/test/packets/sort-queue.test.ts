import assert from 'node:assert/strict';
import fc from 'fast-check';
import { SlabPool, type Slab } from '@coterie/contract';
import { PacketRef, SORT_QUEUE_SIZE, SortQueue } from '@coterie/totem/internal';

/** Counts the slabs that are released. */
class CountingPool extends SlabPool {
  returned = 0;
  override give(slab: Slab): void {
    this.returned++;
    super.give(slab);
  }
}

const seqAfter = (seq: number, by: number) => (seq + by) >>> 0;

describe('sort queue', () => {
  it('keeps packets by their numbers, like a map, and releases each once', () => {
    // These make it likely that two numbers could share a place.
    const ahead = fc.oneof(fc.constantFrom(0, 256, 512, 1024), fc.nat(600), fc.nat(SORT_QUEUE_SIZE - 1));
    const operations = fc.array(fc.tuple(fc.constantFrom('add', 'miss', 'release'), ahead), {
      maxLength: 60,
    });
    fc.assert(
      fc.property(fc.constantFrom(0, 1000, 2 ** 32 - 300), operations, (first, sequence) => {
        const pool = new CountingPool(1, 0);
        const queue = new SortQueue(first);
        assert.equal(queue.released, first);
        const packets = new Map<number, Slab>();
        const missed = new Map<number, number>();
        const packet = new PacketRef();
        let added = 0;
        for (const [operation, by] of sequence) {
          const seq = seqAfter(queue.released, by + 1);
          assert.ok(queue.inWindow(seq));
          if (operation === 'release') {
            queue.release(seq);
            for (const kept of [packets, missed])
              for (const other of kept.keys()) if ((seq - other) >>> 0 < SORT_QUEUE_SIZE) kept.delete(other);
            assert.equal(queue.released, seq);
          } else if (!packets.has(seq) && operation === 'miss') {
            missed.set(seq, (missed.get(seq) ?? 0) + 1);
            assert.equal(queue.miss(seq), missed.get(seq));
          } else if (!packets.has(seq)) {
            const slab = pool.take();
            queue.add(seq, slab, by, added++);
            packets.set(seq, slab);
            missed.delete(seq);
            assert.ok(queue.get(seq, packet));
            assert.deepEqual([packet.slab, packet.offset, packet.length], [slab, by, added - 1]);
          }
          for (const [other, slab] of packets) {
            assert.ok(queue.get(other, packet) && packet.slab === slab);
            assert.equal(queue.get(seqAfter(other, 256), packet), packets.has(seqAfter(other, 256)));
          }
          assert.equal(pool.returned, added - packets.size);
          const last = seqAfter(queue.released, SORT_QUEUE_SIZE);
          assert.deepEqual([queue.inWindow(last), queue.inWindow(seqAfter(last, 1))], [true, false]);
          queue.release(seqAfter(last, 1));
          assert.ok(!queue.has(queue.released) && !queue.has(seqAfter(queue.released, SORT_QUEUE_SIZE + 1)));
        }
        queue.clear();
        assert.equal(pool.returned, added);
      }),
    );
  });
});
