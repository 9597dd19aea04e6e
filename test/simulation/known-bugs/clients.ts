/** H: the connections of clients. */
import assert from 'node:assert/strict';
import { QuorumProgram } from '@coterie/testkit';
import type { KnownBug } from './known-bug.js';
import { programs, started } from './ring.js';

export const rows: readonly KnownBug[] = [
  {
    row: 'H2',
    symptom:
      'The daemon accepted a size that was negative or larger than the request, and read foreign memory (libqb).',
    tests: [
      {
        file: 'packages/core/test/routing/client-router.long.test.ts',
        test: 'answers bad requests with INVALID_PARAM and keeps the connection',
        property: 'A request whose size field is wrong is refused.',
        finds: ['h2-size-believed'],
      },
      {
        file: 'packages/contract/test/frame-reader.test.ts',
        test: 'stops for good at a frame of 101 bytes',
        property: 'An impossible frame ends the connection.',
        finds: ['h2-frame-of-any-size'],
      },
    ],
    remark:
      'test/interop/libqb.test.ts tries a client of libqb that sends wrong sizes. A bug cannot be planted in libqb.',
  },
  {
    row: 'H3',
    symptom: 'A client that truncated the shared memory crashed the daemon (SIGBUS, libqb).',
    remark:
      'libqb 2 outlives this while it ends a connection, and not at other times. packages/ipc-qb/README.md says how far a program is trusted.',
  },
  {
    row: 'H4',
    symptom: 'The daemon could not stop while a tracking client was connected.',
    scenarios: [
      {
        name: 'a node leaves although its clients read nothing',
        property: 'The daemon ends within 5 s.',
        finds: ['h4-waits-for-clients'],
        run: leaveWithTrackers,
      },
    ],
    remark: 'test/e2e/clients.test.ts stops a real client and a daemon with it.',
  },
];

async function leaveWithTrackers(): Promise<void> {
  const c = await started({ nodes: 2 });
  const [program] = await programs(c);
  const watcher = new QuorumProgram(c, c.node(1));
  await c.run(100);
  program!.client.read(Infinity);
  watcher.client.read(Infinity);
  c.leave(1);
  assert.ok(await c.runUntil(() => c.nodes.length === 1, 5000), 'node 1 still runs');
  assert.equal(program!.client.closed, 'the node is leaving');
}
