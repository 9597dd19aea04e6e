/**
 * The files that decide about data, exclusion and access, and the quick and long tests of their own package that have to kill
 * their mutants. The tests run in this order until one fails, so the cheapest comes first. Where only a part of a file decides
 * about such things, `FILE#NAME,NAME` selects the declarations with these names.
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
  'packages/define/src/ring/durability.ts': ['memory-reason'],
  // The recovery of checkpoint tables in memory
  'packages/engine-checkpoints/src/entry-stream.ts': ['entry-stream'],
  // Leases
  'packages/totem/src/ring/failure/lease.ts': ['lease-boundaries', 'remaining-lease'],
  'packages/totem/src/ring/failure/renewals.ts': ['renewals', 'lease-boundaries'],
  'packages/totem/src/ring/failure/restarts.ts': ['lease-boundaries'],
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
  'packages/member/src/discovery/discovery.ts': ['discovery'],
  'packages/member/src/discovery/name-lookup.ts': ['discovery'],
  'packages/member/src/discovery/own-address.ts': ['discovery'],
  'packages/member/src/discovery/waits.ts': ['discovery'],
  'packages/member/src/discovery/roster.ts': ['roster'],
  'packages/member/src/discovery/turns.ts': ['turns'],
  'packages/member/src/discovery/datagram.ts': ['datagram'],
  // The counts and lifetimes of the web adapters
  'packages/web/src/engine/compact-counts.ts': ['compact-counts'],
  'packages/web/src/engine/hits.ts': ['handlers', 'compact-counts'],
  'packages/web/src/engine/shared-counters.ts': ['handlers', 'compact-counts'],
  'packages/web/src/engine/sessions.ts': ['handlers', 'compact-counts'],
  'packages/web/src/engine/rows.ts': ['handlers', 'compact-counts'],
  // The client side of the web stores
  'packages/web/src/session.ts': ['session'],
  'packages/web/src/rate-limit.ts': ['rate-limit'],
  'packages/web/src/keyv.ts': ['keyv'],
  'packages/web/src/client.ts': ['client'],
  'packages/web/src/options.ts': ['client'],
  'packages/web/src/codec.ts': ['codec'],
  // Access to the HTTP API
  'packages/http/src/access/tokens.ts': ['tokens', 'operators'],
  'packages/http/src/access/principal.ts': ['rights'],
  'packages/http/src/access/origins.ts': ['origins'],
  'packages/http/src/access/authenticator.ts': ['authenticator'],
  'packages/http/src/access/grants.ts': ['authenticator'],
  'packages/http/src/access/unmatched-grants.ts': ['token-file'],
  'packages/http/src/access/jwt.ts': ['jwt'],
  'packages/http/src/access/jwt-keys.ts': ['jwt-keys', 'jwt'],
  'packages/http/src/access/remote-keys.ts': ['remote-keys'],
  'packages/http/src/daemon/token-file.ts': ['token-file', 'operators'],
  'packages/http/src/daemon/credentials.ts': ['credentials', 'token-file'],
  'packages/http/src/streams/holds.ts': ['gateway'],
  'packages/http/src/streams/user-streams.ts': ['gateway'],
  // The credentials of local clients
  'packages/core/src/routing/admission.ts': ['routing/admission'],
  'packages/contract/src/system/is-administrator.ts': ['is-administrator'],
  'packages/ipc-qb/src/peer-credentials.ts': ['peer-credentials', 'plugin'],
  'packages/platform/src/client-files.ts': ['client-files'],
  'packages/config/src/uidgid-file.ts': ['uidgid-file', 'load'],
  'packages/config/src/privileged-settings.ts': ['privileged-settings'],
  'packages/cli/src/dashboard/access.ts': ['dashboard/access'],
  'packages/cli/src/dashboard/socket-owner.ts': ['dashboard/socket-owner'],
  // Settings that would silently return to their defaults
  'packages/config/src/misspelt-section.ts': ['evident-mistakes'],
  // Old and repeated packets of knet
  'packages/transport-knet/src/frame-window.ts': ['reception', 'frames'],
  'packages/transport-knet/src/incoming-frames.ts': ['reception', 'frames'],
  'packages/transport-knet/src/assembler.ts': ['frames'],
  'packages/transport-knet/src/reception.ts': ['reception'],
  'packages/transport-knet/src/peer.ts': ['reception'],
  'packages/transport-knet/src/pings.ts': ['pings'],
  'packages/transport-knet/src/introductions.ts': ['introductions'],
  // Backups
  'packages/store-leveldb/src/backup-format.ts': ['backup-file', 'backup'],
  'packages/store-leveldb/src/backup-file.ts': ['backup-file'],
  'packages/store-leveldb/src/backup-reader.ts': ['backup-file'],
  'packages/store-leveldb/src/backup-entries.ts': ['backup-file', 'backup-limits.long'],
  'packages/store-leveldb/src/client.ts': ['backup'],
  'packages/store-leveldb/src/take-backup.ts': ['backup'],
  'packages/store-leveldb/src/omissions.ts': ['backup'],
  'packages/store-leveldb/src/restore.ts': ['restore'],
  'packages/store-leveldb/src/folders.ts': ['folders', 'backup-file', 'restore'],
  'packages/store-leveldb/src/cli/commands/backup.ts': ['commands'],
  'packages/store-leveldb/src/cli/commands/restore.ts': ['commands'],
  'packages/engine-admin/src/cli/cluster/restoration.ts': ['restoration'],
  // The order of messages and membership changes in process groups
  'packages/engine-cpg/src/groups.ts': ['membership', 'ring-changes', 'captures', 'requests'],
  'packages/engine-cpg/src/synchronisation.ts': ['membership', 'safe-delivery', 'ring-changes', 'captures'],
  'packages/engine-cpg/src/held-events.ts': ['safe-delivery'],
  'packages/engine-cpg/src/departures.ts': ['membership', 'requests'],
  'packages/engine-cpg/src/notices.ts': [
    'membership',
    'safe-delivery',
    'ring-changes',
    'captures',
    'requests',
  ],
  'packages/engine-cpg/src/connection.ts': [
    'membership',
    'safe-delivery',
    'captures',
    'plugin-groups',
    'requests',
  ],
  'packages/engine-cpg/src/groups-service.ts': ['plugin-groups'],
  'packages/engine-cpg/src/client/assembly.ts': ['assembly'],
  'packages/engine-cpg/src/local-processes.ts': ['membership', 'plugin-groups', 'requests'],
  'packages/engine-cpg/src/engine.ts': [
    'membership',
    'safe-delivery',
    'ring-changes',
    'captures',
    'plugin-groups',
    'shared-buffers',
    'requests',
  ],
  // The changes and merges of the database and the cluster map
  'packages/engine-confdb/src/stamp.ts': ['map-merge'],
  'packages/engine-confdb/src/change.ts': ['cluster-map', 'key-map', 'cmap'],
  'packages/engine-confdb/src/proposals.ts': ['cluster-map'],
  'packages/engine-confdb/src/replicated-map.ts': ['cluster-map', 'map-merge'],
  'packages/engine-confdb/src/cluster-map.ts': ['cluster-map', 'map-merge', 'map-readiness'],
  'packages/engine-confdb/src/cluster-map-service.ts': ['cluster-map'],
  'packages/engine-confdb/src/key-map.ts': ['config-version', 'key-map', 'cmap'],
  'packages/engine-confdb/src/config-version.ts': ['config-version'],
  // Jobs
  'packages/define/src/ring/actions/action-scheduler.ts': ['job-scheduling', 'job-runner'],
  'packages/define/src/ring/actions/action-runner.ts': ['job-runner', 'job-scheduling'],
  'packages/define/src/ring/actions/action-pool.ts': ['action-pool', 'action-child'],
  'packages/define/src/ring/actions/action-process.ts': ['action-child', 'action-pool'],
  'packages/define/src/ring/actions/attempt.ts': ['job-runner', 'action-child'],
  'packages/define/src/ring/actions/thread-attempts.ts': ['action-thread', 'action-pool'],
  'packages/define/src/ring/work/failures.ts': ['job-scheduling'],
  'packages/define/src/ring/work/operator-commands.ts': ['job-operations'],
  'packages/define/src/storage/action-rows.ts': ['job-scheduling', 'job-operations'],
  'packages/define/src/definition/action.ts': ['action-options'],
  'packages/define/src/workers/actions/attempt.ts': ['action-attempt'],
  'packages/define/src/workers/actions/timeouts.ts': ['action-attempt'],
  'packages/define/src/workers/actions/frames.ts': ['action-process', 'action-links'],
  'packages/define/src/workers/actions/links.ts': ['action-links'],
  // Secrets: which settings are secret, and how they are masked
  'packages/config/src/secrets/schema-cursor.ts': ['secret-schemas'],
  'packages/config/src/secrets/resolve.ts': ['secrets', 'programs'],
  'packages/config/src/secrets/secrets.ts': ['secret-schemas'],
  'packages/config/src/engine-sections.ts': ['secret-schemas'],
  'packages/config/src/installed.ts': ['secret-schemas'],
  'packages/config/src/adapters/setting-sources.ts': ['secrets'],
  'packages/contract/src/configuration/may-hold-secrets.ts': ['may-hold-secrets'],
  'packages/contract/src/diagnostics/redactor.ts': ['redactor'],
  'packages/core/src/assembly/live.ts': ['assembly/live'],
  'packages/platform/src/logging/log-line.ts': ['log-line'],
  'packages/define/src/ring/node-settings.ts': ['node-settings'],
  'packages/engine-sam/src/daemon/secret-values.ts': ['secret-values'],
  'packages/engine-sam/src/daemon/output-log.ts': ['output-log'],
  'packages/cli/src/config-diff.ts': ['config-diff'],
  'packages/cli/src/report/configuration.ts': ['report-configuration'],
  // The consistency of reads
  'packages/define/src/client/query-sender.ts': ['query-sender'],
  'packages/define/src/client/parked-queries.ts': ['query-sender'],
  'packages/define/src/ring/queries.ts': ['query-barriers'],
  'packages/define/src/ring/query-gate.ts': ['query-barriers'],
  'packages/engine-checkpoints/src/client/reading.ts': ['read-consistency'],
  'packages/engine-checkpoints/src/table-reader.ts': ['table-reader'],
  'packages/engine-confdb/src/map-channel.ts': ['read-consistency'],
  // The delays of locks
  'packages/engine-locks/src/timing.ts': ['delay-times'],
  'packages/engine-locks/src/lock-delay.ts': ['delay-times'],
  'packages/engine-locks/src/device-delay.ts': ['delay-times'],
  'packages/engine-locks/src/client/lock.ts': ['lock-deadline'],
  'packages/engine-sam/src/singleton/timing.ts': ['singleton-times'],
  'packages/member/src/relay.ts': ['relay'],
  // The owners and modes of files
  'packages/contract/src/client/local-daemon.ts': ['own-folders'],
  'packages/contract/src/system/state-dir.ts': ['own-folders'],
  'packages/config/src/adapters/key-file.ts': ['file-access'],
  'packages/config/src/adapters/read.ts': ['file-access'],
  'packages/config/src/adapters/file-replacement.ts': ['file-access'],
  'packages/http/src/daemon/exposure.ts': ['secret-files'],
  'packages/http/src/daemon/file-check.ts': ['secret-files'],
  'packages/platform/src/storage/writable.ts': ['writable'],
  // Releases and versions
  'packages/core/src/oldest-release.ts': ['oldest-release'],
  'packages/core/src/assembly/old-members.ts': ['assembly/old-members'],
  'packages/core/src/plugins/manifest.ts': ['plugins/version-ranges'],
  'packages/core/src/plugins/compatibility.ts': ['plugins/version-ranges'],
  'packages/core/src/plugins/versions.ts': ['plugins/version-ranges'],
  'packages/core/src/sync/wire.ts': ['sync/wire'],
  'packages/cli/src/status/version-findings.ts': ['versions'],
  // The guards of rows, indexes and ranges
  'packages/define/src/definition/row-check.ts': ['schema-guards'],
  'packages/define/src/definition/declared-fields.ts': ['schema-guards'],
  'packages/define/src/definition/index-values.ts': ['index-guards'],
  'packages/define/src/handlers/duplicates.ts': ['index-guards'],
  'packages/define/src/handlers/bound-types.ts': ['index-guards'],
  'packages/define/src/handlers/held-rows.ts': ['shared-objects'],
  'packages/define/src/storage/compaction.ts': ['compaction'],
  // Configurations and options that would be unsafe, or would have no effect
  'packages/config/src/wanted-encryption.ts': ['evident-mistakes'],
  'packages/core/src/engines/provider-requirement.ts': ['engines/provider-requirement'],
  'packages/member/src/missing-key.ts': ['option-guards'],
  'packages/member/src/unknown-sections.ts': ['option-guards'],
  'packages/member/src/unset-settings.ts': ['option-guards'],
  // Operations of Socket.IO that a replica has missed
  'packages/web/src/missed-clients.ts': ['missed-operations'],
  'packages/web/src/operation-log.ts': ['missed-operations'],
  // The repair of packet loss
  'packages/totem/src/ring/loss-repair.ts': ['loss-repair-boundaries'],
};

/** @param {string} source @returns {{ file: string, names: string[] }} without names, the whole file is mutated */
export function partsOf(source) {
  const [file, names] = source.split('#');
  return { file, names: names?.split(',') ?? [] };
}

/** @param {string} source @returns {string} */
export function packageOf(source) {
  const [, folder] = /^(packages\/[^/]+)\/src\/.*\.ts$/.exec(partsOf(source).file) ?? [];
  if (folder === undefined) throw new Error(`"${source}" is no path of the form packages/NAME/src/FILE.ts.`);
  return folder;
}

/** @param {string} source @returns {string[]} targets of `npm test`: the listed tests, or else the whole package */
export function testsOf(source) {
  const folder = packageOf(source);
  return MUTATED[source]?.map((name) => `${folder}/test/${name}.test.ts`) ?? [folder];
}
