import assert from 'node:assert/strict';
import type { Session } from '@coterie/sdk';
import { LockTable, type Claim } from '../dist/lock-table.js';
import { DeniedReason, Flag, MOST_CLAIMS, Mode } from '../dist/wire.js';

const RING = { representative: 1, sequence: 4 };
const SHARED = { mode: Mode.shared };
const KEEP = { flags: Flag.keep };
const STEAL = { flags: Flag.steal };
const IF_AVAILABLE = { flags: Flag.ifAvailable };

const session = (client: number): Session => ({ node: 1, life: 1, client });
const programOf = (claim: Claim | undefined): number | undefined => claim?.owner.client;

describe('the lock table', () => {
  let table: LockTable;
  let events: string[];
  /** The locks whose holder has changed. */
  let changes: string[];

  const newTable = (): LockTable =>
    new LockTable({
      granted: (claim) => events.push(`${programOf(claim)} gets ${claim.name}`),
      denied: (claim, reason) => events.push(`${programOf(claim)} is denied: ${reason}`),
      stolen: (claim) => events.push(`${programOf(claim)} loses ${claim.name}`),
      wanted: (holder, waiting) => events.push(`${programOf(waiting)} waits for ${programOf(holder)}`),
      changed: (name) => changes.push(name),
    });

  /** Program `client` claims lock `a` exclusively, under the number 1, unless `parts` say otherwise. */
  function claim(client: number, parts: Partial<Claim> = {}): Claim {
    const made: Claim = {
      ...{ name: 'a', owner: session(client), pid: client, number: 1, signal: 0n },
      ...{ mode: Mode.exclusive, flags: 0, fence: 0n, orphan: false, ...parts },
    };
    table.claim(made, RING);
    return made;
  }

  const release = (client: number, keep = false): void => table.release('a', session(client), 1, keep, RING);
  const end = (...clients: number[]): void => table.end(({ client }) => clients.includes(client), RING);
  const heard = (): string[] => events.splice(0);
  const grants = (): string[] => heard().filter((event) => event.includes('gets'));
  /** The programs in the queue of lock `a`, with a star for each holder. */
  const queue = (): string =>
    Array.from(table.claims('a'), (each) => `${programOf(each)}${each.fence > 0n ? '*' : ''}`).join(' ');

  beforeEach(() => {
    [table, events, changes] = [newTable(), [], []];
  });

  it('grants an exclusive lock to one program at a time, in order, with rising fencing tokens', () => {
    const claims = [claim(1), claim(2), claim(3)];
    assert.deepEqual(heard(), ['1 gets a', '2 waits for 1', '3 waits for 1']);
    assert.deepEqual([table.holder('a'), table.next('a'), table.size], [claims[0], claims[1], 3]);
    release(1);
    assert.deepEqual([heard(), queue()], [['2 gets a'], '2* 3']);
    release(2);
    assert.ok(claims[0]!.fence < claims[1]!.fence && claims[1]!.fence < claims[2]!.fence);
  });

  it('knows nothing of a lock after its last release', () => {
    claim(1);
    release(1);
    table.purge('a', RING);
    assert.deepEqual(
      [table.holder('a'), table.next('a'), table.hasOrphan('a'), queue(), table.size],
      [undefined, undefined, false, '', 0],
    );
    claim(1, IF_AVAILABLE);
    assert.equal(queue(), '1*');
  });

  it('shares a lock only among shared claims, and lets none pass a waiting exclusive one', () => {
    for (const client of [1, 2, 3, 4, 5]) claim(client, client === 3 ? {} : SHARED);
    assert.deepEqual(heard(), ['1 gets a', '2 gets a', '3 waits for 1', '3 waits for 2']);
    release(1);
    assert.equal(queue(), '2* 3 4 5');
    release(2);
    assert.equal(queue(), '3* 4 5');
    release(3);
    assert.equal(queue(), '4* 5*');
  });

  it('shares the lock with those behind an exclusive waiter that gives up', () => {
    for (const client of [1, 2, 3]) claim(client, client === 2 ? {} : SHARED);
    release(2);
    assert.equal(queue(), '1* 3*');
  });

  it('keeps the order when waiters leave from the front, the middle and the end', () => {
    for (const client of [1, 2, 3, 4, 5, 6, 7]) claim(client);
    for (const client of [4, 5, 7, 2]) release(client);
    claim(8);
    assert.deepEqual([queue(), programOf(table.next('a'))], ['1* 3 6 8', 3]);
  });

  it('reports a change of the longest holder, and no other change', () => {
    claim(1, SHARED);
    assert.deepEqual(changes.splice(0), ['a']);
    for (const client of [2, 3]) claim(client, SHARED);
    release(2);
    assert.deepEqual(changes, []);
    release(1);
    release(3);
    assert.deepEqual(changes, ['a', 'a']);
  });

  it('ignores a repeated claim, and a release by another program or of another name', () => {
    claim(1);
    claim(1, { name: 'b' });
    release(2);
    table.release('b', session(1), 1, false, RING);
    table.release('a', session(1), 2, false, RING);
    assert.deepEqual([heard(), queue(), table.size], [['1 gets a'], '1*', 1]);
  });

  it('keeps the other claims of a program that releases one', () => {
    claim(1);
    claim(1, { name: 'b', number: 2 });
    release(1);
    assert.deepEqual([queue(), table.next('b')], ['', undefined]);
    assert.deepEqual(
      Array.from(
        table.heldBy(() => true),
        ({ name }) => name,
      ),
      ['b'],
    );
    end(1);
    assert.equal(table.size, 0);
  });

  it('grants a claim with ifAvailable only if it would not wait', () => {
    const taken = (client: number): string => `${client} is denied: ${DeniedReason.taken}`;
    claim(1, SHARED);
    claim(2, { ...SHARED, ...IF_AVAILABLE });
    claim(3, IF_AVAILABLE);
    assert.deepEqual(heard(), ['1 gets a', '2 gets a', taken(3)]);
    claim(4);
    claim(5, { ...SHARED, ...IF_AVAILABLE });
    assert.deepEqual([heard().at(-1), queue()], [taken(5), '1* 2* 4']);
    release(4);
    claim(5, { ...SHARED, ...IF_AVAILABLE });
    assert.equal(queue(), '1* 2* 5*');
  });

  it('gives a stolen lock to the thief alone, tells all holders first, and keeps the waiters', () => {
    const [, victim] = [claim(1, SHARED), claim(2, SHARED), claim(3), heard()];
    const thief = claim(4, { flags: Flag.steal | Flag.ifAvailable });
    assert.deepEqual([heard(), queue(), table.size], [['1 loses a', '2 loses a', '4 gets a'], '4* 3', 2]);
    assert.ok(thief.fence > victim.fence);
    for (const client of [1, 3]) release(client);
    assert.equal(queue(), '4*');
  });

  it('queues later claims behind the thief of a lock without waiters', () => {
    claim(1, STEAL);
    claim(2, STEAL);
    claim(3);
    assert.equal(queue(), '2* 3');
  });

  for (const [holders, waiters, told] of [
    [16, 17, 16],
    [17, 16, 17],
    [17, 17, 0],
  ] as const)
    it(`tells ${told} of ${holders} holders of waiter number ${waiters}`, () => {
      for (let i = 0; i < holders; i++) claim(100 + i, SHARED);
      for (let i = 1; i < waiters; i++) claim(i);
      heard();
      claim(waiters);
      assert.equal(heard().length, told);
    });

  it(`takes ${MOST_CLAIMS} claims, and no more`, () => {
    table.size = MOST_CLAIMS - 1;
    claim(1);
    claim(2, STEAL);
    assert.deepEqual(heard(), ['1 gets a', `2 is denied: ${DeniedReason.tooMany}`]);
  });

  it('removes all claims of ended programs before it grants, and no others', () => {
    for (const client of [1, 2, 3]) claim(client);
    heard();
    end(1, 2);
    assert.deepEqual([heard(), queue()], [['3 gets a'], '3*']);
  });

  it('grants the locks of an ended program in the order of their queues, as a restored table does', () => {
    const names = ['c', 'a', 'b'];
    for (const [number, name] of names.entries()) claim(1, { name, number });
    for (const [number, name] of names.toReversed().entries()) claim(2, { name, number });
    for (const [number, name] of names.entries()) claim(3, { name, number });
    end(1);
    const copy = newTable();
    copy.restore(table.snapshot());
    heard();
    for (const each of [table, copy]) {
      each.end(({ client }) => client === 2, RING);
      assert.deepEqual(grants(), ['3 gets c', '3 gets a', '3 gets b']);
    }
    assert.deepEqual(copy.snapshot(), table.snapshot());
  });

  it('lists the locks that programs hold, and not those that they wait for', () => {
    claim(1);
    claim(2);
    claim(2, { name: 'b', number: 2 });
    assert.deepEqual(
      Array.from(
        table.heldBy(({ client }) => client === 2),
        ({ name }) => name,
      ),
      ['b'],
    );
  });

  it('keeps the lock of an ended holder with keep until a purge, but not the claim of such a waiter', () => {
    const [holder] = [claim(1, KEEP), claim(2, KEEP), claim(3)];
    table.purge('a', RING);
    assert.deepEqual([queue(), table.hasOrphan('a')], ['1* 2 3', false]);
    end(1, 2);
    release(1);
    assert.deepEqual([queue(), table.hasOrphan('a'), holder.orphan], ['1* 3', true, true]);
    table.purge('a', RING);
    assert.deepEqual([queue(), table.hasOrphan('a')], ['3*', false]);
  });

  it('makes an orphan at a release only if both the claim and the release say keep', () => {
    for (const client of [1, 2, 3]) claim(client, client === 1 ? {} : KEEP);
    release(1, true);
    release(2, false);
    release(3, true);
    assert.deepEqual([queue(), table.hasOrphan('a')], ['3*', true]);
  });

  it('denies a claim with keep beside an orphan, and lets others wait', () => {
    claim(1, KEEP);
    end(1);
    claim(2, KEEP);
    claim(3);
    assert.deepEqual(heard(), ['1 gets a', `2 is denied: ${DeniedReason.orphan}`, '3 waits for 1']);
  });

  it('keeps a new claim that has the number of a purged orphan', () => {
    claim(1, KEEP);
    release(1, true);
    claim(1);
    table.purge('a', RING);
    end(1);
    assert.equal(table.size, 0);
  });

  it('gives holders higher fencing tokens when it renumbers, and waiters none', () => {
    const [one, two, waiter] = [claim(1, SHARED), claim(2, SHARED), claim(3)];
    const before = two.fence;
    table.renumber(RING);
    assert.ok(before < one.fence && one.fence < two.fence);
    assert.equal(waiter.fence, 0n);
    end(1, 2);
    assert.ok(waiter.fence > two.fence);
  });

  it('replaces all that it has with a snapshot, with its holders, orphans, waiters and last token', () => {
    const orphan = claim(1, { ...SHARED, ...KEEP });
    const holder = claim(2, SHARED);
    claim(3);
    end(1);
    const snapshot = table.snapshot();
    table = newTable();
    claim(9, { name: 'stale' });
    heard();
    table.restore(snapshot);
    assert.deepEqual([table.snapshot(), table.size, heard()], [snapshot, 3, []]);
    assert.deepEqual(
      [
        table.holder('a'),
        Array.from(
          table.heldBy(() => true),
          ({ name }) => name,
        ),
      ],
      [orphan, ['a']],
    );
    assert.equal(programOf(table.next('a')), 3);
    table.purge('a', RING);
    assert.equal(queue(), '2* 3');
    release(2);
    assert.ok(table.holder('a')!.fence > holder.fence);
  });
});
