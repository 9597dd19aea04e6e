import assert from 'node:assert/strict';
import { deflateSync } from 'node:zlib';
import fc from 'fast-check';
import { SlabPool } from '@coterie/sdk';
import { Arrivals } from '../dist/arrivals.js';
import { Compression } from '../dist/compression.js';
import { Drops } from '../dist/drops.js';
import { FrameMemory } from '../dist/frame-memory.js';
import { FrameWindow } from '../dist/frame-window.js';
import { IncomingFrames } from '../dist/incoming-frames.js';
import { DATA_HEADER, DataField, faultOf, writeDataHeader } from '../dist/packet.js';
import { clock } from './system-time.js';
import { frame } from './knet-node.js';

/** Frames that node 1 sends and node 3 receives. */
class Inlet {
  readonly drops = new Drops();
  readonly got: Buffer[] = [];
  readonly compression = new Compression(clock);
  private readonly arrivals = new Arrivals(({ slab, count, offsets, lengths }) => {
    for (let i = 0; i < count; i++) {
      this.got.push(Buffer.from(slab.bytes.subarray(offsets[i]!, offsets[i]! + lengths[i]!)));
    }
  });
  readonly frames = new IncomingFrames(1, {
    ownId: 3,
    arrivals: this.arrivals,
    memory: new FrameMemory(),
    compression: this.compression,
    drops: this.drops,
  });
  private readonly pool = new SlabPool(70_000, 1);

  take(packet: Uint8Array): void {
    const slab = this.pool.take();
    slab.bytes.set(packet, 5);
    if (faultOf(slab.bytes, 5, packet.length) === undefined) this.frames.take(slab, 5, packet.length);
    slab.release();
    this.arrivals.deliver();
  }
}

function cut(number: number, bytes: Uint8Array, size: number, compression = 0): Uint8Array[] {
  const count = Math.ceil(bytes.length / size);
  return Array.from({ length: count }, (_, index) => {
    const part = bytes.subarray(index * size, (index + 1) * size);
    const packet = new Uint8Array(DATA_HEADER + part.length);
    writeDataHeader(packet, 0, 1, number, compression, true, count, count === 1 ? 0 : index + 1);
    packet.set(part, DATA_HEADER);
    return packet;
  });
}

/** Returns fragment `part` of frame 1, which has `count` fragments and is no Totem packet. */
function fragment(part: number, count: number, size: number): Uint8Array {
  const packet = new Uint8Array(DATA_HEADER + size).fill(part + 1);
  writeDataHeader(packet, 0, 1, 1, 0, true, count, part);
  return packet;
}

/** Returns the lengths of the frames that these packets yield, and the number of drops for each reason. */
function outcomeOf(...packets: Uint8Array[]): object {
  const inlet = new Inlet();
  for (const packet of packets) inlet.take(packet);
  const drops = [...inlet.drops.snapshot()].filter(([, count]) => count > 0);
  const reasons = Object.fromEntries(drops.map(([name, count]) => [name.split('.')[1], count]));
  return { lengths: inlet.got.map(({ length }) => length), ...reasons };
}

const runs = { seed: 1, numRuns: 150 } as const;

describe('frames of knet', () => {
  it('are delivered whole and once, or not at all, in whatever order their packets arrive', () => {
    const some = fc.array(
      fc.record({ length: fc.integer({ min: 17, max: 9000 }), size: fc.integer({ min: 40, max: 1458 }) }),
      { minLength: 1, maxLength: 12 },
    );
    const fates = fc.infiniteStream(
      fc.record({ order: fc.nat(1000), copies: fc.constantFrom(1, 1, 1, 1, 0, 2) }),
    );
    fc.assert(
      fc.property(some, fc.integer({ min: 1, max: 65_535 }), fates, (frames, first, fate) => {
        const inlet = new Inlet();
        const sent = frames.map(({ length }, index) => frame(index, length, 0));
        const complete = new Set<number>();
        const packets = sent.flatMap((bytes, index) => {
          const number = ((first + index - 1) % 65_535) + 1;
          const parts = cut(number, bytes, Math.max(frames[index]!.size, Math.ceil(bytes.length / 254)));
          const kept = parts.flatMap((packet) => {
            const { order, copies } = fate.next().value;
            return Array.from({ length: copies }, () => ({ order, packet }));
          });
          if (new Set(kept.map(({ packet }) => packet)).size === parts.length) complete.add(index);
          return kept;
        });
        packets.sort((a, b) => a.order - b.order);
        for (const { packet } of packets) inlet.take(packet);
        const numbers = inlet.got.map((bytes) => bytes.readUInt32LE(13));
        assert.deepEqual(new Set(numbers), complete);
        assert.equal(numbers.length, complete.size, 'one came twice');
        for (const bytes of inlet.got) assert.ok(bytes.equals(sent[bytes.readUInt32LE(13)]!));
      }),
      runs,
    );
  });

  it('never cause an exception, whatever bytes are in their packets', () => {
    const inlet = new Inlet();
    const damage = fc.array(fc.tuple(fc.nat(30), fc.nat(255)), { maxLength: 6 });
    fc.assert(
      fc.property(fc.nat(300), damage, fc.nat(1600), (number, changes, length) => {
        for (const packet of cut(number, frame(number, 4000, 0), 1458)) {
          for (const [place, value] of changes) packet[place] = value;
          inlet.take(packet.subarray(0, length));
        }
      }),
      { ...runs, numRuns: 1000 },
    );
  });

  it('are discarded once 32 newer ones have begun, and do not begin again', () => {
    const inlet = new Inlet();
    const [one, two] = cut(1, frame(1, 2000, 0), 1458);
    inlet.take(one!);
    for (let number = 2; number <= 33; number++) inlet.take(cut(number, frame(number, 2000, 0), 1458)[0]!);
    inlet.take(two!);
    inlet.take(one!);
    assert.equal(inlet.got.length, 0);
    assert.equal(inlet.drops.get('rx_dropped.incomplete'), 1);
    assert.equal(inlet.drops.get('rx_dropped.late'), 2);
  });

  it('are assembled while fewer than 32 newer ones have arrived', () => {
    const [first, last] = cut(100, frame(1, 2000, 0), 1458);
    const whole = (number: number): Uint8Array => cut(number, frame(2, 50, 0), 1458)[0]!;
    assert.deepEqual(outcomeOf(first!, whole(131), last!), { lengths: [50, 2000] });
    assert.deepEqual(outcomeOf(first!, whole(132), last!), { lengths: [50], late: 1 });
    assert.deepEqual(outcomeOf(whole(4000), whole(100)), { lengths: [50, 50] });
  });

  it('are delivered once if each packet arrives twice', () => {
    const [one, two] = cut(1, frame(1, 2000, 0), 1458) as [Uint8Array, Uint8Array];
    assert.deepEqual(outcomeOf(one, one, two, two, one), { lengths: [2000], double: 3 });
  });

  it('are not mixed with fragments from before a restart of their sender', () => {
    const [before, after] = [1, 2].map((content) => cut(7, frame(content, 2000, 0), 1458));
    const farAhead = cut(20_000, frame(3, 50, 0), 1458)[0]!;
    for (const restart of [(inlet: Inlet) => inlet.frames.forget(), (inlet: Inlet) => inlet.take(farAhead)]) {
      const inlet = new Inlet();
      inlet.take(before![0]!);
      restart(inlet);
      for (const packet of after!.toReversed()) inlet.take(packet);
      assert.deepEqual(inlet.got.at(-1), frame(2, 2000, 0));
      assert.equal(inlet.drops.get('rx_dropped.incomplete'), 1);
    }
  });

  it('are neither mixed with nor blocked by a fragment from before the numbers wrapped around', () => {
    for (const number of [7 + 0x8000 + 32, 7 + 0x1_0000]) {
      const inlet = new Inlet();
      inlet.take(cut(7, frame(1, 2000, 0), 1458)[0]!);
      for (let token = 1000; token < number; token += 1000) inlet.take(cut(token, frame(2, 50, 0), 1458)[0]!);
      for (const packet of cut(number & 0xffff, frame(3, 2000, 0), 1458)) inlet.take(packet);
      assert.ok(inlet.got.at(-1)!.equals(frame(3, 2000, 0)), `${number}`);
    }
  });

  it('are dropped if their header names another channel or an impossible fragment', () => {
    const otherChannel = fragment(0, 1, 10);
    otherChannel[DataField.channel] = 1;
    assert.deepEqual(outcomeOf(otherChannel), { lengths: [], channel: 1 });
    assert.deepEqual(outcomeOf(fragment(0, 0, 10), fragment(0, 2, 10), fragment(3, 2, 10)), {
      lengths: [],
      fragment: 3,
    });
    assert.deepEqual(outcomeOf(fragment(1, 1, 10)), { lengths: [10] });
  });

  it('are not assembled from fragments whose counts or sizes do not fit together', () => {
    const REFUSED = { lengths: [], fragment: 1 };
    assert.deepEqual(outcomeOf(fragment(1, 2, 10), fragment(2, 3, 10)), REFUSED);
    assert.deepEqual(outcomeOf(fragment(1, 3, 10), fragment(2, 3, 9), fragment(3, 3, 5)), REFUSED);
    for (const order of ['slice', 'toReversed'] as const) {
      const withLast = (size: number): unknown =>
        outcomeOf(...[fragment(1, 2, 10), fragment(2, 2, size)][order]());
      assert.deepEqual([withLast(10), withLast(11)], [{ lengths: [20] }, REFUSED]);
    }
  });

  it('are assembled up to 65,536 bytes, in either order', () => {
    for (const order of ['slice', 'toReversed'] as const) {
      const ofSizes = (first: number, last: number): unknown =>
        outcomeOf(...[fragment(1, 2, first), fragment(2, 2, last)][order]());
      assert.deepEqual(ofSizes(65_535, 1), { lengths: [65_536] });
      assert.deepEqual(ofSizes(65_535, 2), { lengths: [], fragment: 1 });
    }
    assert.deepEqual(outcomeOf(fragment(1, 3, 32_768)), { lengths: [], fragment: 1 });
    assert.deepEqual(outcomeOf(fragment(2, 2, 65_537)), { lengths: [], fragment: 1 });
  });

  it('keep their first fragment while the memory of other frames is reused', () => {
    const inlet = new Inlet();
    const [first, last] = cut(1, frame(1, 2000, 0), 1458);
    inlet.take(first!);
    for (let number = 2; number < 32; number++)
      for (const packet of cut(number, frame(number, 60_000, 0), 30_000)) inlet.take(packet);
    inlet.take(last!);
    assert.deepEqual(inlet.got.at(-1), frame(1, 2000, 0));
  });

  it('are decompressed if they were compressed with zlib, up to the largest size of a frame', () => {
    const inlet = new Inlet();
    const bytes = frame(1, 60_000, 0);
    for (const packet of cut(1, deflateSync(bytes), 30, 1)) inlet.take(packet);
    assert.deepEqual(inlet.got, [bytes]);
    inlet.take(cut(2, deflateSync(new Uint8Array(65_537)), 1000, 1)[0]!);
    inlet.take(cut(3, bytes.subarray(0, 100), 1000, 2)[0]!);
    assert.equal(inlet.got.length, 1);
    assert.equal(inlet.drops.get('rx_dropped.compression'), 2);
  });

  it('are delivered if they are for this node or for all', () => {
    const inlet = new Inlet();
    for (const target of [0, 3, 2]) inlet.take(cut(target + 1, frame(target, 50, target), 1458)[0]!);
    assert.deepEqual(inlet.got, [frame(0, 50, 0), frame(3, 50, 3)]);
    assert.equal(inlet.drops.get('rx_dropped.target'), 1);
  });
});

describe('the window of frames', () => {
  /** Admits a frame and marks it as whole. */
  function take(window: FrameWindow, number: number): boolean {
    const isNew = window.admit(number) !== 'double';
    if (isNew) window.mark(number);
    return isNew;
  }

  it('admits each number once, also where the numbers wrap around', () => {
    const window = new FrameWindow();
    for (let i = 0, number = 60_000; i < 20_000; i++, number = (number + 1) & 0xffff || 1) {
      assert.ok(take(window, number));
      assert.ok(!take(window, number));
      if (i > 4000) assert.ok(!take(window, (number - 3999) & 0xffff || 1));
    }
  });

  it('remembers a frame until the newest one is more than 4096 ahead of it or behind it', () => {
    const isNewAfter = (newest: number): boolean => {
      const window = new FrameWindow();
      for (const number of [5000, newest]) take(window, number);
      return take(window, 5000);
    };
    const distances = [-4097, -4096, 4096, 4097];
    assert.deepEqual(
      distances.map((distance) => isNewAfter(5000 + distance)),
      [true, false, false, true],
    );
  });

  it('admits a late frame whose slot an older frame has used, and does not move back for it', () => {
    const window = new FrameWindow();
    for (const number of [1, 2, 3, 4000, 8000, 8195, 8193, 8194, 4100])
      assert.ok(take(window, number), `${number}`);
    assert.equal(window.age(8000), 195);
    assert.ok(!take(window, 8195));
  });

  it('admits all numbers again once it has forgotten them', () => {
    const window = new FrameWindow();
    for (const number of [100, 101]) take(window, number);
    window.forget();
    for (const number of [101, 100]) assert.ok(take(window, number));
  });

  it('starts again with a number that is far from all others', () => {
    const window = new FrameWindow();
    for (const number of [100, 101, 5000, 101]) assert.ok(take(window, number), `${number}`);
    assert.ok(!take(window, 101));
  });
});
