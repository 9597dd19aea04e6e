/** G: quorum. */
import type { KnownBug } from './known-bug.js';

const votequorum = 'packages/engine-quorum/test/votequorum.test.ts';

export const rows: readonly KnownBug[] = [
  {
    row: 'G2',
    symptom: 'With auto_tie_breaker and an odd number of nodes, both sides of a split were quorate.',
    tests: [
      {
        file: 'packages/engine-quorum/test/partitions.long.test.ts',
        test: 'never makes both sides of a split quorate: auto_tie_breaker lowest and wait_for_all',
        property: 'No split of 2 to 7 nodes has two quorate sides.',
        finds: ['g2-tie-breaker-against-majority'],
      },
    ],
    remark: 'The suite tries all splits of 2 to 7 nodes with nine combinations of options.',
  },
  {
    row: 'G3',
    symptom: 'A reload that left two nodes did not imply wait_for_all, and both continued alone.',
    tests: [
      {
        file: votequorum,
        test: 'turns on wait_for_all when a reload leaves two nodes (G3)',
        property: 'A node that is not quorate does not become quorate alone.',
        finds: ['g3-two-nodes-need-not-wait', 'g3-alone-after-reload'],
      },
    ],
    remark:
      'The test runs in the engine. Another test checks with a daemon that a reload reaches the engine.',
  },
  {
    row: 'G4',
    symptom: 'After a reload from one node to three with wait_for_all, quorum and votequorum disagreed.',
    tests: [
      {
        file: votequorum,
        test: 'agrees with the quorum service after a reload from one node to three (G4)',
        property: 'The quorum service reports the same as votequorum.',
        finds: ['g4-verdict-not-passed-on'],
      },
    ],
  },
  {
    row: 'G5',
    symptom: 'A second tracking request corrupted a list, and the daemon crashed.',
    tests: [
      {
        file: 'packages/engine-quorum/test/quorum.test.ts',
        test: 'refuses a second trackstart and still reports each change once (G5)',
        property: 'The second request is refused, and each change is reported once.',
        finds: ['g5-second-trackstart-taken'],
      },
    ],
  },
];
