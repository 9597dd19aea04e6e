/** Bugs beside the rows of the catalogue, by commit: services, clients and the configuration. */
import type { KnownBug, SuiteTest } from './known-bug.js';

const cpg = 'packages/engine-cpg/test';
const quorum = 'packages/engine-quorum/test';
const core = 'packages/core/test';
const inLibrary = 'No bug is planted: it was in corosync’s C library, which is not part of Coterie.';
const inLibqb = 'No bug is planted: it was in libqb, and version 2, which ipc-qb needs, has the fix.';

export const rows: readonly KnownBug[] = [
  found('d6cbfe25', 'Messages were delivered from nodes that no configuration had announced.', {
    file: `${cpg}/captures.test.ts`,
    test: 'are not delivered if their node has no known member',
    property: 'A message from a node without members is counted and dropped.',
    finds: ['d6cbfe25-strangers-delivered'],
  }),
  found('9c69184c', 'A process that joined received changes in another order than the others.', {
    file: `${cpg}/synchronisation.long.test.ts`,
    test: 'announces all processes of a lost node in one event for each group, and then those of new nodes',
    property:
      'There is one event for the processes that left, and one for those that joined, in the same order everywhere.',
    finds: ['9c69184c-order-of-lists'],
  }),
  found('2d10e2bb', 'Names of groups longer than 128 bytes were cut.', {
    file: `${cpg}/requests.test.ts`,
    test: 'accept names of up to 128 arbitrary bytes (P7)',
    property: 'A longer name is refused.',
    finds: ['2d10e2bb-long-names-cut'],
  }),
  found('0e86aa4a', 'The answer to cpg_membership_get had the wrong size.', {
    file: `${cpg}/requests.test.ts`,
    test: 'get responses of the sizes that libcpg reads',
    property: 'The answer has the size that libcpg waits for.',
    finds: ['0e86aa4a-membership-too-short'],
  }),
  leftOut('79f43112', 'A program without a callback for messages crashed at a fragment.', inLibrary),
  found('15b2e94c', 'Programs could send while the ring synchronised.', {
    file: `${core}/routing/client-router.long.test.ts`,
    test: 'holds requests that need room during synchronisation, and runs the others',
    property: 'Such requests wait until synchronisation ends.',
    finds: ['15b2e94c-sends-during-synchronisation'],
  }),
  leftOut(
    '83aec0b8',
    'The ring id was compared after it had been copied, so every ring looked like the old one.',
    'Cannot occur: each regular configuration begins a synchronisation, whatever its id. For messages of other rings, see F1.',
  ),
  found('03379a0f', 'The quorum service received the members of the previous ring.', {
    file: `${quorum}/quorum.test.ts`,
    test: 'sends the node list to clients of model 1, and then the verdict about it',
    property: 'The list has the members of the current ring.',
    finds: ['03379a0f-old-members-told'],
  }),
  found('a71ec5d9', 'votequorum notified programs once for each node that announced its votes.', {
    file: `${quorum}/votequorum.test.ts`,
    test: 'sends each change once to a tracker, and refuses a second trackstart',
    property: 'Each change gives one list and one result.',
    finds: ['a71ec5d9-verdict-with-every-word'],
  }),
  found(
    'bd2e6b5d, 0c16442f',
    'votequorum accepted fewer expected votes than there were, and showed other values that it had refused.',
    {
      file: `${quorum}/votequorum.test.ts`,
      test: 'gives administrators the same answers as corosync',
      property: 'Impossible values are refused.',
      finds: ['0c16442f-expects-less-than-present'],
    },
  ),
  found('c832ade0', 'two_node and auto_tie_breaker could be set together.', {
    file: `${quorum}/rules.test.ts`,
    test: 'turn off options that cannot work, with a warning',
    property: 'two_node is then off, with a warning.',
    finds: ['c832ade0-two-nodes-and-tie-breaker'],
  }),
  found(
    'b8902464, b4c99346',
    'A quorum device voted for a ring that had ended, and no node waited for its vote.',
    {
      file: `${quorum}/device.test.ts`,
      test: 'adds its vote to the side on which it polls',
      property: 'A poll with another ring id is refused, and synchronisation waits for one.',
      finds: ['b8902464-poll-for-any-ring', 'b4c99346-nobody-waits-for-device'],
    },
  ),
  found('b34c1e28', 'Programs that connected early received random data.', {
    file: `${core}/routing/client-router.long.test.ts`,
    test: 'lets nobody in before the first synchronisation, nor to an engine that is not here',
    property: 'Such programs get TRY_AGAIN.',
    finds: ['b34c1e28-early-clients'],
  }),
  leftOut('acad48bf', 'A program that finalized its handle within a callback crashed.', inLibrary),
  leftOut(
    '2f24513d',
    'A message that filled the buffer for events exactly was corrupted.',
    'Cannot occur: the buffers belong to libqb. Tests of Coterie’s own socket try frames up to the largest (core/test/ipc).',
  ),
  found('1135c911', 'Flow control could block a connection for ever.', {
    file: `${core}/routing/client-router.long.test.ts`,
    test: 'lets those who wait for room continue in turn',
    property: 'All waiting programs continue when there is room.',
    finds: ['1135c911-held-for-ever'],
  }),
  found('3b320c17', 'When the daemon had no file descriptor left, its clients were not told.', {
    file: `${core}/routing/client-router.long.test.ts`,
    test: 'lets in 64 connections of a user and 1,024 in all, and more when some have gone',
    property: 'Programs get NO_RESOURCES at a limit far below the number of file descriptors.',
    finds: ['3b320c17-connections-without-end'],
  }),
  found('libqb c89b11c, 7f56f58', 'Connections that never finished their handshake were kept.', {
    file: `${core}/ipc/stream-server.long.test.ts`,
    test: 'ends what does not finish its handshake in five seconds',
    property: 'Such connections end after five seconds.',
    finds: ['c89b11c-half-open-connections'],
  }),
  leftOut(
    'libqb 1bbaa92',
    'A long line of the log overflowed a buffer.',
    'Cannot occur: a line of the log is a string of any length.',
  ),
  leftOut('libqb e322e98, 6a4067c', 'Files in /dev/shm had predictable names.', inLibqb),
  leftOut('libqb e092430', 'The daemon read a credential message that was too short.', inLibqb),
  found('546aea23', 'Programs could increment and decrement read-only keys.', {
    file: 'packages/engine-confdb/test/cmap.test.ts',
    test: 'adjusts integers',
    property: 'A program gets ACCESS for a read-only key.',
    finds: ['546aea23-read-only-adjusted'],
  }),
  found('805a0f3c', 'Trackers received values that had not changed.', {
    file: 'packages/observe/test/database.test.ts',
    test: 'tells changes to exact and prefix trackers, and nothing when the value is the same',
    property: 'Setting the same value again is not a change.',
    finds: ['805a0f3c-same-value-told'],
  }),
  leftOut(
    'db7eebf8',
    'A program could not end its tracking of statistics.',
    'Cannot occur: a tracker belongs to its connection, whatever map the connection uses.',
  ),
  leftOut(
    'f837f95d',
    'A reload removed users that programs had added.',
    'Cannot occur: a reload clears only uidgid.config, and programs use other keys.',
  ),
  found('125848d8', 'A key that was removed from the file kept its effect after a reload.', {
    file: 'packages/config/test/reload.test.ts',
    test: 'sets what changed and deletes what went',
    property: 'The key is removed, and its default applies.',
    finds: ['125848d8-removed-keys-stay'],
  }),
  found('997074cc', 'Two nodes of the nodelist could have the same id.', {
    file: 'packages/config/test/load.test.ts',
    test: 'needs one nodelist, with addresses and without duplicates',
    property: 'The configuration is refused, and the error names both lines.',
    finds: ['997074cc-duplicate-nodes'],
  }),
  leftOut(
    'da5833e3',
    'The end of a section inside a node ended the node, and later nodes got wrong numbers.',
    'Cannot occur: the parser builds a tree of sections. Tests try deep nesting (core/test/config).',
  ),
  leftOut(
    '6cc3a242',
    'A line of blanks overflowed the stack.',
    'Cannot occur: a line is a string of at most 510 bytes.',
  ),
  leftOut(
    '77d9ea3c',
    'Non-breaking spaces became part of the names of keys, where nobody could see them.',
    'Cannot occur: non-breaking spaces count as blanks (config/test/as-people-write-it.test.ts).',
  ),
  found(
    '791cc6c9, 461cf494, 9ff50d8e',
    'cfg did not answer the end of tracking, and asked the program that wanted the shutdown instead of the others.',
    {
      file: 'packages/engine-cfg/test/cfg.test.ts',
      test: 'is the only one at a time, and includes new programs but not the asker',
      property: 'All tracking programs are asked, except the one that wants the shutdown.',
      finds: ['9ff50d8e-asks-the-asker'],
    },
  ),
  leftOut('d5005d5e, d768a10a', 'Locks in libsam deadlocked, also across a fork.', inLibrary),
];

function found(row: string, symptom: string, test: SuiteTest): KnownBug {
  return { row, symptom, tests: [test] };
}

function leftOut(row: string, symptom: string, remark: string): KnownBug {
  return { row, symptom, remark };
}
