import assert from 'node:assert/strict';
import { pretending } from '@coterie/test-support/pretend';
import type { Audience } from '../dist/operation-log.js';
import { Sequences, type Envelope } from '../dist/sequences.js';

const WALL = 1_000_000;
const ROOM = {} as Audience;

describe('The sequence numbers of a link', () => {
  const pretend = pretending();
  let now: number;
  let link: Sequences;

  beforeEach(() => {
    [now, link] = [500, new Sequences()];
    pretend(performance, { now: () => now });
    pretend(Date, { now: () => WALL + now });
    pretend(link.log, { add: () => undefined });
  });

  const from = (origin: string, sequence: number, ...follows: Envelope['follows']): Envelope => ({
    origin,
    sequence,
    follows,
  });

  it('name the last operation that the link has sent and the last one that it has received, with their ages', () => {
    link.commit(ROOM);
    link.commit(undefined);
    now += 10;
    link.accept(from('a', 1), ROOM);
    link.accept(from('a', 2), undefined);
    now += 20;
    const follows = [
      [link.origin, 1, 30],
      ['a', 1, 20],
    ];
    assert.deepEqual(link.next(), { origin: link.origin, sequence: 3, follows });
  });

  it('mark a message as a duplicate only if it or a later one was delivered', () => {
    link.accept(from('a', 2), undefined);
    const messages = [from('a', 1), from('a', 2), from('a', 3), from('b', 1)];
    assert.deepEqual(
      messages.map((each) => link.isDuplicate(each)),
      [true, true, false, false],
    );
  });

  it('reveal each missed operation once, and none that the link has sent or received', () => {
    link.commit(ROOM);
    link.accept(from('a', 1), ROOM);
    assert.equal(link.accept(from('b', 1, [link.origin, 1, 0], ['a', 1, 0]), undefined), undefined);
    assert.deepEqual(link.accept(from('b', 2, ['b', 1, 0], ['a', 3, 40]), undefined), {
      time: WALL + now - 40,
      known: [
        [link.origin, 1],
        ['a', 1],
        ['b', 1],
      ],
    });
    assert.equal(link.accept(from('b', 3, ['a', 3, 50]), undefined), undefined);
  });

  it('date a gap by its latest operation, but that of an unknown sender no later than the last join', () => {
    link.metAt = WALL + now - 100;
    link.accept(from('a', 1), undefined);
    const timeOf = (...follows: Envelope['follows']): number =>
      WALL + now - link.accept(from('b', 1, ...follows), undefined)!.time;
    assert.deepEqual(
      [timeOf(['c', 1, 10]), timeOf(['d', 1, 300]), timeOf(['a', 2, 10], ['e', 1, 20])],
      [100, 300, 10],
    );
  });

  it('pass a missed operation on unless the link knows of a later one', () => {
    const passedOn = [30, 40, 30, 20].map((ageMs, at) => {
      link.accept(from('b', at + 1, ['a', at + 1, ageMs]), undefined);
      return link.next().follows.join();
    });
    assert.deepEqual(passedOn, ['a,1,30', 'a,1,30', 'a,1,30', 'a,4,20']);
  });

  it('log an operation of the link once, although the group delivers it to the link too', () => {
    const logged: string[] = [];
    pretend(link.log, { add: ({ origin }: Envelope) => logged.push(origin) });
    const envelope = link.next();
    link.commit(ROOM);
    for (const each of [envelope, from('a', 1)]) link.accept(each, ROOM);
    assert.deepEqual(logged, [link.origin, 'a']);
  });
});
