/**
 * Which tests run when. A test's folder decides its suite. In a package, `test/simulation/` is for long runs of the
 * simulated cluster, `test/processes/` for tests that start daemons and other processes, and all else belongs to `npm
 * test`. Only a file `NAME.long.test.ts` there does not: it takes over two seconds, and is in the suite `long`.
 */

/** What `.ci/run` runs for every change. An entry that matches nothing is a failure. */
const ALWAYS = {
  portable: ['lint', 'quick', 'long'],
  simulations: [
    'packages/testkit/test/simulation/failover.test.ts',
    'packages/testkit/test/simulation/lossy-node.test.ts',
  ],
  seeds: ['*.campaign.test.ts'],
  failover: ['test/faults/crashes.test.ts', 'test/faults/failover.test.ts', 'test/faults/members.test.ts'],
  corosync: ['test/interop/mixed-ring.test.ts', 'test/interop/tools.test.ts'],
  pacemaker: ['test/interop/pacemaker.test.ts'],
  durability: ['test/e2e/durable.test.ts'],
  http: ['test/e2e/http.test.ts', 'packages/http/test/processes'],
  locks: ['test/e2e/locks.test.ts'],
  plugins: [
    'test/e2e/author/compositions.test.ts',
    'test/e2e/containment/action-services.test.ts',
    'test/e2e/containment/services.test.ts',
  ],
};

/**
 * `.ci/run` ends within `total` minutes, which include the installation and the build. The last minutes are `overtime`, in
 * which only a test that seems to hang continues. The tests of the latest commits get the minutes of `changes`.
 */
export const CI_MINUTES = { total: 45, overtime: 3, changes: 10 };

/** The cap on the recorded CPU time of the tier `slow`. Do not raise it: make room for a new test instead. */
export const MAX_SLOW_CPU_MINUTES = 177;

/**
 * @typedef {object} Group Test files. Each gets a process of its own, unless it is portable, a simulation or `together`.
 * @property {string} suite
 * @property {RegExp} files
 * @property {boolean} [together] its files run one after the other
 * @property {boolean} [alone] it asserts on time while it keeps all CPUs busy, or it would starve other tests: Linux shares
 * the CPUs among sessions, and each member has its own
 */

/** These have scripts of their names in place of test files. */
export const SCRIPTS = ['lint', 'sanitizers', 'infiniband'];

/**
 * A file belongs to the first group that matches its path.
 *
 * @type {readonly Group[]}
 */
export const GROUPS = [
  { suite: 'faults', files: /^test\/faults\/(large-messages|forming|cluster-life|cut-off)\./, alone: true },
  {
    suite: 'faults',
    files: /^test\/faults\/(harmless-quarantine|rollouts-discovery|rollouts-engine)\./,
    alone: true,
  },
  // Pauses of its five members would decide which of them the ring excludes.
  { suite: 'faults', files: /^test\/survival\/processes\/half-connected\./, alone: true },
  { suite: 'faults', files: /^test\/(faults|survival\/processes)\// },
  { suite: 'interop', files: /^test\/interop\/(interop|knet|mixed-ring)\./, alone: true },
  { suite: 'interop', files: /^test\/interop\// },
  { suite: 'e2e', files: /^test\/e2e\/(rings|author\/busy-host)\./, alone: true },
  { suite: 'e2e', files: /^test\/e2e\/(example-shop|define-deployments)\./, alone: true },
  { suite: 'e2e', files: /^test\/(e2e|deployment\/packaging)\/|\/processes\// },
  { suite: 'simulation', files: /\/simulation\// },
  { suite: 'install', files: /^test\/deployment\/install\//, together: true },
  { suite: 'kubernetes', files: /^test\/deployment\/kubernetes\//, alone: true },
  { suite: 'infiniband', files: /^infiniband$/, alone: true },
  { suite: 'sanitizers', files: /^sanitizers$/ },
  { suite: 'lint', files: /^lint$/ },
  { suite: 'long', files: /^packages\/(engine-[^/]+|testkit)\/.*\.long\./ },
  { suite: 'long', files: /^(packages|examples)\/.*\.long\./ },
  { suite: 'long', files: /\.long\./ },
  { suite: 'quick', files: /^packages\/(core|engine-[^/]+|testkit)\// },
  { suite: 'quick', files: /^(packages|examples)\// },
  { suite: 'quick', files: /^test\// },
];

/** The suites that need nothing but Node.js, and run on any version of it. */
export const PORTABLE = ['lint', 'quick', 'long'];

const slow = ['simulation', 'e2e', 'interop', 'faults'];

/** Names for several targets. */
export const TIERS = {
  ci: Object.values(ALWAYS).flat(),
  slow,
  all: [...PORTABLE, ...slow, 'install', 'kubernetes', 'sanitizers', 'infiniband'],
};
