/**
 * The files that decide about data and exclusion, and the quick and long tests of their own package that have to kill
 * their mutants. The tests run in this order until one fails, so the cheapest comes first.
 *
 * @type {Readonly<Record<string, readonly string[]>>}
 */
export const MUTATED = {
  // Acknowledgement and commit
  'packages/contract/src/replication/durable-acks.ts': ['durable-acks'],
  'packages/contract/src/replication/majority.ts': ['majority'],
  'packages/contract/src/replication/log-summary.ts': ['log-summary'],
  // Election and epochs
  'packages/contract/src/replication/delegation.ts': ['delegation'],
  'packages/contract/src/replication/election.ts': ['election'],
  'packages/contract/src/replication/epoch-decision.ts': [
    'epoch-decision',
    'spares',
    'voter-change',
    'state-position',
  ],
  'packages/contract/src/replication/conflicts.ts': ['conflicts', 'spares', 'voter-change'],
  // The store's writes
  'packages/contract/src/replication/store-writer.ts': ['store-writer'],
  'packages/store-leveldb/src/database.ts': ['database'],
  // Leases
  'packages/totem/src/ring/failure/lease.ts': ['lease-boundaries'],
  'packages/totem/src/ring/failure/renewals.ts': ['renewals', 'lease-boundaries'],
  'packages/totem/src/ring/failure/disk-wait.ts': ['disk-wait', 'hung-disk'],
  'packages/engine-sam/src/lease.ts': ['singleton'],
  // Locks and fencing tokens
  'packages/engine-locks/src/lock-table.ts': ['lock-table'],
  'packages/engine-locks/src/claim-queue.ts': ['lock-table'],
  'packages/engine-locks/src/fence.ts': ['fence-ranges', 'fence'],
  // Votes
  'packages/engine-quorum/src/calculation.ts': ['votes', 'vote-boundaries'],
  'packages/engine-quorum/src/votes.ts': [
    'votes',
    'vote-boundaries',
    'rule-boundaries',
    'votequorum',
    'device',
    'early-loss',
    'explain',
  ],
  'packages/engine-quorum/src/rules.ts': ['rule-boundaries', 'rules', 'votequorum'],
  // Singletons
  'packages/engine-sam/src/singleton/singleton.ts': ['singleton'],
  // Discovery
  'packages/member/src/discovery/roster.ts': ['roster'],
  'packages/member/src/discovery/turns.ts': ['turns'],
  'packages/member/src/discovery/datagram.ts': ['datagram'],
  // The counts and lifetimes of the web adapters
  'packages/web/src/engine/hits.ts': ['handlers'],
  'packages/web/src/engine/shared-counters.ts': ['handlers'],
  'packages/web/src/engine/sessions.ts': ['handlers'],
  'packages/web/src/engine/rows.ts': ['handlers'],
};

/** @param {string} source @returns {string} */
export function packageOf(source) {
  const [, folder] = /^(packages\/[^/]+)\/src\/.*\.ts$/.exec(source) ?? [];
  if (folder === undefined) throw new Error(`"${source}" is no path of the form packages/NAME/src/FILE.ts.`);
  return folder;
}

/** @param {string} source @returns {string[]} targets of `npm test`: the listed tests, or else the whole package */
export function testsOf(source) {
  const folder = packageOf(source);
  return MUTATED[source]?.map((name) => `${folder}/test/${name}.test.ts`) ?? [folder];
}
