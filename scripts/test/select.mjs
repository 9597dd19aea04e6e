/**
 * A root hook for mocha that removes the tests which are not selected. Unlike `--grep`, it has titles for each file,
 * and suites that start their scenarios in the background see what is left.
 */
import { sourceOf } from './plan.mjs';

/** @type {{ files: import('./plan.mjs').Selection[], title?: string }} */
const { files, title = '' } = JSON.parse(process.env.TEST_SELECTION);
delete process.env.TEST_SELECTION;

export const mochaHooks = {
  beforeAll() {
    const titlesOf = new Map(files.map(({ path, titles = [''] }) => [path, titles]));
    const unmatched = new Set(files.flatMap(({ path, titles = [] }) => titles.map((t) => `${path}: ${t}`)));
    const isSelected = (test) => {
      const path = sourceOf(test.file);
      const matching = titlesOf.get(path).filter((part) => test.fullTitle().includes(part));
      for (const part of matching) unmatched.delete(`${path}: ${part}`);
      return matching.length > 0 && test.fullTitle().includes(title);
    };
    const prune = (suite) => {
      suite.tests = suite.tests.filter(isSelected);
      suite.suites.forEach(prune);
    };
    prune(this.test.parent);
    if (unmatched.size > 0) throw new Error(`No test has such a title:\n${[...unmatched].join('\n')}`);
  },
};
