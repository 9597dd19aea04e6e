import assert from 'node:assert/strict';
import { SortedKeys } from '../dist/database/sorted-keys.js';

describe('SortedKeys', () => {
  it('finds the keys of a prefix while its blocks split and empty', () => {
    const scattered = Array.from({ length: 3000 }, (_, n) => `${(n * 7919) % 3000}`);
    const [sorted, model] = [new SortedKeys(), new Set<string>()];
    for (const [step, key] of [...scattered, ...scattered.toSorted(), ...scattered].entries()) {
      if (model.delete(key)) sorted.remove(key);
      else {
        model.add(key);
        sorted.add(key);
      }
      if (step % 250 !== 249) continue;
      for (const prefix of ['', '1', '25', key, 'z'])
        assert.deepEqual(
          sorted.startingWith(prefix),
          [...model].filter((each) => each.startsWith(prefix)).sort(),
        );
    }
  });
});
