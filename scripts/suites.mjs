/**
 * The suites of `npm test` and `npm run test:NAME`: patterns of test files, with a mocha process for each. A test's
 * folder decides its suite. In a package, `test/simulation/` is for long runs of the simulated cluster,
 * `test/processes/` for tests that start daemons and other processes, and all else belongs to `npm test`.
 */
const quick = '{*.test.js,!(simulation|processes)/**/*.test.js}';

export const suites = {
  test: [
    `packages/{core,engine-*,testkit}/dist-test/${quick}`,
    `{packages/!(core|engine-*|testkit),examples/*}/dist-test/${quick}`,
    'test/dist-test/!(interop|faults|e2e|author|known-bugs|model|packaging|planted|simulation|install)/**/*.test.js',
  ],
  simulation: [
    '{packages,examples}/*/dist-test/simulation/**/*.test.js',
    'test/dist-test/{known-bugs,model,planted,simulation}/**/*.test.js',
  ],
  e2e: [
    'test/dist-test/e2e/tutorial.test.js',
    'test/dist-test/e2e/rings.test.js',
    '{packages,examples}/*/dist-test/processes/**/*.test.js',
    'test/dist-test/e2e/!(rings|tutorial).test.js',
    'test/dist-test/packaging/*.test.js',
    'test/dist-test/author/**/*.test.js',
  ],
  interop: [
    'test/dist-test/interop/@(interop|knet|knet-tools|mixed-ring).test.js',
    'test/dist-test/interop/!(interop|knet|knet-tools|mixed-ring).test.js',
  ],
  faults: ['test/dist-test/faults/*.test.js'],
  install: ['test/dist-test/install/**/*.test.js'],
};

const { e2e, interop, faults } = suites;
const [tutorial, rings, daemons, users, packaging, author] = e2e;
const [mixedRings, programs] = interop;

/** Their daemons keep all CPUs busy at a high priority, and would starve the processes of another suite. So they run alone. */
export const saturating = [...faults, mixedRings];

/** What `npm run test:slow` runs beside the simulations. Short suites come last, so that all end at about the same time. */
export const slow = [...saturating, users, programs, author, packaging, daemons, rings, tutorial];
