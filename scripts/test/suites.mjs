/**
 * Which tests run when. A test's folder decides its suite. In a package, `test/simulation/` is for long runs of the
 * simulated cluster, `test/processes/` for tests that start daemons and other processes, and all else belongs to `npm
 * test`. Only a file `NAME.long.test.ts` there does not: it takes over four seconds, and is in the suite `long`.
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
 * The shard of `.ci/run` ends at the deadline, which includes the installation and the build. Those leave about `planned`
 * minutes on a new machine: each slow test file must fit into them beside the fixed part.
 */
export const CI_MINUTES = { planned: 25, deadline: 26 };

/** The CPU time of each campaign in CI. The main ones share about a minute. */
export const CI_CAMPAIGN_SECONDS = 7;

/**
 * @typedef {object} Group Test files that share a mocha process.
 * @property {string} suite
 * @property {RegExp} files
 * @property {boolean} [alone] its daemons keep all CPUs busy at a high priority, and would starve another group
 * @property {boolean} [apart] each of its files gets a process of its own
 */

/** These have scripts of their names in place of test files. */
export const SCRIPTS = ['lint', 'sanitizers', 'infiniband'];

/**
 * A file belongs to the first group that matches its path.
 *
 * @type {readonly Group[]}
 */
export const GROUPS = [
  // Hundreds of megabytes need a fast token, which corosync does not have beside the other scenarios.
  { suite: 'faults', files: /^test\/faults\/large-messages\./, alone: true },
  { suite: 'faults', files: /^test\/faults\//, alone: true },
  { suite: 'faults', files: /^test\/survival\/processes\//, alone: true },
  { suite: 'interop', files: /^test\/interop\/(interop|knet|knet-tools|mixed-ring)\./, alone: true },
  { suite: 'e2e', files: /^test\/e2e\/rings\./, alone: true },
  { suite: 'e2e', files: /^test\/e2e\/(?!tutorial\.|author\/|containment\/)/ },
  { suite: 'interop', files: /^test\/interop\// },
  { suite: 'e2e', files: /^test\/e2e\/author\// },
  { suite: 'e2e', files: /^test\/deployment\/packaging\// },
  { suite: 'e2e', files: /^test\/e2e\/containment\// },
  { suite: 'e2e', files: /\/processes\// },
  { suite: 'e2e', files: /^test\/e2e\/tutorial\./ },
  { suite: 'simulation', files: /\/simulation\//, apart: true },
  { suite: 'install', files: /^test\/deployment\/install\// },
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
