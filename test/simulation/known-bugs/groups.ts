/** E: process groups. */
import type { KnownBug } from './known-bug.js';

const synchronisation = 'packages/engine-cpg/test/synchronisation.long.test.ts';
const membership = 'packages/engine-cpg/test/membership.test.ts';

export const rows: readonly KnownBug[] = [
  {
    row: 'E3',
    symptom: 'A process that ended while a node was paused stayed in its group.',
    tests: [
      {
        file: synchronisation,
        test: 'removes a process whose end this node has missed (E3)',
        property: 'After the next synchronisation the process has left, with reason PROCDOWN.',
        finds: ['e3-unlisted-processes-stay'],
      },
    ],
  },
  {
    row: 'E4',
    symptom:
      'A node found itself on a list of departed nodes and removed its own processes, which then received nothing.',
    tests: [
      {
        file: 'packages/engine-cpg/test/captures.test.ts',
        test: 'never remove local processes, even without a transitional configuration (E4)',
        property: 'Local processes stay members.',
        finds: ['e4-own-node-departs'],
      },
      {
        file: synchronisation,
        test: 'sends all changes to all local clients when ten nodes start together (E4)',
        property: 'Each process receives its own join and everything after it.',
        finds: ['e4-own-node-departs-with-others'],
      },
    ],
    remark:
      'In Coterie no node follows the lists of others. So the test tries only three splits and merges of ten nodes, and leaves more to the simulated campaigns.',
  },
  {
    row: 'E5',
    symptom:
      'A node that had just joined counted as down, because its processes were added before the lists of departed nodes arrived.',
    tests: [
      {
        file: synchronisation,
        test: 'adds each process once, in whatever order lists and barriers arrive (E5)',
        property:
          'In all 1,680 orders of the messages of three nodes, all nodes have the same members and announce each once.',
        finds: ['e5-lists-by-order-of-arrival'],
      },
      {
        file: synchronisation,
        test: 'counts a node as down that has missed a round, even an interrupted one',
        property: 'Its processes leave and then join.',
        finds: ['e5-joins-before-departures'],
      },
    ],
  },
  {
    row: 'E7',
    symptom: 'Members received the wrong reason for a departure, or two departures.',
    tests: [
      {
        file: membership,
        test: 'send one event for: finalize, then disconnect (E7)',
        property: 'One event, with reason PROCDOWN.',
        finds: ['e7-process-down-says-leave'],
      },
      {
        file: membership,
        test: 'send one event for: leave, then finalize (E7)',
        property: 'One event, with reason LEAVE.',
        finds: ['e7-leave-says-process-down'],
      },
    ],
    remark:
      'The suite tries four ways to end: leave and finalize, leave and disconnect, finalize, disconnect.',
  },
  {
    row: 'E8',
    symptom:
      'A process corrupted the list of members when it joined twice, or joined again before its leave was delivered.',
    tests: [
      {
        file: 'packages/engine-cpg/test/requests.test.ts',
        test: 'let a process join again only after its leave was delivered (E8)',
        property:
          'The process gets TRY_AGAIN until then, and EXIST for a second membership. The list stays correct.',
        finds: ['e8-joins-before-leave-is-back', 'e8-joins-twice'],
      },
    ],
    remark: 'The test repeats this 1,000 times in the engine.',
  },
];
