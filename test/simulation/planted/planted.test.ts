import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { ROOT_URL } from '@coterie/test-support';
import { bugs } from './bugs.js';
import { plant } from './patch.js';

const packages = new URL('packages/', ROOT_URL);

describe('The planted bugs', () => {
  it('have names of their own', () => {
    const names = bugs.map(({ name }) => name);
    assert.deepEqual(
      names.filter((name, i) => names.indexOf(name) !== i),
      [],
    );
  });

  for (const bug of bugs) {
    it(`can be planted: ${bug.name}`, () => {
      const source = readFileSync(new URL(bug.file, packages), 'utf8');
      assert.notEqual(plant(bug, source), source);
    });
  }

  it('say so when they are stale', () => {
    assert.throws(() => plant(bugs[0]!, 'something else'), /stale.* 0 times/);
    assert.throws(() => plant(bugs[0]!, bugs[0]!.find.repeat(2)), /stale.* 2 times/);
  });
});
