/**
 * A root hook for mocha that removes the tests whose titles lack `$TEST_TITLE`. Unlike with `--grep`, suites that start
 * their scenarios in the background see what is left.
 */
const title = process.env.TEST_TITLE ?? '';
delete process.env.TEST_TITLE;

export const mochaHooks = {
  beforeAll() {
    const prune = (suite) => {
      suite.tests = suite.tests.filter((test) => test.fullTitle().includes(title));
      suite.suites.forEach(prune);
    };
    prune(this.test.parent);
  },
};
