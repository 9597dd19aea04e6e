import type { ScriptedBug } from '../bug.js';

const lease = 'totem/dist/ring/failure/lease.js';

/** Bugs that let a node that is cut off keep its quorum after the others have gone on. */
export const cutOffBugs: readonly ScriptedBug[] = [
  {
    name: 'lease-never-ends',
    what: 'a node that is cut off waits for its own consensus timeout',
    file: lease,
    find: 'this.confirmedAt + this.duration',
    replace: 'Infinity',
    script: 'mute',
    violation: /^Q8:/,
  },
  {
    name: 'lease-from-last-token',
    what: 'a lease counts from the last token, which the next member may never have got',
    file: lease,
    find: 'this.confirmedAt = lastAt',
    replace: 'this.confirmedAt = this.r.ports.clock.now()',
    script: 'mute',
    violation: /^Q8:/,
  },
  {
    name: 'lease-not-awaited',
    what: 'the others give a member up at the consensus timeout, even if a join has begun the round',
    file: 'totem/dist/ring/gather.js',
    find: 'r.lease.protects(silent)',
    replace: '0',
    script: 'earlyGather',
    violation: /^Q8:/,
  },
  {
    name: 'early-evictions-forgotten',
    what: 'a node that has resigned merges into a quorate ring before the leases of those that it evicted have ended',
    file: lease,
    find: '!isSubset(nodes, alive)',
    replace: 'false',
    script: 'mergeAfterResignation',
    violation: /^Q8:/,
  },
  {
    name: 'adopted-evictions-forgotten',
    what: 'only the node that began an early eviction awaits the lease, although it may die',
    file: 'totem/dist/ring/gather.js',
    find: 'r.lease.adopted(',
    replace: 'void (',
    script: 'deathAfterEviction',
    violation: /^Q8:/,
  },
  {
    name: 'recovering-leases-ignored',
    what: 'a node does not wait for the lease of a member of a ring that it has never installed',
    file: lease,
    find: 'union(membership.members, this.recovering)',
    replace: 'membership.members',
    script: 'cutInMerge',
    violation: /^quorum:/,
  },
  {
    name: 'timeouts-not-agreed',
    what: 'each member uses its own timeouts, so a paused one counts on a lease that the others do not honour',
    file: 'totem/dist/ring/failure/failure-timeout.js',
    find: '!hasLeases || isFutile',
    replace: 'true',
    script: 'pauseWithLongTimeouts',
    violation: /^lease:/,
  },
];
