/** I: the database and the configuration. */
import type { KnownBug } from './known-bug.js';

export const rows: readonly KnownBug[] = [
  {
    row: 'I1',
    symptom: 'The daemon crashed when a client deleted the key at which an iterator stood.',
    tests: [
      {
        file: 'packages/engine-confdb/test/iterators.test.ts',
        test: 'yield each key that still exists, while four clients set and delete keys (I1)',
        property: 'In 100,000 operations, each step of an iterator reaches the next existing key or the end.',
        finds: ['i1-iterates-over-deleted-keys'],
      },
    ],
    remark: 'The test runs in the engine, which answers these requests one after another.',
  },
  {
    row: 'I2',
    symptom: 'The node with the newest config_version ended as well.',
    tests: [
      {
        file: 'packages/engine-confdb/test/config-version.test.ts',
        test: 'stops nodes with an older version, never one with the newest (I2)',
        property: 'Nodes with the newest version continue.',
        finds: ['i2-newest-ends-too', 'i2-older-lives'],
      },
    ],
    remark: 'The test runs in the engine, with the messages of three nodes.',
  },
  {
    row: 'I3',
    symptom: 'The daemon crashed when a second reload failed, and when a reload added an interface.',
    tests: [
      {
        file: 'packages/config/test/reload.test.ts',
        test: 'refuses to move a node or to become another one',
        property: 'An impossible reload is refused as a whole.',
        finds: ['i3-node-moves'],
      },
    ],
    remark:
      'The daemon plans a reload before it changes anything, so a failed reload leaves nothing behind. packages/core/test/daemon tries a reload with a daemon.',
  },
];
