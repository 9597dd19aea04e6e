/** Test files that run many schedules of faults, or large ones, on the simulated cluster. */
const schedules =
  'broken-connections|campaign|cut-off|damaged-files|differing-nodelists|exhaustive|large-rings|link-campaign|long-messages|pool|replicate-entries|results|schedules|sim|simulated-ring|succession|wrap-around';
/** Test files that start daemons and other processes of packages, and wait for them. */
const processes =
  'class-of-service|coteried|development-cluster|full-disk|level-store|lifetime|member|netns|processes|register|renamed|slow-disk|supervise|unusable-paths';

/** The suites of `npm run test:NAME`, and of `npm test`: patterns of test files, with a mocha process for each. */
export const suites = {
  test: [
    `packages/{core,engine-*,testkit}/dist-test/**/!(${processes}|${schedules}).test.js`,
    `{packages/!(core|engine-*|testkit),examples/*}/dist-test/**/!(${processes}|${schedules}).test.js`,
    'test/dist-test/!(interop|faults|e2e|author|known-bugs|model|packaging|planted|simulation|install)/**/*.test.js',
  ],
  simulation: [
    `packages/*/dist-test/**/@(${schedules}).test.js`,
    'test/dist-test/{known-bugs,model,planted,simulation}/**/*.test.js',
  ],
  e2e: [
    'test/dist-test/e2e/tutorial.test.js',
    'test/dist-test/e2e/rings.test.js',
    `packages/*/dist-test/**/@(${processes}).test.js`,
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

const { simulation, e2e, interop, faults } = suites;
const [tutorial, rings, daemons, users, packaging, author] = e2e;
const [mixedRings, programs] = interop;

/** Those of `npm run test:slow`. The tests of programs and rings mostly wait, so they run while others compute, and short suites come last. */
export const slow = [
  ...simulation,
  ...faults,
  ...[programs, daemons, mixedRings, author, users, tutorial, rings, packaging],
];
