import assert from 'node:assert/strict';
import { empty, sameSession, type AgreedTime, type Session } from '@coterie/sdk';
import * as wire from '@coterie/engine-checkpoints/messages';
import { Deadlines } from '../dist/deadlines.js';
import { Tables } from '../dist/tables.js';
import { NO_LIMITS, Program, started, tables } from './program.js';

const { CheckpointsRequest, MAX_PIECE, MAX_VALUE, WriteFlag } = wire;
const MIB = 1024 * 1024;

async function withOneMiB(): Promise<{ program: Program; table: number }> {
  const c = await started({ nodes: 1, config: { checkpoints: { memory: 1 } } });
  const program = new Program(c, 1);
  return { program, table: await program.open('t') };
}

/** Writes until the memory is full. Returns the number of entries. */
async function fill(program: Program, table: number, keySize: number, value: string): Promise<number> {
  for (let n = 0; ; n++) {
    const answer = await program.set(table, `${n}`.padEnd(keySize), value, { flags: WriteFlag.soon });
    if (answer === 'CS_ERR_NO_SPACE') return n;
    assert.equal(typeof answer, 'number');
  }
}

describe('the memory limit of tables', function () {
  this.timeout(30_000);

  it('counts keys, and frees them with their table', async () => {
    const { program, table } = await withOneMiB();
    const entries = await fill(program, table, 1024, '');
    assert.ok(entries > 500 && entries * 1024 <= MIB, `${entries} keys of 1 KiB`);
    await program.close(table);
    assert.equal(tables(program.c, 1).usage.bytes, 0);
  });

  it('counts the gap before a part', async () => {
    const { program, table } = await withOneMiB();
    const answer = await program.set(table, 'k', 'x', { flags: WriteFlag.part, offset: 8 * MIB });
    assert.equal(answer, 'CS_ERR_NO_SPACE');
  });

  it('lets a full table take a value that is not longer, and refuses a new table', async () => {
    const { program, table } = await withOneMiB();
    await fill(program, table, 1, 'x'.repeat(100_000));
    await fill(program, table, 8, 'x'.repeat(500));
    const request = { limits: NO_LIMITS, keepFor: 0, flags: 1, name: Buffer.from('new') };
    assert.equal(
      await program.call(CheckpointsRequest.open, wire.Open, request, wire.Opened),
      'CS_ERR_NO_SPACE',
    );
    assert.equal(await program.open('t'), table);
    assert.equal(await program.set(table, '0', 'y'.repeat(110_000)), 'CS_ERR_NO_SPACE');
    assert.equal(typeof (await program.set(table, '0', 'y'.repeat(100_000))), 'number');
    assert.equal(typeof (await program.set(table, '0', 'y'.repeat(99_000))), 'number');
  });

  it('can be asked before an upload', async () => {
    const { program, table } = await withOneMiB();
    const room = (size: number) =>
      program.call(CheckpointsRequest.room, wire.Room, { table, size, key: Buffer.from('k') }, empty);
    assert.equal(await room(900_000), undefined);
    assert.equal(await room(2 * MIB), 'CS_ERR_NO_SPACE');
    assert.equal(await room(MAX_VALUE + 1), 'CS_ERR_TOO_BIG');
  });

  it('frees the pieces of an upload that the program discards', async () => {
    const { program, table } = await withOneMiB();
    const piece = 'x'.repeat(MAX_PIECE);
    for (const offset of [0, MAX_PIECE, 2 * MAX_PIECE])
      assert.equal(await program.set(table, 'k', piece, { flags: WriteFlag.more, offset }), 0);
    const other = new Program(program.c, 1);
    await other.open('t');
    assert.equal(await other.set(table, 'other', piece), 'CS_ERR_NO_SPACE');
    assert.equal(await program.set(table, 'k', '', { flags: WriteFlag.more }), 0);
    assert.equal(typeof (await other.set(table, 'other', piece)), 'number');
  });
});

describe('the work of tables', function () {
  this.timeout(30_000);

  /** @param load returns the number of its steps */
  function isLinear(load: (n: number) => number): void {
    const [few, many] = [load(100) / 100, load(3000) / 3000];
    assert.ok(many <= 2 * few, `${many} steps for each of 3,000, ${few} for each of 100`);
  }

  for (const [what, nameOf] of [
    ['one table', () => 't'],
    ['a table each', (client: number) => `${client}`],
  ] as const)
    it(`is linear for programs that open ${what} and end`, () => {
      isLinear((n) => {
        let steps = 0;
        const ring = { sequence: 4, representative: 1 };
        const time: AgreedTime = { now: 0, after: () => 0, wait: () => undefined, onTick: () => undefined };
        const all = new Tables(
          time,
          () => ring,
          () => assert.fail('no table is kept'),
        );
        const sessions = Array.from({ length: n }, (_, client) => ({ node: 1, life: 1, client }));
        for (const session of sessions) {
          const name = Buffer.from(nameOf(session.client));
          all.open({ session, accepted: ring, limits: NO_LIMITS, keepFor: 0, create: 1, name }, true);
        }
        for (const only of sessions) all.end((other: Session) => (steps++, sameSession(other, only)), only);
        assert.equal([...all.entries()].length, 1);
        return steps + n;
      });
    });

  it('is linear for entries that expire one by one, each in its turn', () => {
    isLinear((n) => {
      let [steps, now, awaited] = [0, 0, Infinity];
      let tick = (): void => undefined;
      const time: AgreedTime = {
        get now() {
          return (steps++, now);
        },
        after: () => 0,
        wait: (until) => void (awaited = Math.min(awaited, until)),
        onTick: (listener) => void (tick = listener),
      };
      const ended: number[] = [];
      const deadlines = new Deadlines<number>(time, (until) => ended.push(until - now));
      for (let i = 0; i < 2 * n; i++) {
        const until = 50 * (1 + ((i * 7919) % (2 * n)));
        deadlines.add(until, until);
        if (i % 2 === 1) deadlines.delete(until, until);
      }
      while (awaited < Infinity) {
        [now, awaited] = [awaited, Infinity];
        tick();
      }
      assert.deepEqual(ended, Array<number>(n).fill(0));
      return steps;
    });
  });
});
