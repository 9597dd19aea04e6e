import assert from 'node:assert/strict';
import { setImmediate } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { openSealer } from '../dist/index.js';

describe('key changes', function () {
  this.timeout(60_000);

  it('do not leak memory', async () => {
    setFlagsFromString('--expose-gc');
    const collect = runInNewContext('gc') as () => void;
    const from = new Uint8Array(2048);
    const to = new Uint8Array(4096);
    const packets = { count: 1, offsets: Uint32Array.of(0), lengths: Uint32Array.of(1400) };
    const sealed = { count: 0, offsets: new Uint32Array(1), lengths: new Uint32Array(1) };

    /** The memory of the process in bytes after ten thousand more changes. */
    const change = async (): Promise<number> => {
      for (let i = 0; i < 10_000; i++) {
        const sealer = openSealer({ cipher: 'aes256', hash: 'sha256' }, new Uint8Array(256).fill(i));
        sealer.seal(from, packets, to, 0, sealed);
        sealer.open(to, sealed);
        sealer.wipe();
      }
      collect();
      await setImmediate();
      return process.memoryUsage.rss();
    };

    // The first changes allocate memory that all later ones use, so they do not count.
    await change();
    const before = await change();
    const growth = (await change()) - before;
    // A leak of one OpenSSL context for each key would exceed this limit.
    assert.ok(growth < 4 * 1024 * 1024, `${growth} bytes more`);
  });
});
