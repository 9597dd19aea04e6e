import assert from 'node:assert/strict';
import type { Session } from '@coterie/sdk';
import { sameSession } from '@coterie/sdk';
import { Flag, MOST_CLAIMS, Mode } from '@coterie/engine-locks/messages';
import { LockTable, type Claim } from '../dist/lock-table.js';

const ring = { sequence: 4, representative: 1 };
const session = (client: number): Session => ({ node: 1, life: 1, client });

/** A table that counts its work: the reads of claims' fields, and the calls of its listener. */
class Counted {
  work = 0;
  readonly wanted: string[] = [];
  private readonly count = (): void => void this.work++;
  readonly table = new LockTable({
    granted: this.count,
    denied: this.count,
    stolen: this.count,
    changed: this.count,
    wanted: (holder, waiter) => void this.wanted.push(`${holder.owner.client} ${waiter.owner.client}`),
  });

  claim(client: number, name: string, mode: number, flags = 0): void {
    const owner = session(client);
    const claim: Claim = {
      name,
      owner,
      pid: 1,
      number: 1,
      signal: 0n,
      mode,
      flags,
      fence: 0n,
      orphan: false,
    };
    const get = (target: Claim, key: keyof Claim): unknown => (this.work++, target[key]);
    this.table.claim(new Proxy(claim, { get }), ring);
  }

  release(client: number, name: string): void {
    this.table.release(name, session(client), 1, false, ring);
  }

  end(client: number): void {
    const only = session(client);
    this.table.end((other) => (this.work++, sameSession(other, only)), ring, only);
  }
}

const loads: Record<string, (locks: Counted, clients: readonly number[]) => void> = {
  'shared holders that release': (locks, clients) => {
    for (const client of clients) locks.claim(client, 'a', Mode.shared);
    for (const client of clients) locks.release(client, 'a');
  },
  'waiters that give up, the last one first': (locks, clients) => {
    for (const client of clients) locks.claim(client, 'a', Mode.exclusive, Flag.keep);
    for (const client of clients.toReversed()) locks.release(client, 'a');
  },
  'shared holders and exclusive waiters': (locks, clients) => {
    for (const client of clients)
      locks.claim(client, 'a', client < clients.length / 2 ? Mode.shared : Mode.exclusive);
    for (const client of clients) locks.release(client, 'a');
  },
  'programs that die with a lock each': (locks, clients) => {
    for (const client of clients) locks.claim(client, `${client}`, Mode.exclusive);
    for (const client of clients) locks.end(client);
  },
};

describe('the work of the lock table', function () {
  this.timeout(30_000);

  for (const [what, load] of Object.entries(loads))
    it(`is linear for ${what}`, () => {
      const perClaim = (claims: number): number => {
        const locks = new Counted();
        load(locks, [...Array(claims).keys()]);
        assert.equal(locks.table.size, 0);
        return locks.work / claims;
      };
      const few = perClaim(100);
      for (const claims of [1000, MOST_CLAIMS]) {
        const many = perClaim(claims);
        assert.ok(many < 2 * few, `${many} steps for each of ${claims} claims, ${few} for each of 100`);
      }
    });

  it('includes telling a sole holder of all waiters, and many holders of the first 16', () => {
    for (const [holders, announced] of [
      [1, 50],
      [16, 50],
      [17, 16],
    ] as const) {
      const locks = new Counted();
      for (let client = 0; client < holders + 50; client++)
        locks.claim(client, 'a', client < holders ? Mode.shared : Mode.exclusive);
      assert.equal(new Set(locks.wanted).size, holders * announced);
    }
  });
});

describe('the lock table', () => {
  it('grants the locks of an ended session in the order of their queues, as members of earlier releases do', () => {
    const locks = new Counted();
    const claim = (client: number, number: number, name: string): void => {
      const fixed = { pid: 1, signal: 0n, mode: Mode.exclusive, flags: 0, fence: 0n, orphan: false };
      locks.table.claim({ ...fixed, name, owner: session(client), number }, ring);
    };
    claim(1, 1, 'older');
    claim(2, 1, 'newer');
    claim(2, 2, 'older');
    locks.release(1, 'older');
    claim(3, 1, 'newer');
    claim(3, 2, 'older');
    locks.end(2);
    assert.ok(locks.table.holder('older')!.fence < locks.table.holder('newer')!.fence);
  });
});
