import assert from 'node:assert/strict';
import { memoryLimitsOf } from '../dist/system/system-memory.js';

const MIB = 1024 * 1024;

describe('the memory of a node', () => {
  const readings = { heapSizeLimit: 448 * MIB, options: '', constrained: undefined, total: 8192 * MIB };

  it('is the old generation of its heap', () => {
    const heapOf = (options: string, heapSizeLimit = 448 * MIB): number =>
      memoryLimitsOf({ ...readings, options, heapSizeLimit }).heapBytes / MIB;
    assert.equal(heapOf('--max-old-space-size=300 --max_old_space_size=256'), 256);
    assert.equal(heapOf('', 4288 * MIB), 4096);
    assert.equal(heapOf('--max-old-space-size=4096'), 336);
  });

  it('is the limit of its container, if there is one', () => {
    const sizes = [undefined, 0, 2 ** 64, 512 * MIB].map(
      (constrained) => memoryLimitsOf({ ...readings, constrained }).processBytes / MIB,
    );
    assert.deepEqual(sizes, [8192, 8192, 8192, 512]);
  });
});
