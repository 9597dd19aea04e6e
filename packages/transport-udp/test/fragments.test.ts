import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { SlabPool } from '@coterie/sdk';
import { FRAGMENT_SIZE, Fragmenter, Reassembler } from '../dist/fragments.js';

function cut(packet: Buffer, sender = 1): Buffer[] {
  const fragments: Buffer[] = [];
  const fragmenter = new Fragmenter(sender, FRAGMENT_SIZE[4], ({ bytes }, offset, length) => {
    fragments.push(Buffer.from(bytes.subarray(offset, offset + length)));
  });
  fragmenter.cut(Buffer.concat([Buffer.alloc(7), packet]), 7, packet.length);
  return fragments;
}

/** Passes one batch to a node that knows the members 1 and 2. */
function receive(packets: readonly Buffer[], source = 0): { delivered: Buffer[]; dropped: number } {
  const outcome = { delivered: [] as Buffer[], dropped: 0 };
  const slab = new SlabPool(1 << 18, 1).take();
  slab.bytes.set(Buffer.concat(packets));
  const lengths = Uint32Array.from(packets, ({ length }) => length);
  let end = 0;
  const offsets = lengths.map((length) => (end += length) - length);
  new Reassembler(
    (node) => node <= 2,
    (batch) => {
      for (const [i, offset] of batch.offsets.subarray(0, batch.count).entries())
        outcome.delivered.push(Buffer.from(batch.slab.bytes.subarray(offset, offset + batch.lengths[i]!)));
    },
    () => outcome.dropped++,
  ).receive({ slab, count: packets.length, offsets, lengths, senders: lengths.map(() => source) });
  return outcome;
}

describe('fragments of a long packet', () => {
  const packet = randomBytes(1455);

  it('fit the smallest MTU, and give the packet back', () => {
    for (const length of [549, 1034, 1035, 1455, 65_507]) {
      const whole = randomBytes(length);
      const fragments = cut(whole);
      assert.equal(Math.max(...fragments.map(({ length }) => length)), 576 - 28);
      assert.deepEqual(receive(fragments), { delivered: [whole], dropped: 0 });
    }
    assert.deepEqual(cut(randomBytes(548)), []);
  });

  it('are hold cancels for no ring, which other daemons ignore', () => {
    const start = '70c00305' + '00' + '02000000' + '00000000' + '00'.repeat(12);
    for (const fragment of cut(packet, 2)) assert.equal(fragment.toString('hex', 0, 25), start);
  });

  it('may be mixed with those of other senders and with whole packets', () => {
    const [other, before, after] = [randomBytes(1455), Buffer.from('before'), Buffer.from('after')];
    const mixed = cut(packet).flatMap((fragment, i) => [fragment, cut(other, 2)[i]!]);
    assert.deepEqual(receive([before, ...mixed, after]).delivered, [packet, other, before, after]);
  });

  it('give nothing if one is missing, out of order, too long or of another packet', () => {
    const [a, b, c] = cut(packet) as [Buffer, Buffer, Buffer];
    const foreign = Buffer.from(b);
    foreign[25]!++;
    const long = Buffer.concat([c, Buffer.alloc(1)]);
    for (const fragments of [
      [a, c],
      [b, c],
      [a, c, b],
      [a, b, long],
      [a, foreign, c],
    ]) {
      const { delivered, dropped } = receive(fragments);
      assert.deepEqual(delivered, []);
      assert.ok(dropped > 0);
    }
    assert.deepEqual(receive([a, b, c, c]).delivered, [packet]);
  });

  it('are dropped if their sender is no member, or not the node at their address', () => {
    assert.deepEqual(receive(cut(packet, 3)), { delivered: [], dropped: 3 });
    assert.deepEqual(receive(cut(packet, 1), 2), { delivered: [], dropped: 3 });
  });
});
