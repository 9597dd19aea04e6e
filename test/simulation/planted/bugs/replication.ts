import type { ScriptedBug } from '../bug.js';

const folder = 'contract/dist/replication';

/** Each breaks one of the invariants that a node asserts, with the words of that assertion. */
export const replicationBugs: readonly ScriptedBug[] = [
  {
    name: 'one-save-confirms',
    what: 'an epoch is writable when one member has saved it',
    file: `${folder}/epoch-decision.js`,
    find: 'unsaved.length === 0 || this.isMajority(saved)',
    replace: 'unsaved.length < this.reports.size',
    script: 'missedWrite',
    violation: /is writable, although only/,
  },
  {
    name: 'epochs-count-down',
    what: 'a new epoch has a lower number than the one before',
    file: `${folder}/epoch-decision.js`,
    find: 'Math.max(this.round.view.ring.sequence, before.epoch + 1)',
    replace: '1000 - this.round.view.ring.sequence',
    script: 'missedWrite',
    violation: /would go back from epoch/,
  },
  {
    name: 'commit-without-epoch',
    what: 'a node commits to its store on a ring that is not writable',
    file: `${folder}/durable-state.js`,
    find: 'this.ring !== undefined && this.epochs.writable &&',
    replace: 'this.ring !== undefined &&',
    script: 'missedWrite',
    violation: /is not the writable epoch/,
  },
  {
    name: 'worst-state-wins',
    what: 'the members take over the state that ranks lowest',
    file: `${folder}/election.js`,
    find: 'resolve(ranked, reports)',
    replace: '{ winner: ranked.at(-1) }',
    script: 'missedWrite',
    violation: /lacks the acknowledged write/,
  },
];
