import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { listingsOf } from '@coterie/test-support/manual/manual';
import { Workshop } from '@coterie/test-support/projects/workshop';

describe('The guide to plugins', function () {
  this.timeout(120_000);
  let workshop: Workshop;

  before(() => (workshop = new Workshop()));
  after(() => workshop.remove());

  it('turns a generated service into one that builds and passes its test', () => {
    const project = workshop.generate('service', '@acme/tax');
    for (const { language, file, code } of listingsOf('docs/building/plugins.md')) {
      const path = language === 'json' ? 'config.schema.json' : file;
      if (path !== undefined) writeFileSync(join(project, path), code);
    }
    workshop.run(project, 'tsc', '-b', '.', 'test');
    assert.match(workshop.run(project, 'mocha', 'dist-test/**/*.test.js'), /configured tax[^]* 1 passing /);
  });
});
