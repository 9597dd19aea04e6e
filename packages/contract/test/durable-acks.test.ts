import assert from 'node:assert/strict';
import { ManualTime } from '@coterie/test-support/manual-time';
import { DurableAcks } from '../dist/replication/durable-acks.js';
import { most } from '../dist/replication/majority.js';

describe('a durable write on three members', () => {
  const MEMBERS = [1, 2, 3];
  let time: ManualTime;
  let acks: DurableAcks;
  let held: boolean;
  /** The times of the requests to repeat the reports. */
  let nacks: number[];
  /** The outcomes, in their order. */
  let told: string[];

  function write(...positions: readonly number[]): void {
    for (const position of positions)
      acks.wait(position, (stored) => told.push(`${position} ${stored ? 'stored' : 'failed'}`));
  }

  function store(position: number | undefined, ...nodes: readonly number[]): void {
    for (const node of nodes) acks.heard(node, position);
  }

  beforeEach(() => {
    [time, held, nacks, told] = [new ManualTime(), false, [], []];
    acks = new DurableAcks(
      time,
      () => MEMBERS,
      (nodes) => most(MEMBERS, (node) => nodes.has(node)),
      () => nacks.push(time.now()),
      () => held,
    );
  });

  it('is acknowledged when a majority has stored its position, and not the one before', () => {
    write(5, 6);
    store(4, 1, 2, 3);
    assert.deepEqual(told, []);
    store(5, 1, 2);
    assert.deepEqual(told, ['5 stored']);
    store(6, 2, 3);
    assert.deepEqual(told, ['5 stored', '6 stored']);
  });

  it('is not acknowledged by one member, however often and far that reports', () => {
    write(1);
    for (const position of [1, 1, 2, 9]) store(position, 1);
    assert.deepEqual(told, []);
  });

  for (const order of [MEMBERS, [3, 2, 1], [2, 3, 1]])
    it(`is acknowledged up to the middle position, with reports from ${order.join(', ')}`, () => {
      write(1, 2, 3);
      held = true;
      for (const node of order) store(node, node);
      assert.deepEqual(told, []);
      held = false;
      time.advance(200);
      assert.deepEqual(told, ['1 stored', '2 stored']);
    });

  it('is acknowledged at once only if its position is stored already', () => {
    store(5, 1, 2);
    write(4, 5, 6);
    assert.deepEqual(told, ['4 stored', '5 stored']);
  });

  it('waits for the state with which the ring began, even at position 0', () => {
    write(0);
    assert.deepEqual(told, []);
    store(0, 1, 2);
    assert.deepEqual(told, ['0 stored']);
  });

  it('counts the highest report of a member, which may have overtaken a lower one', () => {
    write(5);
    store(5, 1);
    store(3, 1);
    store(5, 2);
    assert.deepEqual(told, ['5 stored']);
  });

  it('waits for the first commit of a new ring, where no report of the old one counts', () => {
    store(5, 1, 2);
    write(7);
    acks.begin();
    write(0, 1);
    store(0, 3);
    assert.deepEqual(told, []);
    store(0, 1);
    assert.deepEqual(told, ['7 stored', '0 stored']);
  });

  it('survives one failing disk', () => {
    write(1);
    store(undefined, 3);
    write(2);
    assert.deepEqual([told, acks.possible, acks.isFailing(3), acks.isFailing(2)], [[], true, true, false]);
    store(2, 1, 2);
    assert.deepEqual(told, ['1 stored', '2 stored']);
  });

  it('fails at once with two failing disks, unless it is stored already', () => {
    store(1, 1, 2);
    write(2);
    store(undefined, 2, 3);
    assert.deepEqual([told, acks.possible], [['2 failed'], false]);
    write(1, 3);
    assert.deepEqual(told, ['2 failed', '1 stored', '3 failed']);
  });

  it('is possible again when a failing member reports a position, and on a new ring', () => {
    store(undefined, 2, 3);
    store(0, 2);
    assert.equal(acks.possible, true);
    store(undefined, 2);
    acks.begin();
    assert.equal(acks.possible, true);
  });

  it('is not refused while no disk fails, even if the members do not suffice yet', () => {
    acks = new DurableAcks(
      time,
      () => [1],
      (nodes) => nodes.size > 1,
      () => undefined,
      () => false,
    );
    write(1);
    assert.deepEqual(told, []);
  });

  it('fails after 10 to 20 seconds, and later writes do not postpone that', () => {
    write(1);
    time.advance(9999);
    write(2);
    time.advance(2);
    write(3);
    time.advance(9998);
    assert.deepEqual(told, []);
    time.advance(1);
    assert.deepEqual(told, ['1 failed', '2 failed']);
    time.advance(9999);
    assert.equal(told.length, 2);
    time.advance(1);
    assert.deepEqual(told.slice(2), ['3 failed']);
  });

  for (const isStored of [true, false])
    it(`gets the whole timeout after a write that ${isStored ? 'was stored' : 'has timed out'}`, () => {
      write(1);
      time.advance(isStored ? 5000 : 25_000);
      if (isStored) store(1, 1, 2);
      write(2);
      time.advance(19_999);
      assert.equal(told.length, 1);
      time.advance(1);
      assert.deepEqual(told.slice(1), ['2 failed']);
    });

  it('asks for the reports after each 200 ms in which no write was acknowledged', () => {
    write(2);
    time.advance(100);
    write(3);
    store(1, 1, 2);
    time.advance(350);
    store(2, 1, 2);
    time.advance(200);
    store(3, 1, 2);
    time.advance(1000);
    assert.deepEqual(nacks, [200, 400, 650]);
  });
});
