import assert from 'node:assert/strict';
import { files, text } from '@coterie/test-support/sources';

describe('the sources of the product', () => {
  it('make folders with makeFolder of the SDK, because a recursive mkdir of Node.js can spin', () => {
    const recursive = files(/^(packages|examples)\/[^/]+\/(src|bin)\/.*\.[jt]s$/).filter((path) =>
      /\bmkdir(Sync)?\([^;]*recursive: true/.test(text(path)),
    );
    assert.deepEqual(recursive, []);
  });
});
