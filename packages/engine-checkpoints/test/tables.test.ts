import assert from 'node:assert/strict';
import { empty } from '@coterie/sdk';
import { cluster } from '@coterie/testkit';
import * as wire from '@coterie/engine-checkpoints/messages';
import { NO_LIMITS, Program, agree, plugin, serves, settled, started, tables, writeOf } from './program.js';

const { CheckpointsRequest, ListFlag, NEVER, WriteFlag } = wire;

describe('tables', () => {
  it('let one of several programs change an entry of a version', async () => {
    const c = await started({ nodes: 3 });
    const programs = [1, 2, 3].map((id) => new Program(c, id));
    const opened = await Promise.all([programs[0]!.open('t')]);
    const table = opened[0]!;
    for (const program of programs.slice(1)) await program.open('t');
    const first = await programs[0]!.set(table, 'k', 'first', { ifVersion: 0 });
    assert.ok(typeof first === 'number');
    assert.equal(await programs[1]!.set(table, 'k', 'again', { ifVersion: 0 }), 'CS_ERR_EXIST');
    const answers = programs.map((program, i) =>
      program.ask(
        CheckpointsRequest.write,
        wire.Write,
        writeOf(table, 'k', `${i}`, { ifVersion: first }),
        wire.Version,
      ),
    );
    assert.ok(await c.runUntil(() => answers.every(({ done }) => done)));
    assert.equal(answers.filter(({ value }) => value !== undefined).length, 1);
    assert.equal(await programs[0]!.delete(table, 'k', first), 'CS_ERR_FAILED_OPERATION');
    assert.equal(await programs[0]!.delete(table, 'k'), 'CS_OK');
    assert.equal(await programs[0]!.delete(table, 'k'), 'CS_ERR_NOT_EXIST');
    assert.equal(await programs[0]!.set(table, 'k', '', { flags: WriteFlag.existing }), 'CS_ERR_NOT_EXIST');
  });

  it('tell a program that watches what there is, and then each change, without a gap', async () => {
    const c = await started({ nodes: 2 });
    const [writer, watcher] = [new Program(c, 1), new Program(c, 2)];
    const table = await writer.open('t');
    await watcher.open('t');
    for (let n = 0; n < 5; n++) await writer.set(table, `a${n}`, 'old');
    await writer.set(table, 'b', 'old');
    const changes = Array.from({ length: 50 }, (_, n) => n);
    for (const n of changes)
      writer.ask(
        CheckpointsRequest.write,
        wire.Write,
        writeOf(table, 'a0', `${n}`, { flags: WriteFlag.soon }),
        wire.Version,
      );
    await c.runUntil(() => Number(valueOf(c, 'a0')) > 10, 10_000);
    const list = { table, flags: ListFlag.watch, prefix: Buffer.from('a') };
    const listed = await watcher.call(CheckpointsRequest.list, wire.List, list, wire.Listed);
    assert.ok(typeof listed !== 'string');
    const entries = await watcher.call(CheckpointsRequest.next, wire.ListId, listed, wire.Entries);
    assert.ok(typeof entries !== 'string');
    assert.deepEqual(
      entries.map(({ key }) => Buffer.from(key).toString()),
      ['a0', 'a1', 'a2', 'a3', 'a4'],
    );
    const from = Number(Buffer.from(entries[0]!.data).toString()) + 1;
    assert.equal(
      await watcher.call(CheckpointsRequest.next, wire.ListId, listed, wire.Entries),
      'CS_ERR_NO_SECTIONS',
    );
    await c.run(1000);
    await writer.set(table, 'b', 'new');
    await writer.delete(table, 'a1');
    await c.run(100);
    assert.deepEqual(watcher.changes, [...changes.slice(from).map((n) => `a0=${n}`), 'a1 deleted']);
    await watcher.call(CheckpointsRequest.end, wire.ListId, listed, empty);
    await writer.set(table, 'a2', 'unheard');
    await c.run(100);
    assert.equal(watcher.changes.at(-1), 'a1 deleted');

    function valueOf(cluster: typeof c, key: string): string {
      return Buffer.from(tables(cluster, 2).get(table)!.sections.get(key)!.value).toString();
    }
  });

  it('list what there is, without what is deleted meanwhile', async () => {
    const c = await started({ nodes: 1 });
    const program = new Program(c, 1);
    const table = await program.open('t');
    for (const key of ['a', 'b', 'c']) await program.set(table, key, 'x'.repeat(wire.MAX_PIECE - 100));
    const list = { table, flags: 0, prefix: Buffer.alloc(0) };
    const listed = await program.call(CheckpointsRequest.list, wire.List, list, wire.Listed);
    assert.ok(typeof listed !== 'string');
    const keys: string[] = [];
    for (;;) {
      const entries = await program.call(CheckpointsRequest.next, wire.ListId, listed, wire.Entries);
      if (typeof entries === 'string') break;
      keys.push(...entries.map(({ key }) => Buffer.from(key).toString()));
      await program.delete(table, 'b');
      await program.set(table, 'd', '');
    }
    assert.deepEqual(keys, ['a', 'c']);
  });

  it('stay for a while after the last program, and not after unlink', async () => {
    const c = await started({ nodes: 3 });
    const program = new Program(c, 1);
    const table = await program.open('t', { keepFor: 1000 });
    await program.set(table, 'k', 'x');
    c.crash(1);
    await c.settled();
    await c.run(300);
    const next = new Program(c, 2);
    assert.equal(await next.get(await next.open('t', { flags: 0 }), 'k'), 'x');
    await c.run(3000);
    assert.equal(await next.get(table, 'k'), 'x');
    assert.equal(await next.unlink('t'), 'CS_OK');
    assert.equal(await next.unlink('t'), 'CS_ERR_NOT_EXIST');
    assert.equal(await next.get(table, 'k'), 'x');
    const again = await next.open('t');
    assert.notEqual(again, table);
    assert.equal(await next.get(again, 'k'), 'CS_ERR_NOT_EXIST');
    assert.equal(await next.close(table), 'CS_OK');
    assert.equal(await next.get(table, 'k'), 'CS_ERR_BAD_HANDLE');
    assert.ok(await c.runUntil(() => tables(c, 3).get(table) === undefined, 100));
  });

  it('can be read without quorum, and not changed', async () => {
    const c = await started({ nodes: 3 });
    const program = new Program(c, 1);
    const table = await program.open('t', { keepFor: NEVER });
    await program.set(table, 'k', 'old');
    c.partition([1], [2, 3]);
    await c.settled();
    assert.equal(await program.get(table, 'k'), 'old');
    assert.equal(await program.set(table, 'k', 'lost'), 'CS_ERR_TRY_AGAIN');
    assert.equal(await program.call(CheckpointsRequest.catchUp, empty, undefined, empty), 'CS_ERR_TRY_AGAIN');
    const other = new Program(c, 2);
    await other.set(await other.open('t'), 'k', 'new');
    c.heal();
    await settled(c);
    agree(c);
    // What the program had read is no longer true.
    assert.ok(!program.client.connected);
    const after = new Program(c, 1);
    assert.equal(await after.get(await after.open('t'), 'k'), 'new');
  });

  it('can be opened by a program that came before its node met the others', async () => {
    const c = cluster({ nodes: 3, plugins: [plugin], config: { quorum: { founding_timeout: 100 } } });
    c.partition([1], [2, 3]);
    c.start();
    await settled(c);
    const other = new Program(c, 2);
    await other.set(await other.open('t'), 'k', 'x');
    const program = new Program(c, 1);
    for (const flags of [0, 1]) {
      const request = { limits: NO_LIMITS, keepFor: 0, flags, name: Buffer.from('t') };
      const answer = await program.call(CheckpointsRequest.open, wire.Open, request, wire.Opened);
      assert.equal(answer, 'CS_ERR_TRY_AGAIN');
    }
    c.heal();
    await settled(c);
    assert.equal(await program.get(await program.open('t', { flags: 0 }), 'k'), 'x');
  });

  it('take no more memory than they may', async () => {
    const c = await started({ nodes: 1, config: { checkpoints: { memory: 1 } } });
    const program = new Program(c, 1);
    const table = await program.open('t');
    const value = 'x'.repeat(200_000);
    for (let n = 0; n < 5; n++) assert.equal(typeof (await program.set(table, `${n}`, value)), 'number');
    assert.equal(await program.set(table, 'more', value), 'CS_ERR_NO_SPACE');
    await program.delete(table, '0');
    assert.equal(typeof (await program.set(table, 'more', value)), 'number');
  });

  it('forget programs of nodes that were gone before an older state came to count again', async () => {
    const c = await started({ nodes: 3 });
    const program = new Program(c, 1);
    const table = await program.open('t');
    for (let n = 0; n < 50; n++) await program.set(table, `${n}`, 'x'.repeat(100_000));
    const kept = await new Program(c, 2).open('kept', { keepFor: NEVER, limits: NO_LIMITS });
    await c.run(100);
    c.partition([1, 2], [3]);
    // Node 3 does not learn that the others are gone before it is with them again.
    await c.settled();
    for (let n = 0; n < 50; n++) await program.set(table, `${n}`, 'y'.repeat(100_000));
    c.heal();
    await c.settled();
    assert.equal(serves(c, 3), false);
    c.crash(1);
    c.crash(2);
    await settled(c);
    await c.run(1000);
    assert.equal(tables(c, 3).get(table), undefined);
    assert.ok(tables(c, 3).get(kept));
  });
});
