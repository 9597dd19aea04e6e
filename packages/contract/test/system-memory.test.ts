import assert from 'node:assert/strict';
import { cgroupLimit } from '../dist/system/cgroup-limit.js';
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

describe('the memory limit of a cgroup', () => {
  const limitWith = (files: Record<string, string>): number =>
    cgroupLimit((path) => files[path.replace('/sys/fs/cgroup', '')]);

  it('is the lowest of its ancestors with cgroup v2', () => {
    const files = {
      '/proc/self/cgroup': '0::/pods/a/b\n',
      '/pods/a/b/memory.max': 'max\n',
      '/pods/a/memory.max': '500\n',
    };
    assert.equal(limitWith({ ...files, '/pods/memory.max': '900\n' }), 500);
    assert.equal(limitWith({}), Infinity);
  });

  it('is found in a container with cgroup v1, which does not see its own path', () => {
    const stat = 'cache 1\nhierarchical_memory_limit 700\n';
    assert.equal(
      limitWith({ '/proc/self/cgroup': '4:memory:/docker/abc\n0::/\n', '/memory/memory.stat': stat }),
      700,
    );
  });
});
