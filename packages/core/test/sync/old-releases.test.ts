import assert from 'node:assert/strict';
import { OLDEST_RELEASE } from '../../dist/oldest-release.js';
import { encodeQuorum, encodeServices, encodeWire } from '../../dist/sync/messages.js';
import { OrderedRing, type SyncNode } from './ordered-ring.js';

const OWN = 1024;
const NEWER = '0.1.80';

/** Starts a round of nodes 1, 2, … with these releases. A node with the release `corosync` has only its services. */
function ringOf(...releases: (string | undefined)[]) {
  const ring = new OrderedRing();
  const told: unknown[] = [];
  const nodes = releases.map((release, index) => {
    const node = ring.node(index + 1, release === 'corosync' ? [2] : [2, OWN]);
    node.isCorosync = release === 'corosync';
    node.sync.tokens = {
      own: () => 1000,
      release,
      record: (from, message) => void (index === 0 && told.push([from, message.release])),
      corosync: (ids) => void (index === 0 && told.push(ids)),
    };
    return node;
  });
  const id = ring.install(nodes.map((node) => node.id));
  return { ring, id, nodes, first: nodes[0]!, told };
}

const outcomeOf = ({ journal }: SyncNode): string | undefined => journal.at(-1);

describe('The synchronisation of a ring with several releases', () => {
  it('is complete with the oldest supported release, and with corosync', () => {
    const { ring, nodes, told } = ringOf(NEWER, OLDEST_RELEASE, 'corosync');
    ring.settle();
    assert.deepEqual(nodes.map(outcomeOf), ['complete', 'complete', 'complete']);
    assert.deepEqual(told, [[1, NEWER], [2, OLDEST_RELEASE], [3]]);
  });

  it('is aborted before any engine is activated, and names each member that is too old', () => {
    const { ring, nodes, first } = ringOf(NEWER, '0.1.10', OLDEST_RELEASE, undefined);
    ring.settle();
    assert.deepEqual(first.journal.slice(2), ['abort 2', `abort ${OWN}`, 'refuse 2: 0.1.10, 4: 0.1.0']);
    assert.equal(first.sync.awaited, undefined);
    assert.deepEqual(
      nodes.flatMap(({ journal }) => journal.filter((entry) => entry.startsWith('activate'))),
      [],
    );
  });

  it('refuses nobody on a simulated node, which has no release', () => {
    const { ring, nodes } = ringOf(undefined, undefined);
    ring.settle();
    assert.deepEqual(nodes.map(outcomeOf), ['complete', 'complete']);
  });

  it("takes no release, offer or quorum from a message in corosync's group", () => {
    const { ring, id, first, told } = ringOf(NEWER, OLDEST_RELEASE);
    const offers = new Map([[OWN, { min: 7, max: 7, active: true }]]);
    const forged = [encodeWire(id, offers, 1, '0.1.10'), encodeQuorum(id)];
    ring.queue.splice(-1, 0, ...forged.map((bytes) => ({ from: 2, group: 'sync', bytes })));
    ring.queue.push({ from: 2, group: 'coterie-sync', bytes: encodeQuorum({ ...id, sequence: 99 }) });
    ring.settle();
    assert.equal(outcomeOf(first), 'complete');
    assert.deepEqual(first.running[1]!.participation.speakers, [1, 2]);
    assert.deepEqual(told, [[1, NEWER], [2, OLDEST_RELEASE], []]);
    assert.deepEqual(
      first.journal.filter((entry) => entry.startsWith('quorate')),
      ['quorate 99'],
    );
  });

  it('counts what it ignores', () => {
    const { ring, id, first } = ringOf(NEWER, OLDEST_RELEASE);
    ring.deliver({ from: 2, group: 'sync', bytes: Uint8Array.of(1) });
    ring.deliver({ from: 9, group: 'sync', bytes: encodeServices(id, []) });
    ring.deliver({ from: 2, group: 'sync', bytes: encodeServices({ ...id, sequence: 1 }, []) });
    assert.deepEqual(first.sync.ignored, { ring: 1, sender: 1, malformed: 1 });
  });

  it('passes on the inventories of the members that have sent one', () => {
    const { ring, nodes, first } = ringOf(NEWER, OLDEST_RELEASE, OLDEST_RELEASE, 'corosync');
    ring.queue.length = 0;
    const recorded: unknown[] = [];
    for (const node of nodes.slice(0, 2))
      node.sync.inventory = {
        encode: () => Uint8Array.of(node.id),
        record: (_, inventories, corosync) => {
          if (node === first) recorded.push([...inventories].join(' '), corosync);
          return [];
        },
      };
    ring.install([1, 2, 3, 4]);
    ring.settle();
    assert.deepEqual(recorded, ['1,1 2,2', [4]]);
  });

  it('initialises an engine that still holds messages only after the releases have been accepted', () => {
    for (const release of ['0.1.10', OLDEST_RELEASE]) {
      const { ring, first } = ringOf(NEWER, release);
      Object.defineProperty(first.running[1]!.participation.held, 'empty', { value: false });
      first.engine(OWN).calls.length = 0;
      ring.install([1, 2]);
      ring.settle();
      const accepted = release === OLDEST_RELEASE ? ['init', 'process', 'activate'] : [];
      assert.deepEqual(first.engine(OWN).calls, ['abort', ...accepted]);
    }
  });

  it("uses the executive's extensions only if every member offers them", () => {
    const isExtended = (other: string, max?: number): boolean | undefined => {
      const { ring, id, first } = ringOf(NEWER, other);
      const offers = new Map(max ? [[0, { min: 1, max, active: false }]] : []);
      const bytes = encodeWire(id, offers, 1, other);
      if (max !== undefined) ring.queue.splice(-1, 0, { from: 2, group: 'coterie-sync', bytes });
      ring.settle();
      return first.isExtended;
    };
    assert.deepEqual(
      [undefined, 3, 1, 0].map((max) => isExtended(OLDEST_RELEASE, max)),
      [true, true, false, false],
    );
    assert.equal(isExtended('corosync'), false);
  });
});

describe('A member that runs an engine with an old SDK', () => {
  it('ends the round, after which the engine counts as new on this node', () => {
    const { ring, first } = ringOf(NEWER, NEWER);
    const running = first.running[1]!;
    ring.settle();
    ring.install([1, 2], () => [1, 2]);
    first.sync.refuseSdk(running, 2);
    ring.settle();
    assert.deepEqual(first.journal.slice(-2), [
      `abort ${OWN}`,
      `refuse 2: the engine engine${OWN} with an old SDK`,
    ]);
    assert.equal(running.participation.active, false);
  });

  it('is not refused outside a round', () => {
    const { ring, first } = ringOf(NEWER, NEWER);
    ring.settle();
    first.sync.refuseSdk(first.running[1]!, 2);
    assert.deepEqual([outcomeOf(first), first.running[1]!.participation.active], ['complete', true]);
  });
});
