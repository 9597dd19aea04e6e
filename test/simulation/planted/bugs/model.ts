import type { ScriptedBug } from '../bug.js';

/** With these bugs a node takes a transition that `rules.pml` rejects. */
export const modelBugs: readonly ScriptedBug[] = [
  {
    name: 'idle-members-vote',
    what: 'members without the engine vote',
    file: 'contract/dist/replication/epoch-decision.js',
    find: 'isMajority(nodes) {',
    replace: `isMajority(nodes) {
      nodes = new Set([...nodes, ...this.round.view.members.filter((node) => !this.reports.has(node))]);`,
    script: 'majorityWithoutEngine',
    violation: /^(start|confirmation):/,
  },
  {
    name: 'one-vote-confirms',
    what: 'one vote confirms an epoch',
    file: 'contract/dist/replication/epoch-decision.js',
    find: 'isMajority(nodes) {',
    replace: 'isMajority(nodes) { return nodes.size > 0;',
    script: 'majorityWithoutEngine',
    violation: /^confirmation:/,
  },
  {
    name: 'voters-change-at-once',
    what: 'the voters change in one step',
    file: 'contract/dist/replication/epoch-decision.js',
    find: 'step(change) {',
    replace: 'step(change) { change = { voters: change.next ?? this.config.voters };',
    script: 'newVoters',
    violation: /^change:/,
  },
];
