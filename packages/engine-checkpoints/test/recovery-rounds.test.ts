import assert from 'node:assert/strict';
import { ManualTime, RecordedLog } from '@coterie/test-support';
import { piecesOf } from '../dist/entry-stream.js';
import { MemoryRecovery } from '../dist/memory-recovery.js';
import { RingMessage } from '../dist/ring-messages.js';
import type { StateEntry } from '../dist/state-entry.js';
import type { MemoryCopy } from '../dist/tables.js';
import { MAX_PIECE } from '../dist/wire.js';

const RING = { representative: 1, sequence: 8 };
const EARLIER_RING = { representative: 1, sequence: 4 };
const SECTION = { table: 1, key: 'k', version: 1, expires: 0, until: Infinity, updated: 0 };
/** This copy takes two pieces. */
const COPY = { last: 7, entries: [{ ...SECTION, value: new Uint8Array(MAX_PIECE) }] };

type Piece = Parameters<MemoryRecovery['received']>[0];

/** Node 1 of three, which has resumed from its disk. */
class Node {
  readonly time = new ManualTime();
  readonly log = new RecordedLog();
  readonly offers: number[] = [];
  readonly pieces: Piece[] = [];
  readonly losses: string[] = [];
  readonly custody = { speakers: undefined as unknown, lost: (why: string) => this.losses.push(why) };
  readonly cluster;
  readonly tables = {
    lacksTables: true,
    inMemory: (): MemoryCopy | undefined => undefined,
    recover: (entries: StateEntry[]) => void ([this.recovered, this.tables.lacksTables] = [entries, false]),
  };
  readonly recovery: MemoryRecovery;
  recovered: StateEntry[] | undefined;
  problem: string | undefined;
  isWritable = true;
  setForce!: (value: string | undefined) => void;

  constructor(members = [1, 2, 3], more: object = {}) {
    const view = { ring: RING, members };
    const agreement = { custody: this.custody };
    this.cluster = { nodeId: 1, nodes: [1, 2, 3], view, agreement, ...more };
    const database = {
      track: (key: string, isPrefix: boolean, changed: (change: object) => void) => {
        assert.deepEqual([key, isPrefix], ['runtime.force_state', false]);
        this.setForce = (value) => changed({ value: value && { value } });
      },
      set: (_: string, { value }: { value: string }) => (this.problem = value),
      delete: () => (this.problem = undefined),
    };
    const send = (id: number, _: unknown, message: Piece & { last: number }): void => {
      assert.equal(message.accepted, RING);
      if (id === RingMessage.offer) this.offers.push(message.last);
      else this.pieces.push(message);
    };
    const { cluster, time: timers, log } = this;
    const ports = { cluster, database, timers, log, outbox: { send }, isWritable: () => this.isWritable };
    this.recovery = new MemoryRecovery(this.tables as never, ports as never);
  }

  keep(copy: MemoryCopy | undefined): this {
    this.tables.inMemory = () => copy;
    this.recovery.keepCopy();
    return this;
  }

  /** Delivers the offers of the nodes 1, 2 and so on. */
  hear(...offers: number[]): this {
    offers.forEach((last, at) => this.recovery.offered({ accepted: RING, last }, at + 1));
    return this;
  }

  /** Delivers a copy without tables. */
  receive(from: number, accepted = RING): boolean {
    return this.recovery.received({ accepted, isLast: 1, data: piecesOf([]).next().value }, from);
  }

  /** Returns the offers on a further ring on which the tables are missing. */
  nextOffers(): number[] {
    this.offers.length = 0;
    this.tables.lacksTables = true;
    this.recovery.ringChanged();
    this.recovery.advance();
    return this.offers;
  }
}

describe('The offer of the tables in memory', () => {
  it('is made once on each ring, and only while that ring accepts changes', () => {
    const node = new Node();
    for (const isWritable of [false, true, true]) {
      node.isWritable = isWritable;
      node.recovery.advance();
      assert.deepEqual([node.offers, node.problem], [isWritable ? [0] : [], undefined]);
    }
    assert.deepEqual(node.nextOffers(), [0]);
    assert.deepEqual(new Node([1], { nodes: undefined }).nextOffers(), [0]);
  });

  it('names the last copy that had tables, unless that has been dropped', () => {
    const node = new Node().keep({ ...COPY, last: 5 }).keep(COPY);
    assert.deepEqual(node.keep(undefined).nextOffers(), [7]);
    node.recovery.dropCopy();
    assert.deepEqual(node.nextOffers(), [0]);
  });

  it('is not made if nothing is missing, which also frees the copy', () => {
    const node = new Node().keep(COPY);
    node.tables.lacksTables = false;
    node.recovery.advance();
    assert.deepEqual(node.offers, []);
    assert.deepEqual(node.nextOffers(), [0]);
  });

  it('waits for the absent nodes and names them, until they have been removed from the nodelist', () => {
    const node = new Node([1]);
    assert.deepEqual(node.nextOffers(), []);
    assert.match(node.problem!, /only copy: 2 3\.[^]*cluster remove 2 3"/);
    node.cluster.nodes = [1];
    node.time.advance(1000);
    assert.deepEqual([node.offers, node.problem], [[0], undefined]);
  });

  it('is no longer reported as waiting once the tables are complete', () => {
    const node = new Node([1]);
    node.recovery.advance();
    node.tables.lacksTables = false;
    node.recovery.advance();
    assert.equal(node.problem, undefined);
  });

  it("follows another node's offer, even if this node would wait or lacks nothing", () => {
    for (const lacksTables of [true, false]) {
      const node = new Node([1, 2]);
      node.tables.lacksTables = lacksTables;
      node.recovery.offered({ accepted: RING, last: 0 }, 2);
      assert.deepEqual(node.offers, [0]);
    }
  });

  it('is made without the absent nodes after a force, which counts only for the present wait', () => {
    for (const [value, lacksTables, isForced] of [
      ['yes', true, true],
      [undefined, true, true],
      ['no', true, false],
      ['yes', false, false],
    ] as const) {
      const node = new Node([1, 2]);
      node.tables.lacksTables = lacksTables;
      node.setForce(value);
      node.tables.lacksTables = true;
      node.time.advance(0);
      assert.deepEqual(node.offers, isForced ? [0] : []);
      assert.ok(node.hear(0, 0).receive(1));
      assert.deepEqual(node.nextOffers(), []);
    }
  });
});

describe('The copy of the tables in memory', () => {
  it('comes from the node with the highest offer, and from the first of equal ones', () => {
    for (const [source, ...offers] of [
      [1, 7, 6, 7],
      [2, 7, 8, 8],
      [3, 7, 0, 9],
    ]) {
      const node = new Node().keep(COPY).hear(...offers);
      assert.equal(node.pieces.length, source === 1 ? 1 : 0);
      for (const from of [1, 2, 3]) assert.equal(node.receive(from), from === source);
    }
  });

  it('is sent only once all members have made an offer on this ring, or all that speak for the engine', () => {
    for (const more of [{}, { agreement: {} }, { agreement: undefined }]) {
      const node = new Node([1, 2, 3], more).hear(0, 0);
      node.recovery.offered({ accepted: EARLIER_RING, last: 0 }, 3);
      assert.deepEqual([node.pieces.length, node.receive(1)], [0, false]);
      assert.equal(node.hear(0, 0, 0).pieces.length, 1);
    }
    const node = new Node();
    node.custody.speakers = [1, 2];
    assert.equal(node.hear(0, 0, 9).pieces.length, 1);
    assert.deepEqual([node.receive(3), node.receive(1, EARLIER_RING), node.receive(1)], [false, false, true]);
  });

  it('travels one piece at a time, and is added with the last piece', () => {
    const [source, other] = [new Node().keep(COPY).hear(7, 0, 0), new Node().hear(0, 7, 0)];
    for (const isLast of [false, true]) {
      const [piece, ...further] = source.pieces.splice(0);
      assert.deepEqual([further, other.recovered], [[], undefined]);
      const added = [source.recovery.received(piece!, 1), other.recovery.received(piece!, 2)];
      assert.deepEqual(added, [isLast, isLast]);
    }
    for (const { recovered, pieces, log } of [source, other]) {
      assert.deepEqual([recovered, pieces], [COPY.entries, []]);
      assert.match(log.lines[0]!.message, /has recovered/);
    }
    assert.deepEqual(source.nextOffers(), [0]);
  });

  it('is reported as lost if no member has one, but only if a node is absent', () => {
    const [all, some] = [new Node().hear(0, 0, 0), new Node([1, 2]).hear(0, 0)];
    for (const node of [all, some]) assert.deepEqual([node.receive(1), node.recovered], [true, []]);
    assert.deepEqual([all.losses.length, some.losses.length], [0, 1]);
    assert.match(all.log.lines[0]!.message, /start empty/);
  });

  it('ends without a report of its loss if the engine has no custody', () => {
    for (const agreement of [undefined, {}]) assert.ok(new Node([1, 2], { agreement }).hear(0, 0).receive(1));
  });
});
