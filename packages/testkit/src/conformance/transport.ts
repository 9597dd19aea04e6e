import assert from 'node:assert/strict';
import { setTimeout } from 'node:timers/promises';
import { SlabPool, type Member, type Slab } from '@coterie/sdk';
import type { Demand } from './demand.js';
import { packageUnderTest, type PackageUnderTest } from './package-under-test.js';
import { LARGEST, TransportNode, packet } from './transport-node.js';

/** A transport, and where its nodes can be. */
export interface TransportSubject {
  /** The folder of the plugin's package. The suite tests what its manifest names, so the package must be built. */
  readonly folder: string | URL;
  /** The value of `totem.transport` that selects the transport. */
  readonly name: string;
  /** The plugin's section of corosync.conf, as it is after schema validation. Default: empty. */
  readonly section?: Readonly<Record<string, unknown>>;
  /** Nodes 1 to `count`, at addresses where their transports can be opened on this machine now. */
  members(count: number): readonly Member[] | Promise<readonly Member[]>;
}

/** Milliseconds that something may take to happen, and between two attempts of it. */
const TIMEOUT_MS = 5_000;
const PAUSE = 25;
/** Milliseconds in which a packet that must not come would come. */
const SILENCE = 150;

/**
 * Returns the conformance tests for a transport, which run in real time. Delivery is best effort, so the tests resend
 * each packet until it arrives: a transport that loses some packets passes, and one that changes a packet fails.
 *
 * @example for (const { title, run } of transportConformance(subject)) it(title, run);
 */
export function transportConformance(subject: TransportSubject): readonly Demand[] {
  const on = (title: string, count: number, run: (...nodes: TransportNode[]) => Promise<void>): Demand => ({
    title,
    run: async () =>
      withNodes(subject, await packageUnderTest(subject.folder), await subject.members(count), run),
  });
  return [
    {
      title: 'passes the checks that a daemon makes before it runs a plugin',
      run: async () => {
        const { found } = await packageUnderTest(subject.folder);
        assert.ok(found.manifest.transports.includes(subject.name), 'its manifest names the transport');
      },
    },
    on('brings a broadcast to every other member', 3, broadcasts),
    on('brings a unicast to one member only', 3, unicasts),
    on('brings a unicast to itself', 1, (a) => unicastUntilHeard(a, a, 'it does not know itself')),
    on('sends nothing before flush', 2, waitsForFlush),
    on('changes and cuts no packet, whatever its size', 2, intact),
    on('knows its members only', 3, knowsMembers),
    on('never writes again to memory that somebody retains', 2, retains),
    on('gives back the memory of what it has sent', 2, releases),
    on('tells the state of its links, and counts', 2, reports),
    on('may be closed from inside a delivery', 2, closesInside),
    {
      title: 'can be opened again where it was closed',
      run: () => reopens(subject),
    },
  ];
}

async function withNodes(
  { name, section = {} }: TransportSubject,
  { loaded }: PackageUnderTest,
  members: readonly Member[],
  run: (...nodes: TransportNode[]) => Promise<void>,
): Promise<void> {
  const nodes = members.map((member) => new TransportNode(loaded, name, section, member, members));
  try {
    for (const node of nodes) await node.open();
    await run(...nodes);
  } finally {
    await Promise.all(nodes.map((node) => node.close()));
  }
}

async function broadcasts(a: TransportNode, ...others: TransportNode[]): Promise<void> {
  await broadcastUntil(a, [packet(1, 100)], () => others.every((node) => node.numbers.includes(1)));
}

async function unicasts(a: TransportNode, b: TransportNode, c: TransportNode): Promise<void> {
  await unicastUntilHeard(a, b, 'node 2 is unknown');
  await setTimeout(SILENCE);
  assert.deepEqual(c.numbers, [], 'node 3 got what was for node 2');
  assert.deepEqual(a.numbers, [], 'node 1 got what was for node 2');
}

async function waitsForFlush(a: TransportNode, b: TransportNode): Promise<void> {
  a.broadcast(packet(1, 100));
  a.unicast(b.id, packet(2, 100));
  await setTimeout(SILENCE);
  assert.deepEqual(b.numbers, [], 'packets arrived before flush');
  a.flush();
  await broadcastUntil(a, [packet(3, 100)], () => [1, 2, 3].some((number) => b.numbers.includes(number)));
}

async function intact(a: TransportNode, b: TransportNode): Promise<void> {
  const sizes = [4, 5, 57, 100, 999, 1455, LARGEST - 1, LARGEST];
  const packets = sizes.map((size, number) => packet(number, size));
  await broadcastUntil(a, packets, () => sizes.every((_, number) => b.numbers.includes(number)));
  for (const bytes of b.packets) {
    const number = bytes.readUInt32LE(0);
    assert.deepEqual(bytes, packet(number, sizes[number]!), `packet ${number} arrived corrupted`);
  }
}

async function knowsMembers(a: TransportNode, b: TransportNode, c: TransportNode): Promise<void> {
  assert.equal(a.unicast(77, packet(1, 50)), false, 'it takes a packet for a node that is no member');
  a.transport.setMembers(a.without(b.id));
  assert.equal(a.unicast(b.id, packet(1, 50)), false, 'it takes a packet for a node that was removed');
  await broadcastUntil(a, [packet(2, 50)], () => c.numbers.includes(2));
  a.transport.setMembers(a.without());
  await until(
    () => b.numbers.includes(3),
    () => {
      a.unicast(b.id, packet(3, 50));
      a.flush();
    },
  );
}

async function retains(a: TransportNode, b: TransportNode): Promise<void> {
  const kept: { slab: Slab; offset: number; length: number; copy: Buffer }[] = [];
  b.onBatch = ({ slab, count, offsets, lengths }) => {
    for (let i = 0; i < count; i++) {
      const offset = offsets[i]!;
      const length = lengths[i]!;
      slab.retain();
      kept.push({ slab, offset, length, copy: Buffer.from(slab.bytes.subarray(offset, offset + length)) });
    }
  };
  let sent = 0;
  await until(
    () => kept.length >= 200,
    () => {
      a.broadcast(...Array.from({ length: 20 }, () => packet(sent++, 1000)));
      a.flush();
    },
  );
  for (const { slab, offset, length, copy } of kept) {
    assert.deepEqual(Buffer.from(slab.bytes.subarray(offset, offset + length)), copy);
    slab.release();
  }
}

async function releases(a: TransportNode, b: TransportNode): Promise<void> {
  const pool = new SlabPool(1000, 1);
  const slab = pool.take();
  a.transport.broadcast(slab, 0, 500);
  a.transport.unicast(b.id, slab, 500, 500);
  slab.release();
  assert.notEqual(pool.take(), slab, 'it gave back what it had not sent yet');
  a.flush();
  await until(() => pool.take() === slab);
}

async function reports(a: TransportNode, b: TransportNode): Promise<void> {
  await broadcasts(a, b);
  const links = a.transport.links();
  assert.ok(links.length > 0, 'it has no link');
  assert.ok(
    links.some(({ up }) => up),
    `no link is up: ${links.map(({ reason }) => reason).join(', ')}`,
  );
  for (const [name, value] of a.transport.counters()) {
    assert.match(name, /^[a-z][a-z0-9_.]*$/, 'counters are named like keys of the database');
    assert.ok(Number.isSafeInteger(value) && value >= 0, `${name} is ${value}`);
  }
}

async function closesInside(a: TransportNode, b: TransportNode): Promise<void> {
  let closed: Promise<void> | undefined;
  b.onBatch = () => {
    closed ??= b.close();
  };
  const packets = Array.from({ length: 50 }, (_, number) => packet(number, 500));
  await broadcastUntil(a, packets, () => closed !== undefined);
  await closed;
  const heard = b.packets.length;
  a.broadcast(packet(1, 50));
  a.flush();
  b.broadcast(packet(2, 50));
  b.flush();
  await setTimeout(SILENCE);
  assert.equal(b.packets.length, heard, 'packets came after close had been done');
}

async function reopens(subject: TransportSubject): Promise<void> {
  const under = await packageUnderTest(subject.folder);
  const members = await subject.members(2);
  for (let round = 0; round < 2; round++) await withNodes(subject, under, members, broadcasts);
}

function broadcastUntil(from: TransportNode, packets: Buffer[], condition: () => boolean): Promise<void> {
  return until(condition, () => {
    from.broadcast(...packets);
    from.flush();
  });
}

/** @param unknown the failure if the sender does not know the receiver */
function unicastUntilHeard(from: TransportNode, to: TransportNode, unknown: string): Promise<void> {
  const isHeard = () => to.numbers.includes(1);
  return until(isHeard, () => {
    assert.ok(from.unicast(to.id, packet(1, 100)), unknown);
    from.flush();
  });
}

/** Makes an attempt again and again until it has led to something. @throws AssertionError if that takes too long */
async function until(condition: () => boolean, attempt: () => void = () => undefined): Promise<void> {
  // Counts the pauses, because the time in which a busy machine runs other processes is not the transport's.
  for (let waited = PAUSE; ; waited += PAUSE) {
    attempt();
    await setTimeout(PAUSE);
    if (condition()) return;
    assert.ok(waited < TIMEOUT_MS, `timeout after ${TIMEOUT_MS} ms`);
  }
}
