import assert from 'node:assert/strict';
import { copyFileSync } from 'node:fs';
import { join } from 'node:path';
import { ROOT } from '@coterie/test-support';
import { ManualProject } from '@coterie/test-support/manual/manual-project';

describe('The project of the manual', function () {
  this.timeout(600_000);
  let project: ManualProject;

  beforeEach(() => (project = new ManualProject()));
  afterEach(() => project.remove());

  /** Returns the number of tests in a file, which all have to pass. */
  function passes(file: string): number {
    return Number(/^# pass (\d+)$/m.exec(project.node('--test', '--test-reporter=tap', file))?.[1]);
  }

  it('has recipes that do what their page says', () => {
    project.compile();
    copyFileSync(join(ROOT, 'test/simulation/manual-recipes.mjs'), project.path('recipes.mjs'));
    assert.equal(passes('recipes.mjs'), 10);
    assert.equal(passes('dist/news.test.js'), 1);
    assert.equal(passes('dist/limiter.test.js'), 1);
  });

  for (const when of ['before', 'after'])
    it(`passes its own tests ${when} the upgrade`, () => {
      if (when === 'after') project.upgrade();
      project.compile();
      assert.equal(passes('dist/stock.test.js'), 2);
      assert.ok(passes('dist/conformance.test.js') > 5);
    });
});
