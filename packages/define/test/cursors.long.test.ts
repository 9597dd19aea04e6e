import assert from 'node:assert/strict';
import { mock } from 'node:test';
import { f64 } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';
import { CURSOR_KEY } from '../dist/handlers/cursors.js';
import { readableKeys } from '../dist/handlers/unsafe-keys.js';
import type { Batch } from '../dist/ring/tables/batch.js';
import { SchemaChanges } from '../dist/ring/tables/schema-changes.js';
import { RequestId } from '../dist/wire/index.js';
import { HOUR, restartAll, setClocks } from './clock-engines.js';
import {
  asUser,
  EXPIRED,
  filled,
  INVALID,
  KEYS,
  people,
  peopleOf,
  plainCursorOf,
  textOf,
  type Any,
} from './paged-people.js';

describe('The cursor of a page', () => {
  it('shows neither the key nor the indexed values, and leads through all rows on any node', async () => {
    const { c } = await filled();
    for (const by of [null, 'born']) {
      let after: string | null = null;
      for (const [at, key] of KEYS.entries()) {
        const page: { key: unknown; next: string } = await asUser(c, at + 1).page(after, by);
        assert.equal(page.key, key);
        assert.doesNotMatch(textOf((after = page.next) ?? ''), /example|-02-03/);
      }
      assert.equal(after, null);
    }
  });

  it('is the same for a position on all nodes and after a restart, and different in another cluster', async () => {
    const { c } = await filled();
    const cursors = await Promise.all(c.ids.map(async (id) => (await c.use(people, id).page()).next));
    await restartAll(c, [0, 0, 0]);
    assert.deepEqual(cursors, Array(3).fill((await c.use(people).page()).next));
    const other = (await filled({ seed: 77 })).c.use(people);
    await assert.rejects(other.page(cursors[0]), INVALID);
  });

  it('grows in steps of 32 bytes, and holds a key of any length', async () => {
    const client = (await filled({ nodes: 1 })).c.use(people);
    const sizes = new Set<number>();
    for (let length = 0; length < 50; length++) {
      await client.put(`0é${'x'.repeat(length)}`, {});
      await client.put(`0é${'x'.repeat(length + 1)}`, {});
    }
    for (let length = 0, after: string | undefined; length <= 50; length++) {
      const { key, next } = await client.page(after);
      assert.equal(key, `0é${'x'.repeat(length)}`);
      assert.match((after = next), /^[\w-]+$/);
      sizes.add(textOf(next).length);
    }
    assert.deepEqual([...sizes], [48, 80]);
  });

  it('is refused if any byte has changed, or by another listing', async () => {
    const client = (await filled({ nodes: 1 })).c.use(people);
    const { next } = await client.page(null, 'nick');
    assert.equal((await client.page(next, 'nick')).key, KEYS[1]);
    const bytes = Buffer.from(next, 'base64url');
    const changed = Array.from(bytes, (byte, at) => Buffer.from(bytes).fill(byte ^ 1, at, at + 1));
    for (const other of [...changed, bytes.subarray(0, -1), bytes.subarray(0, 15)])
      await assert.rejects(client.page(other.toString('base64url'), 'nick'), INVALID);
    await assert.rejects(client.page(`${next} `, 'nick'), INVALID);
    await assert.rejects(client.page(next), INVALID);
    await assert.rejects(client.page(next, 'born'), INVALID);
    await assert.rejects(client.page(next, 'nick', true), INVALID);
  });

  it('survives a new order of the indexes, and the renaming of a field', async () => {
    const { c, install } = await filled({ nodes: 1 });
    const { next } = await c.use(people).page(null, 'nick');
    await install(peopleOf({ indexes: ['nick', 'born'] }));
    assert.equal((await c.use(people).page(next, 'nick')).key, KEYS[1]);
    const up = ({ nick, ...row }: Any) => ({ ...row, alias: nick });
    const down = ({ alias, ...row }: Any) => ({ ...row, nick: alias });
    await install(peopleOf({ indexes: ['born', 'alias'], migrations: [{ up, down }] }));
    assert.equal((await c.use(people).page(next, 'alias')).key, KEYS[1]);
  });

  it('is also encrypted in a command that has cleared a large table', async () => {
    const client = (await filled({ nodes: 1 })).c.use(people);
    await client.refill(1001);
    const next = await client.refill(2);
    assert.doesNotMatch(textOf(next), /row/);
    assert.equal((await client.page(next)).key, 'row 1');
  });

  it('cannot be forged for a new engine, in a call with or without auth', async () => {
    const { c } = await filled({ nodes: 1 });
    const forged = plainCursorOf(KEYS[1]);
    for (const client of [asUser(c), c.use(people)]) {
      await assert.rejects(client.page(forged), EXPIRED);
      await assert.rejects(client.pageInCommand(forged), EXPIRED);
    }
  });

  it("has a key that is not in the engine's diagnostics", async () => {
    const { c } = await filled({ nodes: 1 });
    const dump = JSON.stringify((c.node(1).engine(people.engine) as Any).dump());
    assert.match(dump, /catalog/);
    assert.doesNotMatch(dump, /[0-9a-f]{128}/);
  });

  it('makes a query wait while a change of its key is not safe', () => {
    assert.equal(readableKeys([`${CURSOR_KEY}\t{}`]), `${CURSOR_KEY}\n`);
  });
});

describe('The cursors of stored data that an earlier release has not encrypted', () => {
  const plain = plainCursorOf(KEYS[0]);
  const hoursLater = (c: SimulatedCluster, hours: number): Promise<void> =>
    restartAll(c, Array(3).fill(hours * HOUR));
  afterEach(() => mock.restoreAll());

  /** Stores the key as an earlier release may have left it, and lets the engine react. */
  async function storeOldKey(c: SimulatedCluster, change: (key: Any) => object | undefined): Promise<void> {
    // oxlint-disable-next-line typescript/unbound-method
    const { declare } = SchemaChanges.prototype;
    const once = mock.method(SchemaChanges.prototype, 'declare', function (this: Any, batch: Batch) {
      once.mock.restore();
      declare.call(this, batch);
      batch.writes.put(CURSOR_KEY, JSON.stringify(change(JSON.parse(batch.writes.get(CURSOR_KEY)!))));
    });
    await c.use(people).put('zed@example.org', {});
    await c.run(1000);
  }

  it('are encrypted from now on, and all callers may pass plain ones for another day', async () => {
    const { c } = await filled();
    await storeOldKey(c, () => undefined);
    const { next } = await asUser(c).page();
    assert.doesNotMatch(textOf(next), /example/);
    await hoursLater(c, 23.9);
    for (const client of [asUser(c), c.use(people)]) assert.equal((await client.page(plain)).key, KEYS[1]);
    await hoursLater(c, 24.1);
    for (const client of [asUser(c), c.use(people)]) {
      await assert.rejects(client.page(plain), EXPIRED);
      assert.equal((await client.page(next)).key, KEYS[1]);
    }
  });

  it("keep that day and their key if an operator resets the engine's clock", async () => {
    const { c } = await filled();
    await hoursLater(c, 1000);
    await storeOldKey(c, () => undefined);
    const { next: encrypted } = await asUser(c).page();
    setClocks(c, [0, 0, 0]);
    await c.run(3000);
    const operator = c.node(1).connect(people.service);
    operator.request(RequestId.resetClock, f64, -1000 * HOUR);
    await c.run(3000);
    await hoursLater(c, 23);
    assert.equal((await asUser(c).page(plain)).key, KEYS[1]);
    await hoursLater(c, 25);
    await assert.rejects(asUser(c).page(plain), EXPIRED);
    assert.equal((await asUser(c).page(encrypted)).key, KEYS[1]);
  });

  it('keep their secret if that release has turned encryption off', async () => {
    const { c } = await filled();
    const { next } = await asUser(c).page();
    await storeOldKey(c, ({ secret }) => ({ secret }));
    assert.deepEqual([(await asUser(c).page()).next, (await asUser(c).page(plain)).key], [next, KEYS[1]]);
  });
});
