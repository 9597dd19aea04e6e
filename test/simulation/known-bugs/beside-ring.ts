/** Bugs beside the rows of the catalogue, by commit: the ring and the network. */
import assert from 'node:assert/strict';
import { SlabPool } from '@coterie/sdk';
import {
  MAX_NODES,
  PacketQueue,
  Packer,
  commitTokenSize,
  decodeCommitToken,
  decodeJoin,
  encodeCommitToken,
  encodeJoin,
  joinSize,
  type CommitToken,
} from '@coterie/totem/internal';
import type { KnownBug } from './known-bug.js';
import { fullPackets } from './recovery.js';
import { tokensOnly } from './ordering.js';
import { counted, holds, programs, settle, started, tokenIn } from './ring.js';

export const rows: readonly KnownBug[] = [
  {
    row: '3020fd57, 208d907f',
    symptom: 'Recovery retransmitted messages with wrong lengths.',
    scenarios: [
      {
        name: 'recovered messages keep their length',
        property: 'Nodes that lacked the messages receive them complete.',
        finds: ['3020fd57-recovered-message-cut'],
        run: fullPackets,
      },
    ],
  },
  {
    row: '1d9f444f, ccb2290f',
    symptom: 'The buffers for joins and commit tokens had room for only about 100 nodes.',
    scenarios: [
      {
        name: 'joins and commit tokens of 384 nodes are read as they were written',
        property: 'Lists of the maximum number of nodes are decoded correctly.',
        finds: ['1d9f444f-hundred-nodes'],
        run: largestLists,
      },
    ],
  },
  {
    row: '48ffa889, 99faa3b8',
    symptom:
      'A node read a join while it handled a token, and went from recovery to the gather state. It then dropped everything that had arrived, messages included.',
    tests: [
      {
        file: 'packages/transport-udp/test/udp.test.ts',
        test: 'delivers waiting messages before a token',
        property: 'A node reads the messages that wait in the socket before it handles the token.',
        finds: [],
      },
    ],
    remark:
      'No bug is planted, because the simulated network has no socket to drain. While a node handles a token, it accepts only messages, and keeps only a LEAVE for later (Ring.defer).',
  },
  {
    row: '29c19bf5, fd9d3f0a',
    symptom: 'Assertions failed when recovery began.',
    remark:
      'Cannot occur: no assertion depends on what other nodes send. For recovery that begins repeatedly, see B7.',
  },
  {
    row: '0bf800e0',
    symptom: 'A node that considered all nodes failed never reached consensus.',
    scenarios: [
      {
        name: 'a node that counts everybody among the failed goes on alone',
        property: 'It forms a ring alone, and merges later.',
        finds: ['0bf800e0-nobody-left'],
        run: tokensOnly,
      },
    ],
  },
  {
    row: '8f281418',
    symptom: 'The backlog in the token became negative, and flow control stopped.',
    scenarios: [
      {
        name: 'the backlog of the token is that of live members',
        property:
          'The backlog never exceeds the content of all queues, even if a ring begins with full queues.',
        finds: ['8f281418-backlog-of-old-ring'],
        run: backlog,
      },
    ],
  },
  {
    row: '37858299',
    symptom: 'Token times had 32 bits, so statistics and warnings were wrong after 49.71 days.',
    scenarios: [
      {
        name: 'the age of the last token is right when the clock passes 2^32 ms',
        property: 'The age is below the token timeout.',
        finds: ['37858299-32-bit-time'],
        run: clockWraps,
      },
    ],
  },
  {
    row: '03f95dda',
    symptom: 'IPv6 headers are 20 bytes longer than those of IPv4, so packets were fragmented.',
    remark:
      'No bug is planted: netmtu is the length of a datagram, as in corosync 3.1 on udp and udpu (1,455 bytes in the captures). Lower netmtu to avoid fragments on IPv6.',
  },
  {
    row: '329d1648, f448d5af',
    symptom: 'The receive buffer truncated datagrams, and the node treated them as complete.',
    tests: [
      {
        file: 'packages/transport-udp/test/udpu.long.test.ts',
        test: 'carries empty and the largest datagrams, and counts larger ones',
        property: 'Datagrams of every size arrive complete.',
        finds: [],
      },
    ],
    remark: 'Receive buffers have room for the largest datagram, so none is truncated.',
  },
  {
    row: '6c3b337b',
    symptom: 'A node behind a firewall that blocked everything did not receive its own packets.',
    tests: [
      {
        file: 'packages/transport-udp/test/udpu.long.test.ts',
        test: 'delivers packets to itself from the event loop, and never during flush',
        property: 'Packets from a node to itself do not use the network.',
        finds: ['6c3b337b-hears-itself-by-network'],
      },
    ],
  },
  {
    row: '600fb408',
    symptom: 'Each time a node joined, the memory of an unfinished message leaked.',
    tests: [
      {
        file: 'packages/totem/test/groups/assemble.test.ts',
        test: 'and the normal one forget nodes that have left, and only those',
        property: 'Neither set keeps anything of a node that left.',
        finds: ['600fb408-transitional-set-kept'],
      },
    ],
  },
  {
    row: '7b02f176',
    symptom:
      'The room for a message was reserved twice, so large messages were refused although there was room.',
    scenarios: [
      {
        name: 'a message goes into a queue that has just room for it',
        property: 'A queue with exactly enough packets accepts a message of 1 MiB.',
        finds: ['7b02f176-room-reserved-twice'],
        run: justRoom,
      },
    ],
  },
  {
    row: '64fb3000',
    symptom:
      'When the node with the lowest id restarted within a long token timeout, no node announced that its processes had left.',
    scenarios: [
      {
        name: 'the lowest node restarts within a token timeout of 5 minutes',
        property: 'Programs on the other nodes see its processes leave.',
        finds: ['64fb3000-lowest-node-leaves-silently'],
        run: lowestRestarts,
      },
    ],
  },
  {
    row: 'knet CVE-2026-15811, 15812, 15813',
    symptom:
      'Keys stayed in memory, links could be spoofed, and reassembled packets could exceed their buffer.',
    tests: [
      {
        file: 'packages/transport-knet/test/links.long.test.ts',
        test: 'drops packets with a wrong source, and counts them by reason',
        property:
          'A packet counts for a link only if it comes from the address that the nodelist has for its sender on that link.',
        finds: [],
      },
      {
        file: 'packages/transport-knet/test/frames.test.ts',
        test: 'never cause an exception, whatever bytes are in their packets',
        property: 'Reassembly never exceeds the buffer of a frame, whatever numbers the fragments have.',
        finds: [],
      },
    ],
    remark:
      'The transport overwrites old keys when a change of keys ends, and all keys when the daemon ends.',
  },
];

function largestLists(): void {
  const half = (from: number) => Array.from({ length: MAX_NODES / 2 }, (_, i) => from + i);
  const ids = [...half(1), ...half(1 + MAX_NODES / 2)];
  assert.equal(ids.length, 384);
  const join = { nodeId: 1, systemFrom: 1, proc: ids, failed: ids.slice(1), ringSequence: 4 };
  const joined = new DataView(new ArrayBuffer(joinSize(ids.length, ids.length - 1)));
  encodeJoin(join, joined, 0);
  assert.deepEqual(decodeJoin(joined, 0, joined.byteLength).join, join);
  const entry = { representative: 1, ringSequence: 4, aru: 5, highDelivered: 5, receivedFlag: 1 };
  const token: CommitToken = {
    ...{ nodeId: 1, tokenSeq: 1, representative: 1, ringSequence: 8, retransFlag: 0, membIndex: 384 },
    ...{ members: ids, entries: ids.map(() => entry) },
  };
  const committed = new DataView(new ArrayBuffer(commitTokenSize(ids.length)));
  encodeCommitToken(token, committed, 0);
  assert.deepEqual(decodeCommitToken(committed, 0, committed.byteLength).token, token);
}

async function backlog(): Promise<void> {
  const c = await started({ nodes: 3 });
  const all = await programs(c);
  let most = 0;
  c.network.filter = (_from, _to, bytes) => {
    most = Math.max(most, tokenIn(bytes)?.backlog ?? 0);
    return true;
  };
  for (let i = 0; i < 600; i++) for (const program of all) program.say(1300);
  await c.run(10);
  assert.ok(most > 100, 'nothing waits');
  c.crash(3);
  await settle(c);
  await c.run(500);
  assert.ok(most < 3 * 600 * 2, `a backlog of ${most} packets`);
  holds(c);
}

async function clockWraps(): Promise<void> {
  const c = await started({ nodes: 2, uptime: 2 ** 32 - 5000 });
  await c.run(20_000);
  const age = counted(c, 1, 'stats.srp.time_since_token_last_received');
  assert.ok(age < 1000, `the last token was ${age} ms ago`);
}

function justRoom(): void {
  const queue = new PacketQueue(1 + Math.ceil(0x10_0000 / 1400));
  const packer = new Packer(1410, new SlabPool(256 * 1024, 4), queue, new PacketQueue(1));
  assert.ok(packer.add(new Uint8Array(0), new Uint8Array(0x10_0000), undefined), 'refused');
}

async function lowestRestarts(): Promise<void> {
  const c = await started({ nodes: 3, config: { totem: { token: 300_000 } } });
  const [, ...others] = await programs(c);
  c.crash(1);
  await c.run(1000);
  c.start(1);
  await settle(c);
  await c.run(1000);
  for (const { members } of others)
    assert.deepEqual(
      members.map(({ nodeId }) => nodeId),
      [2, 3],
    );
  holds(c);
}
