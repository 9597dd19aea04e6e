import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { GcPacer } from '../dist/storage/memory/gc-pacer.js';

const MIB = 1024 * 1024;

/** Writes 1,000 MiB, of which a tenth becomes garbage on a heap with 40 MiB of live data. */
function written(
  storeMib: (writtenMib: number) => number,
  nodeMib = 4096,
): { collections: number; peakMib: number } {
  let [heapMib, peakMib, collections] = [40, 0, 0];
  const pacer = new GcPacer(
    () => heapMib * MIB,
    () => void ((heapMib = 40), collections++),
    () => nodeMib * MIB,
  );
  for (let mib = 1; mib <= 1000; mib++) {
    peakMib = Math.max(peakMib, (heapMib += 0.1));
    pacer.allocated(MIB, storeMib(mib) * MIB);
  }
  return { collections, peakMib };
}

describe('the pacer of garbage collections', () => {
  it('leaves a small store to V8', () => assert.equal(written(() => 20).collections, 0));

  it('paces the same store in a small node', () => assert.ok(written(() => 20, 256).peakMib < 80));

  it('keeps the heap below twice its live size', () => {
    const { collections, peakMib } = written(() => 150);
    assert.ok(peakMib < 80 && collections <= 5, `${collections} collections, ${peakMib} MiB`);
  });

  it('collects a logarithmic number of times while a store loads', () => {
    const { collections } = written((mib) => mib);
    assert.ok(collections >= 10 && collections <= 20, `${collections}`);
  });

  it('makes this version of V8 collect', () => {
    const module = import.meta.resolve('../dist/storage/memory/gc-pacer.js');
    const program = `const { promptCollection } = await import('${module}');
      const garbage = new WeakRef({});
      const pause = () => new Promise((resolve) => setTimeout(resolve, 100));
      await pause();
      promptCollection();
      // Each deref keeps its target alive for the rest of the turn.
      for (let turn = 0; turn < 600; turn++) if ((await pause(), garbage.deref()) === undefined) process.exit();
      process.exit(1);`;
    execFileSync(process.execPath, ['--no-memory-reducer', '--input-type=module', '--eval', program]);
  });
});
