import type { ScriptedBug } from '../bug.js';

/** The referee of the campaign finds these. */
export const lockBugs: readonly ScriptedBug[] = [
  {
    name: 'locks-without-quorum',
    what: 'a node without quorum grants locks',
    file: 'engine-locks/dist/engine.js',
    find: 'return cluster.quorate && ',
    replace: 'return ',
    script: 'claimsOnBothSides',
    violation: /is held without quorum/,
  },
  {
    name: 'grant-before-agreement',
    what: "programs hear of grants at the quorum provider's verdict, before the members agree",
    file: 'engine-locks/dist/engine.js',
    find: 'this.cluster = cluster;',
    replace: `const { state } = cluster;
      this.cluster = cluster = Object.create(cluster, {
        synchronising: { value: false },
        quorate: { get: () => state.quorate },
        onQuorum: { value: state.onQuorum.bind(state) },
      });`,
    script: 'claimsOnBothSides',
    violation: /is lower than|is held on one ring/,
  },
  {
    name: 'lock-outlives-program',
    what: 'a program that has ended keeps its locks',
    file: 'engine-locks/dist/engine.js',
    find: 'this.table.end(ended, this.fences.now, only);',
    replace: '',
    script: 'holderEnds',
    violation: /^forgotten/,
  },
  {
    name: 'joiner-keeps-own-locks',
    what: 'a node keeps its own state when it joins others',
    file: 'engine-locks/dist/engine.js',
    find: 'this.table.restore(state)',
    replace: 'undefined',
    script: 'claimsOnBothSides',
    violation: /is held on one ring/,
  },
  {
    name: 'fences-ignore-rings',
    what: 'fencing tokens do not rise above those of the other side of a merge',
    file: 'engine-locks/dist/fence.js',
    find: 'last < first ? first : last + 1n',
    replace: 'last + 1n',
    script: 'mergeOfQuorateSides',
    violation: /is lower than/,
  },
];
