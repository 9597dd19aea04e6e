import assert from 'node:assert/strict';
import { createRequire } from 'node:module';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { join } from '@coterie/member';
import { freePorts } from '../../dist/free-ports.js';

/** How often a program joins and leaves. */
const CYCLES = Number(process.env['COTERIE_CYCLES'] ?? 20);
/** Bytes that may stay behind for each time: more would be a leak of whole objects. */
const ALLOWANCE = 5000;
/** How often it does so before the measurement, because that brings code into memory. */
const FIRST = 20;
/** Bytes of code that may come later. */
const CODE = 1_000_000;
/** Stopped timers keep what belongs to them for up to ten seconds. */
const TIMEOUT_MS = 11_000;

setFlagsFromString('--expose-gc');
const collectGarbage = runInNewContext('gc') as () => void;

describe('a member that has been closed', function () {
  this.timeout(40_000 + CYCLES * 1000);

  async function cycle(thread: 'worker' | 'program'): Promise<void> {
    const [port] = await freePorts(1);
    const members = { 1: { ring0_addr: '127.0.0.1', ring0_port: port! } };
    await using _ = await join({ cluster: 'once', members, node: 1, key: false, thread });
  }

  /** What keeps the process alive once the pending immediates have run. One that repeats lets the test time out. */
  async function handles(): Promise<string[]> {
    do await new Promise((resolve) => setTimeout(resolve, 1));
    while (process.getActiveResourcesInfo().includes('Immediate'));
    return process.getActiveResourcesInfo().sort();
  }

  /** Bytes that are in use after garbage collection. */
  async function used(): Promise<number> {
    await new Promise((resolve) => setTimeout(resolve, TIMEOUT_MS));
    // One collection does not free all garbage.
    for (let least = Infinity; ;) {
      collectGarbage();
      const { heapUsed } = process.memoryUsage();
      if (heapUsed >= least) return least;
      least = heapUsed;
      await new Promise((resolve) => setTimeout(resolve, 20));
    }
  }

  for (const thread of ['program', 'worker'] as const) {
    it(`leaves no handle behind (thread: ${thread})`, async () => {
      await cycle(thread);
      const before = await handles();
      await cycle(thread);
      assert.deepEqual(await handles(), before);
    });
  }

  it(`leaves no memory behind, ${CYCLES} times`, async () => {
    for (let i = 0; i < FIRST; i++) await cycle('program');
    const before = await used();
    for (let i = 0; i < CYCLES; i++) await cycle('program');
    const growth = (await used()) - before;
    assert.ok(growth < CODE + CYCLES * ALLOWANCE, `${growth} bytes more after ${CYCLES} times`);
  });

  it('can come from a CommonJS program', () => {
    const require = createRequire(import.meta.url);
    assert.equal(typeof (require('@coterie/member') as { join: unknown }).join, 'function');
  });
});
