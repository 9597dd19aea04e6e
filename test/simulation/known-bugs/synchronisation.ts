/** F: synchronisation. */
import type { KnownBug } from './known-bug.js';

const suite = 'packages/core/test/sync/synchronise.test.ts';

export const rows: readonly KnownBug[] = [
  {
    row: 'F1',
    symptom:
      'Barriers of an aborted synchronisation counted for the next one, which then read beyond its list of services.',
    tests: [
      {
        file: suite,
        test: 'ignores barriers and service lists of an earlier ring, in any phase',
        property:
          'Each synchronisation processes and activates every service once, in order, whatever old messages arrive.',
        finds: ['f1-messages-of-old-rings-count'],
      },
    ],
  },
  {
    row: 'F2',
    symptom:
      'If a synchronisation was aborted early, later services were not initialised but received its messages.',
    tests: [
      {
        file: suite,
        test: 'aborts, wherever the ring breaks, all engines that are not active yet, and starts again',
        property:
          'Each synchronisation begins by initialising all services, wherever the previous one was aborted.',
        finds: ['f2-initialised-when-it-is-their-turn'],
      },
    ],
  },
];
