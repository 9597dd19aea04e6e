import assert from 'node:assert/strict';
import { cgroupHeadroom, cgroupLimit } from '../dist/system/cgroup-memory.js';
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

  it('is found if cgroup v1 mounts the controller for memory with others, and only for that controller', () => {
    const limitFor = (controllers: string): number =>
      limitWith({
        '/proc/self/cgroup': `12:${controllers}:/app\n`,
        '/memory/app/memory.stat': 'hierarchical_memory_limit 700\n',
      });
    assert.deepEqual(['cpu,memory,hugetlb', 'name=memory'].map(limitFor), [700, Infinity]);
  });
});

describe('the memory that a cgroup can still allocate', () => {
  const headroomWith = (files: Record<string, string>): number =>
    cgroupHeadroom((path) => files[path.replace('/sys/fs/cgroup', '')]);

  const v2 = {
    '/proc/self/cgroup': '0::/pod/app\n',
    '/pod/app/memory.max': '512\n',
    '/pod/app/memory.high': 'max\n',
    '/pod/app/memory.current': '500\n',
    '/pod/app/memory.stat':
      'anon 100\nfile 390\nshmem 15\ninactive_file 300\nactive_file 75\nslab_reclaimable 10\n',
  };
  const v1 = {
    '/proc/self/cgroup': '4:memory:/pod/app\n0::/\n',
    '/memory/pod/app/memory.usage_in_bytes': '500\n',
    '/memory/pod/app/memory.stat':
      'active_file 1\nhierarchical_memory_limit 512\ntotal_cache 400\ntotal_inactive_file 300\ntotal_active_file 85\n',
  };

  it('includes its page cache, but not its shared memory', () => {
    assert.deepEqual([headroomWith(v1), headroomWith(v2)], [397, 397]);
  });

  it('is less if other cgroups have filled a parent', () => {
    const parentV2 = { '/pod/memory.max': '600\n', '/pod/memory.current': '590\n' };
    assert.equal(headroomWith({ ...v2, ...parentV2, '/pod/memory.stat': 'inactive_file 20\n' }), 30);
    const parentV1 = { '/memory/pod/memory.stat': 'hierarchical_memory_limit 600\ntotal_active_file 20\n' };
    assert.equal(headroomWith({ ...v1, ...parentV1, '/memory/pod/memory.usage_in_bytes': '590\n' }), 30);
  });

  it('ends where the kernel begins to throttle, and is unlimited without cgroups', () => {
    const throttled = ['200', '100'].map((high) => headroomWith({ ...v2, '/pod/app/memory.high': high }));
    assert.deepEqual([throttled, headroomWith({})], [[85, 0], Infinity]);
  });
});
