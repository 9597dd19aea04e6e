import assert from 'node:assert/strict';
import { csErrorName, empty } from '@coterie/sdk';
import { requestHandlers } from '@coterie/sdk/host';
import { CheckpointsEngine } from '../dist/engine.js';
import * as wire from '../dist/wire.js';
import { NO_LIMITS, Program, started } from './program.js';

const { CheckpointsRequest, ListFlag, MAX_PIECE, MUST_BE_CURRENT, WriteFlag } = wire;
const NO_PREFIX = { prefixSize: 0, prefix: new Uint8Array(0) };

describe("The reader of a node's checkpoint tables", () => {
  /** Returns a program on the last node, which has opened a table with the entry `a`. */
  async function opened(nodes = 1) {
    const c = await started({ nodes });
    const program = new Program(c, nodes);
    const table = await program.open('t', { keepFor: 60_000 });
    await program.set(table, 'a', 'old');
    const requestOf = (key: string, ...guard: number[]) => ({
      table,
      offset: 0,
      size: 10,
      key: Buffer.from(key),
      guard: Uint8Array.from(guard),
    });
    const readCurrent = async (key: string): Promise<string> => {
      const request = requestOf(key, MUST_BE_CURRENT);
      const entry = await program.call(CheckpointsRequest.read, wire.GuardedRead, request, wire.Entry);
      return typeof entry === 'string' ? entry : Buffer.from(entry.data).toString();
    };
    const list = (flags = 0, of = table) =>
      program.call(CheckpointsRequest.list, wire.List, { table: of, flags, ...NO_PREFIX }, wire.Listed);
    const status = (of = table) =>
      program.call(CheckpointsRequest.status, wire.Table, { table: of }, wire.Status);
    return { c, program, table, requestOf, readCurrent, list, status };
  }

  it('refuses a read without quorum only if it must be current, even if the entry is missing', async () => {
    const { c, program, table, readCurrent } = await opened(3);
    assert.deepEqual([await readCurrent('a'), await readCurrent('b')], ['old', 'CS_ERR_NOT_EXIST']);
    c.partition([1, 2], [3]);
    await c.settled();
    assert.deepEqual(
      [await readCurrent('a'), await readCurrent('b'), await program.get(table, 'a')],
      ['CS_ERR_TRY_AGAIN', 'CS_ERR_TRY_AGAIN', 'old'],
    );
  });

  it('refuses such a read after a pause, before the node has noticed that it was evicted', async () => {
    const { c, readCurrent } = await opened(3);
    c.node(3).process.pause(20_000);
    assert.equal(await readCurrent('a'), 'CS_ERR_TRY_AGAIN');
  });

  it('never gives such a read the old value while its node rejoins the others', async () => {
    const { c, program, table, requestOf } = await opened(3);
    const writer = new Program(c, 1);
    await writer.open('t');
    c.partition([1, 2], [3]);
    await c.settled();
    await writer.set(table, 'a', 'new');
    c.heal();
    const answers = new Set<string>();
    await c.runUntil(() => c.node(3).view!.members.length === 3 || c.node(3).state !== 'operational');
    while (!c.stable && program.client.connected) {
      program.ask(
        CheckpointsRequest.read,
        wire.GuardedRead,
        requestOf('a', MUST_BE_CURRENT),
        wire.Entry,
        ({ error, value }) => {
          if (error !== undefined)
            answers.add(value ? Buffer.from(value.data).toString() : csErrorName(error));
        },
      );
      await c.run(0.3);
    }
    answers.delete('new');
    assert.deepEqual([...answers], ['CS_ERR_TRY_AGAIN']);
  });

  it('tells a follower that its tables are current again only after the synchronisation', async () => {
    const { c } = await opened(3);
    c.partition([1], [2], [3]);
    await c.settled();
    const follower = c.node(1).connect(wire.SERVICE);
    const told: [stale: number, isSynchronised: boolean][] = [];
    follower.onFrame = ({ kind, body }) => {
      if (kind === 'event') told.push([body.getUint32(0, true), c.node(1).synchronised]);
    };
    follower.request(CheckpointsRequest.follow, empty, undefined);
    await c.run(10);
    c.heal();
    await c.settled();
    await c.run(100);
    assert.deepEqual(told, [
      [1, true],
      [0, true],
    ]);
  });

  it('returns the requested part of a value, but at most one piece', async () => {
    const { program, table, requestOf } = await opened();
    const version = await program.set(table, 'a', 'xy', { flags: WriteFlag.part, offset: MAX_PIECE });
    const read = async (offset: number, size: number) => {
      const request = { ...requestOf('a'), offset, size };
      const entry = await program.call(CheckpointsRequest.read, wire.GuardedRead, request, wire.Entry);
      assert.ok(typeof entry !== 'string');
      return entry;
    };
    const part = await read(1, 2);
    assert.deepEqual(
      [Buffer.from(part.data).toString(), part.version, part.size],
      ['ld', version, MAX_PIECE + 2],
    );
    assert.equal((await read(0, MAX_PIECE + 1)).data.length, MAX_PIECE);
  });

  it('serves each of its requests to read-only users', () => {
    const open = requestHandlers(CheckpointsEngine).flatMap(({ method, readOnly }) =>
      readOnly ? method : [],
    );
    for (const method of ['status', 'read', 'list', 'next', 'end']) assert.ok(open.includes(method), method);
  });

  it('refuses a table that the program has not opened', async () => {
    const { c, program, list, status } = await opened();
    const other = await new Program(c, 1).open('other');
    assert.deepEqual(
      [await status(other), await program.get(other, 'a'), await list(0, other)],
      Array(3).fill('CS_ERR_BAD_HANDLE'),
    );
  });

  it('describes a table, and says whether it has lost its name', async () => {
    const { program, status } = await opened();
    const expected = { limits: NO_LIMITS, keepFor: 60_000, size: 3, entries: 1 };
    assert.deepEqual(await status(), { ...expected, unlinked: 0 });
    await program.unlink('t');
    assert.deepEqual(await status(), { ...expected, unlinked: 1 });
  });

  it('reports the changes of a listed table only if a watch is requested', async () => {
    for (const flags of [0, ListFlag.watch]) {
      const { c, program, table, list } = await opened();
      await list(flags);
      await program.set(table, 'a', 'new');
      await c.run(10);
      assert.deepEqual(program.changes, flags === 0 ? [] : ['a=new']);
    }
  });

  it('limits the lists of a program', async () => {
    const { list } = await opened();
    let answer = await list();
    for (let count = 0; count < 5000 && typeof answer !== 'string'; count++) answer = await list();
    assert.equal(answer, 'CS_ERR_NO_RESOURCES');
  });

  it('tells the end of a list from an unknown list', async () => {
    const { program, list } = await opened();
    const listed = await list(ListFlag.watch);
    assert.ok(typeof listed !== 'string');
    const next = async (): Promise<string | number> => {
      const entries = await program.call(CheckpointsRequest.next, wire.ListId, listed, wire.Entries);
      return typeof entries === 'string' ? entries : entries.length;
    };
    const end = () => program.call(CheckpointsRequest.end, wire.ListId, listed, empty);
    assert.deepEqual(
      [await next(), await next(), await end(), await end(), await next()],
      [1, 'CS_ERR_NO_SECTIONS', undefined, 'CS_ERR_BAD_HANDLE', 'CS_ERR_BAD_HANDLE'],
    );
  });
});
