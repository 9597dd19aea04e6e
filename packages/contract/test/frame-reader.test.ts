import assert from 'node:assert/strict';
import * as fc from 'fast-check';
import { FrameReader, ID_AT, REQUEST_HEADER, SIZE_AT } from '@coterie/contract/client';
import { BlockPool } from '@coterie/contract/internal';

function frame(id: number, body: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(REQUEST_HEADER + body.length);
  const view = new DataView(bytes.buffer);
  view.setInt32(ID_AT, id, true);
  view.setInt32(SIZE_AT, bytes.length, true);
  bytes.set(body, REQUEST_HEADER);
  return bytes;
}

function readAll(reader: FrameReader, chunk: Uint8Array, lent = false): Uint8Array[] {
  const frames: Uint8Array[] = [];
  reader.push(chunk, lent);
  while (reader.next()) {
    const { view, offset, length } = reader;
    frames.push(new Uint8Array(view.buffer, view.byteOffset + offset, length));
  }
  return frames;
}

describe('FrameReader', () => {
  it('finds the same frames however the stream is cut', () => {
    const bodies = fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 8 });
    fc.assert(
      fc.property(bodies, fc.array(fc.integer({ min: 1, max: 50 }), { minLength: 1 }), (given, cuts) => {
        const sent = given.map((body, id) => frame(id, body));
        const stream = Buffer.concat(sent);
        const reader = new FrameReader(REQUEST_HEADER, 100);
        const found: Uint8Array[] = [];
        for (let at = 0, i = 0; at < stream.length; i++) {
          const end = at + cuts[i % cuts.length]!;
          // A copy of its own per chunk: a frame must not refer to memory that is not its chunk's.
          found.push(...readAll(reader, Uint8Array.from(stream.subarray(at, end))));
          at = end;
        }
        assert.deepEqual(found, sent);
        assert.equal(reader.fault, undefined);
      }),
    );
  });

  it('returns frames that stay as they are when a lent chunk is overwritten', () => {
    const bodies = fc.array(fc.uint8Array({ maxLength: 60 }), { maxLength: 12 });
    fc.assert(
      fc.property(bodies, fc.array(fc.integer({ min: 1, max: 200 }), { minLength: 1 }), (given, cuts) => {
        const sent = given.map((body, id) => frame(id, body));
        const stream = Buffer.concat(sent);
        const reader = new FrameReader(REQUEST_HEADER, 100);
        const memory = Buffer.alloc(200);
        const found: Uint8Array[] = [];
        for (let at = 0, i = 0; at < stream.length; i++) {
          const length = stream.copy(memory, 0, at, at + cuts[i % cuts.length]!);
          found.push(...readAll(reader, memory.subarray(0, length), true));
          memory.fill(0xee);
          at += length;
        }
        assert.deepEqual(found, sent);
      }),
    );
  });

  it('lets no frame of a lent chunk keep more than 64 KiB in memory, or its own size', () => {
    const sent = [1000, 70_000, ...Array<number>(200).fill(1000)].map((n, id) =>
      frame(id, new Uint8Array(n)),
    );
    const found = readAll(new FrameReader(REQUEST_HEADER, 100_000), Buffer.concat(sent), true);
    assert.deepEqual(found, sent);
    for (const { buffer, length } of found) assert.ok(buffer.byteLength <= Math.max(64 * 1024, length));
  });

  it('returns the frames of a lent chunk that come before an impossible one', () => {
    for (const size of [0, -16, 3, 2 ** 31 - 1]) {
      const [good, bad] = [frame(1, Uint8Array.of(7)), frame(2, new Uint8Array(20))];
      new DataView(bad.buffer).setInt32(SIZE_AT, size, true);
      const reader = new FrameReader(REQUEST_HEADER, 100);
      assert.deepEqual(readAll(reader, Buffer.concat([good, bad]), true), [good]);
      assert.equal(reader.fault, `a frame of ${size} bytes: 16 to 100 are allowed`);
    }
  });

  it('puts frames that span chunks into the same block of its pool', () => {
    const reader = new FrameReader(REQUEST_HEADER, 100, new BlockPool());
    const blocks = [50, 30].map((size) => {
      const sent = frame(size, new Uint8Array(size).fill(size));
      readAll(reader, sent.subarray(0, 20));
      const found = readAll(reader, sent.subarray(20));
      assert.deepEqual(found, [sent]);
      return found[0]!.buffer;
    });
    assert.equal(blocks[0], blocks[1]);
  });

  it('reads whole frames where they lie', () => {
    const chunk = Buffer.concat([frame(1, new Uint8Array(3)), frame(2, new Uint8Array(4))]);
    for (const found of readAll(new FrameReader(REQUEST_HEADER, 100), chunk)) {
      assert.equal(found.buffer, chunk.buffer);
    }
  });

  for (const size of [-1, -(2 ** 31), 0, 15, 23, 101, 2 ** 31 - 1]) {
    it(`stops for good at a frame of ${size} bytes`, () => {
      const bad = new Uint8Array(24);
      new DataView(bad.buffer).setInt32(SIZE_AT, size, true);
      for (const cut of [0, 3, 24]) {
        const reader = new FrameReader(24, 100);
        readAll(reader, bad.slice(0, cut));
        assert.deepEqual(readAll(reader, bad.slice(cut)), []);
        assert.equal(reader.fault, `a frame of ${size} bytes: 24 to 100 are allowed`);
        assert.deepEqual(readAll(reader, frame(1, new Uint8Array(20))), []);
      }
    });
  }
});
