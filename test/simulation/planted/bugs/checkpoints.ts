import type { ScriptedBug } from '../bug.js';

/** Bugs that lose an answered change, or leave the nodes with different tables. */
export const checkpointBugs: readonly ScriptedBug[] = [
  {
    name: 'answer-before-stability',
    what: 'a change is answered before all members have it',
    file: 'engine-checkpoints/dist/answers.js',
    find: 'this.stability.reached(tell, durable ? undefined : IN_MEMORY);',
    replace: 'tell(true);',
    script: 'writeBeforePartition',
    violation: /comes to ring .* without/,
  },
  {
    name: 'merge-ignores-quorum',
    what: 'a merge does not ask who was quorate last',
    file: 'contract/dist/replication/election.js',
    find: 'decide() {',
    replace:
      'decide() { return { winner: [...this.candidates].sort((a, b) => (better(a.side, b.side) ? -1 : 1))[0] };',
    script: 'smallerSideHasQuorum',
    violation: /has lost/,
  },
  {
    name: 'backlog-dropped',
    what: 'messages do not wait for the state of their node',
    file: 'core/dist/engines/backlog.js',
    find: 'keep(from, bytes, offset, length, stable) {',
    replace: 'keep(from, bytes, offset, length, stable) { return !this.caughtUp;',
    script: 'writeDuringTransfer',
    violation: /differ/,
  },
  {
    name: 'entries-change-in-transfer',
    what: 'entries change while they are sent',
    file: 'engine-checkpoints/dist/tables.js',
    find: 'replace(table, old, section) {',
    replace: 'replace(table, old, section) { if (old) Object.assign(old, section);',
    script: 'writeDuringTransfer',
    violation: /differ/,
  },
];

/** Bugs that lose state in memory when nodes restart. */
export const operationBugs: readonly ScriptedBug[] = [
  {
    name: 'leaves-without-handover',
    what: 'a node leaves without a hand-over',
    file: 'contract/dist/replication/epoch-tracker.js',
    find: 'handOver() {',
    replace: 'handOver() { return true;',
    script: 'lastHolderStops',
    violation: /has lost writes/,
  },
  {
    name: 'writable-with-quorum',
    what: 'every ring with quorum accepts writes',
    file: 'contract/dist/replication/epoch-tracker.js',
    find: 'verdict = verdictOf(',
    replace: "verdict = { kind: 'writable', reason: '' }; (",
    script: 'majorityRestartsEmpty',
    violation: /has lost writes/,
  },
];
