/**
 * Which tests run when. A test's folder decides its suite. In a package, `test/simulation/` is for long runs of the
 * simulated cluster, `test/processes/` for tests that start daemons and other processes, and all else belongs to `npm
 * test`. Only a file `NAME.long.test.ts` there does not: it takes over four seconds, and is in the suite `long`.
 */

/**
 * What `.ci/run` runs after `npm test`: the suite `long`, and a part of the real-process suites. With `titles`, only
 * the scenarios or tests of a file whose titles contain one of them. An entry or a title that matches nothing is a
 * failure.
 *
 * @type {readonly import('./plan.mjs').Selection[]}
 */
export const FIXED_PART = [
  { path: 'long' },

  { path: 'test/faults/crashes.test.ts' },
  { path: 'test/faults/failover.test.ts' },
  { path: 'test/faults/members.test.ts' },
  { path: 'test/faults/versions.test.ts' },
  { path: 'test/faults/rollouts.test.ts', titles: ['the previous release'] },
  { path: 'test/faults/hung-disk.test.ts', titles: ['node 3 hangs, beside corosync'] },
  { path: 'test/survival/processes/surge.test.ts' },
  { path: 'test/survival/processes/survival.test.ts', titles: ['deletion of the files'] },
  { path: 'test/survival/processes/call-in-flight.test.ts' },

  { path: 'test/interop/knet.test.ts', titles: ['with coteried in the middle, encrypted'] },
  { path: 'test/interop/mixed-ring.test.ts' },
  { path: 'test/interop/pacemaker.test.ts' },
  { path: 'test/interop/tools.test.ts' },

  {
    path: 'test/e2e/containment/actions.test.ts',
    titles: ['members cost only attempts', 'daemons use what', 'daemons finish'],
  },
  {
    path: 'test/e2e/containment/fatal-work.test.ts',
    titles: ['members costs one node if "remote" carries allocate'],
  },
  {
    path: 'test/e2e/containment/reads.test.ts',
    titles: ['outside the ring', 'continue: program', 'another member has answered', 'without quorum'],
  },
  { path: 'test/e2e/clocks.test.ts', titles: ['keeps timers and keys'] },
  { path: 'test/e2e/daemon.test.ts' },
  { path: 'test/e2e/force.test.ts' },
  { path: 'test/e2e/http-react.test.ts' },
  { path: 'test/e2e/manual.test.ts' },
  { path: 'test/e2e/author/agreeing-tools.test.ts' },
  { path: 'test/e2e/author/compositions.test.ts' },
  { path: 'test/e2e/author/containment-member.test.ts' },
  { path: 'test/deployment/packaging/imports.test.ts' },
  { path: 'test/deployment/packaging/platforms.test.ts' },
  { path: 'test/deployment/packaging/prebuilds.test.ts' },
  { path: 'packages/cli/test/processes/commands.test.ts' },
  { path: 'packages/core/test/processes/coteried.test.ts' },
  { path: 'packages/create-coterie/test/processes' },
  { path: 'packages/http/test/processes' },
  { path: 'packages/member/test/processes/member.test.ts' },
  { path: 'packages/member/test/processes/takeover.test.ts', titles: ['event loop'] },
];

/**
 * @typedef {object} Group Test files that share a mocha process.
 * @property {string} suite
 * @property {RegExp} files
 * @property {boolean} [alone] its daemons keep all CPUs busy at a high priority, and would starve another group
 */

/**
 * A file belongs to the first group that matches its path. Short groups come last, so that all end at about the same
 * time.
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
  { suite: 'simulation', files: /^test\/survival\/simulation\// },
  { suite: 'simulation', files: /\/test\/simulation\// },
  { suite: 'simulation', files: /^test\/simulation\// },
  { suite: 'install', files: /^test\/deployment\/install\// },
  { suite: 'kubernetes', files: /^test\/deployment\/kubernetes\// },
  { suite: 'long', files: /^packages\/(engine-[^/]+|testkit)\/.*\.long\./ },
  { suite: 'long', files: /^(packages|examples)\/.*\.long\./ },
  { suite: 'long', files: /\.long\./ },
  { suite: 'quick', files: /^packages\/(core|engine-[^/]+|testkit)\// },
  { suite: 'quick', files: /^(packages|examples)\// },
  { suite: 'quick', files: /^test\// },
];

/** The suites that need nothing but Node.js, and run on any version of it. */
export const PORTABLE = ['quick', 'long'];

const slow = ['simulation', 'e2e', 'interop', 'faults'];

/**
 * Names for several suites. `fixed` is {@link FIXED_PART}, and `sanitizers` and `infiniband` have scripts of their
 * names.
 */
export const TIERS = {
  ci: ['lint', 'quick', 'fixed'],
  slow,
  all: ['lint', ...PORTABLE, ...slow, 'install', 'kubernetes', 'sanitizers', 'infiniband'],
};
