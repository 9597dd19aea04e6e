import assert from 'node:assert/strict';
import { BlockPool, WriteBuffer } from '@coterie/contract/internal';

const KIB = 1024;

describe('BlockPool', () => {
  it('keeps the last 8 MiB of the blocks that it gets back', () => {
    const pool = new BlockPool();
    const blocks = Array.from({ length: 10 }, () => pool.take(1000 * KIB));
    for (const block of blocks) pool.give(block);
    assert.equal(pool.take(1).bytes.length, 64 * KIB);
    const again = blocks.map(() => blocks.indexOf(pool.take(1024 * KIB)));
    assert.deepEqual(again, [9, 8, 7, 6, 5, 4, 3, 2, -1, -1]);
  });
});

describe('WriteBuffer', () => {
  it('uses a block again once the stream has sent all of it, and not before', () => {
    const callbacks: (() => void)[] = [];
    const stream = { write: (_: Uint8Array, written: () => void) => callbacks.push(written) };
    const buffer = new WriteBuffer(stream, new BlockPool(), () => undefined);
    const fillBlock = () => {
      buffer.makeRoom(1);
      for (let half = 0; half < 2; half++) {
        buffer.commit(32 * KIB);
        buffer.flush();
      }
      return buffer.block;
    };
    const first = fillBlock();
    callbacks.shift()!();
    assert.notEqual(fillBlock(), first);
    assert.equal(buffer.waiting, 96 * KIB);
    callbacks.shift()!();
    assert.equal(fillBlock(), first);
  });
});
