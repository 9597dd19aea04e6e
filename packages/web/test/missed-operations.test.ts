import assert from 'node:assert/strict';
import { pretending } from '@coterie/test-support/pretend';
import { recordDeparture, socketsThatMissed, type Socket } from '../dist/missed-clients.js';
import { OperationLog, type Audience, type Loss } from '../dist/operation-log.js';

describe('A client of Socket.IO', () => {
  const pretend = pretending();
  const socketOf = (issued: number, ...rooms: string[]): Socket => ({
    handshake: { issued },
    rooms: new Set(rooms),
    conn: { close: () => undefined },
  });
  const hasMissed = (socket: Socket, ...losses: Loss[]): boolean =>
    socketsThatMissed(losses, '/', [socket]).length > 0;

  function leaving(socket: Socket, departures: Readonly<Record<string, number>>): Socket {
    for (const [room, at] of Object.entries(departures)) {
      pretend(Date, { now: () => at });
      recordDeparture(socket, room);
    }
    return socket;
  }

  it('has missed an operation for its room, its namespace or everybody, and no other', () => {
    const audiences = [
      ['/', 'a'],
      ['/', null],
      [null, null],
      ['/', 'b'],
      ['/chat', 'a'],
      ['/chat', null],
    ] as const;
    assert.deepEqual(
      audiences.map(([nsp, room]) => hasMissed(socketOf(0, 'own', 'a'), [nsp, room, 10, 20])),
      [true, true, true, false, false, false],
    );
  });

  it('has missed it only if it had connected by the last such operation', () => {
    const losses: Loss[] = [
      [null, null, 10, 20],
      ['/', null, 10, 15],
    ];
    for (const each of [losses, losses.toReversed()])
      assert.deepEqual([hasMissed(socketOf(20), ...each), hasMissed(socketOf(21), ...each)], [true, false]);
  });

  it('has missed it if it has left that room only since the first such operation', () => {
    const afterLeaving = (departures: Record<string, number>): boolean =>
      hasMissed(leaving(socketOf(0), departures), ['/', 'a', 10, 20]);
    assert.deepEqual([{ a: 9 }, { a: 10 }, { a: 30 }, { b: 15 }].map(afterLeaving), [
      false,
      true,
      true,
      false,
    ]);
  });

  it('may have missed it if it has left two rooms since the first operation for any room', () => {
    const losses: Loss[] = [
      ['/', 'a', 10, 12],
      ['/', 'b', 15, 20],
      ['/', 'c', 13, 14],
    ];
    const after = (issued: number, x: number): boolean =>
      hasMissed(leaving(socketOf(issued), { x, y: 40 }), ...losses);
    assert.deepEqual([after(0, 9), after(0, 10), after(20, 30), after(21, 30)], [false, true, true, false]);
  });

  it('may be gone when its departure is recorded', () => {
    assert.doesNotThrow(() => recordDeparture(undefined, 'a'));
  });
});

describe('The log of operations', () => {
  const pretend = pretending();
  const to = (...rooms: string[]): Audience => ({ nsp: '/', rooms });
  let log: OperationLog;

  /** The operation took place at the time of its sequence number, and it is now 100. */
  const add = (origin: string, sequence: number, audience?: Audience, sent = 0): void =>
    log.add({ origin, sequence, at: sequence - 0.5 }, sent, audience);
  const lossesOf = (known: Record<string, number> = {}, before = 1): Loss[] =>
    log.lossesOf(new Map(Object.entries(known)), before);

  beforeEach(() => {
    log = new OperationLog();
    pretend(globalThis, { performance: { now: () => 100 } });
  });

  it('names each room with the times of its first and its last operation', () => {
    add('x', 20, to('a'));
    add('y', 10, to('a', 'b'));
    add('y', 15, to('a'));
    add('x', 30, to());
    add('x', 40);
    add('x', 50, { nsp: '/chat', rooms: ['a'] });
    assert.deepEqual(lossesOf(), [
      ['/', 'a', -90, -80],
      ['/', 'b', -90, -90],
      ['/', null, -70, -70],
      [null, null, -60, -60],
      ['/chat', 'a', -50, -50],
    ]);
  });

  it('omits what the other link knows of each origin, and what it has received since', () => {
    add('x', 1, to('known'));
    add('y', 1, to('other origin'));
    add('x', 2, to('missed'), 4);
    add('x', 3, to('received'), 5);
    assert.deepEqual(
      lossesOf({ x: 1 }, 5).map(([, room]) => room),
      ['other origin', 'missed'],
    );
  });

  describe('that is full', () => {
    /** With the overhead of its entry, this is an eighth of the limit. */
    const EIGHTH = to('a'.repeat(2 ** 18 - 50));
    const summary = (known?: Record<string, number>): unknown[] =>
      lossesOf(known).map(([nsp, , first, last]) => [nsp, first + 100, last + 100]);

    beforeEach(() => {
      for (const sequence of [2, 3, 1, 4, 5, 6, 7, 8]) add('x', sequence, EIGHTH, sequence === 3 ? 9 : 0);
    });

    it('keeps everything up to 2 Mi characters', () => assert.deepEqual(summary(), [['/', 1, 8]]));

    it('drops its oldest quarter beyond that, which may then have addressed anybody', () => {
      add('x', 9, to());
      assert.deepEqual(summary(), [
        [null, 3, 3],
        ['/', 4, 8],
        ['/', 9, 9],
      ]);
      assert.equal(summary({ x: 3 }).length, 2);
    });

    it('has room again after that', () => {
      for (const sequence of [9, 10, 11]) add('x', sequence, EIGHTH);
      assert.deepEqual(summary({ x: 3 }), [['/', 4, 11]]);
    });
  });
});
