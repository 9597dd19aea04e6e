import assert from 'node:assert/strict';
import { MemoryDatabase } from '../dist/index.js';
import { RingKeys } from '../dist/ring-keys.js';

/** A node whose rings come as the test says. */
class Node {
  readonly database = new MemoryDatabase((error) => assert.fail(String(error)));
  now = 5000;
  /** By how much the wall clock has been set. */
  private stepped = 0;
  private sequence = 0;
  private readonly keys = new RingKeys(this.database, {
    now: () => this.now,
    wall: () => this.now + this.stepped,
  });

  step(milliseconds: number): void {
    this.stepped += milliseconds;
    this.keys.follow({ kind: 'links', links: [] });
  }

  /** Forms a ring. The first of the causes has ended the one before. */
  ring(members: number[], ...causes: string[]): void {
    this.ringWith(members, members, ...causes);
  }

  /** @param stayed those that come from the same ring as this node */
  ringWith(members: number[], stayed: number[], ...causes: string[]): void {
    this.now += 1000;
    for (const why of causes)
      this.keys.follow({
        kind: 'state',
        state: 'gather',
        why,
        code: why === 'token lost' ? 'tokenLost' : 'join',
      });
    const ring = { representative: members[0]!, sequence: 4 * ++this.sequence };
    const change = { ring, joined: [], left: [] };
    this.keys.follow({ ...change, kind: 'transitional', members: stayed });
    this.keys.follow({ ...change, kind: 'regular', members });
    this.keys.follow({ kind: 'state', state: 'operational', why: 'recovery is complete' });
    this.keys.follow({ kind: 'synchronised' });
  }

  shown(prefix: string): Record<string, unknown> {
    const keys = this.database.keys(prefix);
    return Object.fromEntries(keys.map((key) => [key.slice(prefix.length), this.database.get(key)?.value]));
  }
}

describe('The keys of the ring', () => {
  it('say since when the daemon runs and each member is there', () => {
    const node = new Node();
    node.ring([1]);
    node.ring([1, 2, 3], 'merge');
    node.ring([1, 3], 'token lost');
    node.ring([1, 2, 3], 'merge');
    assert.deepEqual(node.shown('runtime.ring.members.'), { 1: 6000n, 2: 9000n, 3: 7000n });
    assert.equal(node.database.get('runtime.ring.started')?.value, 5000n);
    assert.equal(node.database.readOnly('runtime.ring.started'), true);
  });

  it('keep their ages when the wall clock steps', () => {
    const node = new Node();
    node.ring([1, 2]);
    node.step(3_600_000);
    node.ring([1, 2, 3], 'merge');
    assert.deepEqual(node.shown('runtime.ring.members.'), { 1: 3_606_000n, 2: 3_606_000n, 3: 3_607_000n });
    node.step(-3_602_000);
    const times = ['started', 'changes.1.at', 'changes.2.at'].map((key) => node.shown('runtime.ring.')[key]);
    assert.deepEqual(times, [3000n, 4000n, 5000n]);
  });

  it('show a node that has started again before the others have missed it', () => {
    const node = new Node();
    node.ring([1, 2, 3]);
    node.ringWith([1, 2, 3], [1, 2], 'merge');
    const { joined, left } = node.shown('runtime.ring.changes.2.');
    assert.deepEqual([joined, left], ['3', '3']);
    assert.deepEqual(node.shown('runtime.ring.members.'), { 1: 6000n, 2: 6000n, 3: 7000n });
  });

  it('have the last ten changes, each with what ended the ring before it', () => {
    const node = new Node();
    node.ring([1, 2, 3], 'interface change');
    node.ring([1, 2], 'token lost', 'consensus timeout', 'join');
    assert.deepEqual(node.shown('runtime.ring.changes.2.'), {
      ...{ at: 7000n, ring: '1.8', members: '1 2', joined: '', left: '3' },
      reason: 'token lost',
      code: 'tokenLost',
    });
    for (let i = 0; i < 20; i++) node.ring([1, 2]);
    const numbers = Object.keys(node.shown('runtime.ring.changes.')).map((key) => parseInt(key));
    assert.deepEqual(
      [...new Set(numbers)].sort((a, b) => a - b),
      [13, 14, 15, 16, 17, 18, 19, 20, 21, 22],
    );
    assert.deepEqual(node.shown('runtime.ring.changes.22.').reason, '');
  });
});
