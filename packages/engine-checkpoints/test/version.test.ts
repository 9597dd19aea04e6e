import assert from 'node:assert/strict';
import { cluster } from '@coterie/testkit';
import { firstVersion } from '../dist/version.js';
import { Program, plugin, settled } from './program.js';

const YEAR = 365 * 24 * 3_600_000;

describe('versions', () => {
  it('grow when all nodes and folders are replaced, although one clock was far ahead', async () => {
    const versions: number[] = [];
    for (const [elapsed, error] of [
      [0, YEAR],
      [60_000, 0],
    ] as const) {
      const c = cluster({ nodes: 3, plugins: [plugin] });
      c.start();
      for (const { id, process } of c.nodes) process.wallOffset = 4 * YEAR + elapsed + (id === 2 ? error : 0);
      await settled(c);
      const program = new Program(c, 1);
      versions.push((await program.set(await program.open('t'), 'k', 'v')) as number);
    }
    assert.ok(versions[1]! > versions[0]!, versions.join());
  });

  it('grow with the clock and stay safe integers to its end', () => {
    const values = [1, 2, 2 ** 32, 2 ** 32 + 1, 2 ** 33, 2 ** 36];
    for (let n = 1; n < values.length; n++)
      assert.ok(firstVersion(values[n]!) > firstVersion(values[n - 1]!));
    assert.ok(Number.isSafeInteger(firstVersion(Number.MAX_SAFE_INTEGER) + 2 ** 50));
  });
});
