import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import type { Node } from '../dist/client.js';
import { claimPrefix, defaultPrefixOf } from '../dist/default-prefix.js';

const limitOf = (hits: number) => () => hits;

describe('The default prefix of a rate limiter', () => {
  it('is the same only for the same window, and the same number or source code', () => {
    assert.equal(defaultPrefixOf(1000, 5), defaultPrefixOf(1000, '5'));
    assert.equal(defaultPrefixOf(1000, limitOf(5)), defaultPrefixOf(1000, limitOf(6)));
    const prefixes = [5, 6, () => 5, () => 6].flatMap((limit) =>
      [1000, 2000].map((ms) => defaultPrefixOf(ms, limit)),
    );
    assert.equal(new Set(prefixes).size, 8);
  });

  it('is short, because each stored count contains it', () => {
    assert.equal(defaultPrefixOf(1000, 5), '1000-5');
    assert.match(defaultPrefixOf(1000, limitOf(5)), /^1000-[\w-]{8}$/);
  });

  /** Whether a limiter on the second node is refused after one on the first has claimed the same prefix. */
  function collides(first: object, second: object, limits: unknown[] = [limitOf(5), limitOf(6)]): boolean {
    // The claims for daemons last as long as the process.
    const prefix = randomUUID();
    assert.equal(claimPrefix(first as Node, prefix, limits[0]), undefined);
    return claimPrefix(second as Node, prefix, limits[1]) !== undefined;
  }

  it('belongs to one function on each member', () => {
    for (const member of [() => ({ open() {} }), () => Promise.resolve()]) {
      const same = member();
      assert.deepEqual([collides(same, same), collides(same, member())], [true, false]);
    }
  });

  it('belongs to one function on each daemon, whichever object names that daemon', () => {
    assert.equal(collides({}, {}), true);
    for (const option of ['path', 'runDir']) {
      assert.equal(collides({ [option]: '/a' }, { [option]: '/a' }), true);
      assert.equal(collides({ [option]: '/a' }, { [option]: '/b' }), false);
    }
  });

  it('may be shared by limiters with the same function, or with numbers', () => {
    const limit = limitOf(5);
    assert.deepEqual([collides({}, {}, [limit, limit]), collides({}, {}, [5, '5'])], [false, false]);
  });
});
