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
 * The shard of `.ci/run` ends at the deadline, which includes the installation and the build. Those leave about `planned`
 * minutes on a new machine: each slow test file must fit into them beside the fixed part. A test that seems to hang gets
 * until `overtime`.
 */
export const CI_MINUTES = { planned: 25, deadline: 26, overtime: 29 };

const RING = [
  'test/faults/',
  'test/survival/',
  'test/simulation/',
  'packages/testkit/test/simulation/',
  'test/interop/',
];
const SINGLETONS = ['test/faults/singleton', 'test/faults/cluster-stop'];
const SAM = [
  ...SINGLETONS,
  'test/e2e/ordinary/sam',
  'test/e2e/ordinary/signals',
  'test/e2e/ordinary/with-address',
  'test/faults/supervised-programs',
  'test/faults/floating-address',
];
const PLUGINS = ['test/e2e/ordinary/', 'test/e2e/containment/', 'test/e2e/author/'];
const DURABILITY = ['test/survival/', 'test/faults/rollouts', 'test/simulation/service/'];

/**
 * The slow tests that exercise a package without naming it, as those of whole daemons do. Each entry is the beginning of
 * paths. Files come before the tests that name the package, and folders after them.
 *
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const TESTS_OF_PACKAGE = {
  'c-client': ['test/e2e/c-client', 'test/interop/'],
  cli: [
    'test/e2e/why',
    'test/faults/diagnoses',
    'test/faults/verdicts',
    'test/e2e/dashboard',
    'test/faults/dashboard',
    'test/deployment/packaging/plugin-changes',
    ...PLUGINS,
  ],
  'cli-kit': ['packages/cli/test/processes/', 'test/e2e/author/'],
  config: [
    'test/interop/stock-files',
    'test/interop/effective-settings',
    'test/faults/nodelists',
    'test/faults/names',
    'test/e2e/ordinary/',
  ],
  contract: [...DURABILITY, ...PLUGINS, 'packages/engine-sam/test/processes/'],
  core: [...PLUGINS, ...RING],
  'create-coterie': ['test/e2e/author/generated', 'test/e2e/tutorial', 'test/deployment/packaging/'],
  define: ['test/e2e/jobs/', 'test/e2e/table', ...PLUGINS, ...DURABILITY],
  'engine-admin': ['packages/cli/test/processes/config-apply', 'test/faults/cluster-life'],
  'engine-cfg': ['test/faults/transport-reload', 'test/interop/'],
  'engine-checkpoints': ['test/e2e/checkpoints', 'test/e2e/openais'],
  'engine-confdb': ['test/e2e/cluster-map', 'test/interop/'],
  'engine-cpg': ['test/faults/large-messages', 'test/interop/'],
  'engine-history': ['test/faults/history', 'test/e2e/why'],
  'engine-locks': [...SINGLETONS, 'test/faults/cut-off', 'test/e2e/ordinary/'],
  'engine-quorum': [...SINGLETONS, 'test/interop/qdevice', 'test/faults/', 'test/interop/'],
  'engine-sam': [...SAM, 'test/interop/libsam'],
  http: ['test/e2e/http', 'test/e2e/dashboard', 'test/e2e/web/'],
  'ipc-qb': ['test/faults/other-users', 'test/interop/'],
  member: ['test/e2e/member-', 'test/faults/rollouts', 'test/survival/processes/', 'test/e2e/ordinary/'],
  metrics: ['test/e2e/metrics', 'test/e2e/health', 'test/interop/prometheus'],
  observe: ['test/e2e/why', 'test/faults/diagnoses', 'test/faults/sick-node', 'test/faults/verdicts'],
  platform: ['test/faults/hung-disk', 'test/faults/stalls', ...PLUGINS],
  sdk: PLUGINS,
  'store-leveldb': ['test/e2e/define-durable', 'test/e2e/repair', 'test/survival/processes/'],
  testkit: ['test/simulation/', 'test/survival/simulation/'],
  totem: [
    'test/faults/sick-node',
    'test/faults/harmless-quarantine',
    'test/faults/stalls',
    'test/faults/cut-off',
    'test/faults/goodbye',
    ...RING,
  ],
  'transport-ib': [],
  'transport-knet': ['test/interop/knet', 'test/faults/mtu', 'test/faults/sick-node', 'test/faults/'],
  'transport-udp': ['test/e2e/rings', 'test/interop/interop'],
  'udp-sockets': ['test/faults/offloads', 'test/faults/goodbye', 'test/faults/'],
  web: ['test/e2e/web/', 'test/deployment/packaging/web.'],
};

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
