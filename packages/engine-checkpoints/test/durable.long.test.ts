import assert from 'node:assert/strict';
import { CsError, type NodeId } from '@coterie/sdk';
import * as wire from '@coterie/engine-checkpoints/messages';
import type { SimulatedCluster } from '@coterie/testkit';
import { NO_LIMITS, Program, agree, serves, settled, started, tables, writeOf } from './program.js';

const { CheckpointsRequest, NEVER, OpenFlag } = wire;
const DURABLE = { flags: OpenFlag.create | OpenFlag.durable, keepFor: NEVER };

/** A program with the durable table `t`. */
async function writer(c: SimulatedCluster, node: NodeId) {
  assert.ok(await c.runUntil(() => serves(c, node), 30_000, 10));
  const program = new Program(c, node);
  const table = await program.open('t', DURABLE);
  return {
    program,
    table,
    set: (key: string, value = key) => program.set(table, key, value),
    get: (key: string) => program.get(table, key),
  };
}

function powerLoss(c: SimulatedCluster): void {
  for (const { id } of c.nodes) c.crash(id);
}

async function boot(c: SimulatedCluster, ...nodes: NodeId[]): Promise<void> {
  c.start(...nodes);
  await settled(c);
}

function logged(c: SimulatedCluster, node: NodeId, what: RegExp): number {
  return c.node(node).log.filter((line) => what.test(line)).length;
}

describe('durable tables', function () {
  this.timeout(60_000);

  for (const order of ['1', '21', '123', '132', '213', '231', '312', '321', '53412']) {
    it(`survive a power loss if the nodes start in the order ${order}`, async () => {
      const c = await started({ nodes: order.length });
      const before = await writer(c, 1);
      const version = await before.set('a');
      await before.set('gone');
      await before.program.delete(before.table, 'gone');
      powerLoss(c);
      for (const node of order) {
        await boot(c, Number(node));
        // Longer than the founding timeout.
        await c.run(15_000);
      }
      const after = await writer(c, 1);
      assert.deepEqual([await after.get('a'), await after.get('gone')], ['a', 'CS_ERR_NOT_EXIST']);
      assert.ok((await after.set('b')) > version);
      agree(c);
    });
  }

  it('do not wait for one slow disk, and any majority recovers what the other two have', async () => {
    for (const survivor of [1, 2]) {
      const c = await started({ nodes: 3 });
      const before = await writer(c, 3);
      await before.set('a');
      await c.run(100);
      c.disk(3).latency = 5000;
      const began = c.now;
      for (const key of ['b', 'c']) assert.equal(typeof (await before.set(key)), 'number');
      assert.ok(c.now - began < 1000);
      powerLoss(c);
      c.disk(3).latency = 0;
      await boot(c, 3, survivor);
      const after = await writer(c, 3);
      assert.equal(await after.get('c'), 'c');
      assert.equal(typeof (await after.set('d')), 'number');
    }
  });

  it('keep their voters until the disks of the new ones have every acknowledged write', async () => {
    const c = await started({ nodes: 5 });
    const before = await writer(c, 3);
    await before.set('a');
    for (const node of [4, 5]) c.leave(node);
    const list = async (nodes: readonly NodeId[]): Promise<void> => {
      c.list(nodes);
      c.reload({}, 1, 2, 3);
      await c.run(1000);
    };
    await c.run(5000);
    await list([1, 2, 3]);
    c.disk(3).latency = 5000;
    // The slow disk is busy with the first write, so it has not even begun with the second.
    for (const key of ['b', 'c']) assert.equal(typeof (await before.set(key)), 'number');
    await list(c.ids);
    powerLoss(c);
    c.disk(3).latency = 0;
    await boot(c, 3, 4, 5);
    await c.run(15_000);
    await boot(c, 1);
    assert.equal(await (await writer(c, 1)).get('c'), 'c');
  });

  it('wait for slow disks of a majority in groups, while the ring and tables in memory continue', async () => {
    const c = await started({ nodes: 3 });
    const writers = [];
    for (let n = 0; n < 30; n++) writers.push(await writer(c, 1 + (n % 3)));
    const other = new Program(c, 1);
    const memory = await other.open('memory');
    await c.run(100);
    const { view } = c.node(1);
    const { commits } = c.disk(2).store('checkpoints');
    for (const node of [2, 3]) c.disk(node).latency = 3000;
    const answers = writers.map(({ program, table }, n) =>
      program.ask(CheckpointsRequest.write, wire.Write, writeOf(table, `${n}`, 'v'), wire.Version),
    );
    assert.equal(typeof (await other.set(memory, 'k', 'v')), 'number');
    await c.run(2000);
    assert.ok(answers.every(({ done }) => !done));
    await c.run(5000);
    assert.ok(answers.every(({ error }) => error === CsError.OK));
    assert.ok(c.disk(2).store('checkpoints').commits <= commits + 2);
    assert.equal(c.node(1).view, view);
  });

  it('have the pipelined writes of a program answered in their order', async () => {
    const c = await started({ nodes: 3 });
    const { program, table } = await writer(c, 1);
    const memory = await program.open('memory');
    for (const node of c.ids) c.disk(node).latency = 100;
    const writes = [
      writeOf(table, 'a', 'v'),
      writeOf(0, 'a', 'v'),
      writeOf(table, 'a', 'v', { ifVersion: 0 }),
      writeOf(memory, 'a', 'v'),
      writeOf(memory, 'k'.repeat(2000), 'v'),
    ];
    const answers = writes.map((write) =>
      program.ask(CheckpointsRequest.write, wire.Write, write, wire.Version),
    );
    assert.ok(await c.runUntil(() => answers.every(({ done }) => done)));
    const { OK, BAD_HANDLE, EXIST, NAME_TOO_LONG } = CsError;
    assert.deepEqual(
      answers.map(({ error }) => error),
      [OK, BAD_HANDLE, EXIST, OK, NAME_TOO_LONG],
    );
  });

  it('answer TIMEOUT if the disks hang', async () => {
    const c = await started({ nodes: 3 });
    const { set } = await writer(c, 1);
    for (const node of [2, 3]) c.disk(node).latency = 3_600_000;
    assert.equal(await set('a'), 'CS_ERR_TIMEOUT');
  });

  it('work with one full disk, refuse writes with two, and continue when there is space', async () => {
    const c = await started({ nodes: 3 });
    const { set, get } = await writer(c, 1);
    c.disk(1).full = true;
    assert.equal(typeof (await set('a')), 'number');
    c.disk(2).full = true;
    assert.equal(await set('uncertain'), 'CS_ERR_TIMEOUT');
    assert.equal(await set('refused'), 'CS_ERR_NO_SPACE');
    assert.equal(await get('refused'), 'CS_ERR_NOT_EXIST');
    await c.run(5000);
    assert.equal(logged(c, 1, /error cannot store its durable state: no space/), 1);
    c.disk(1).full = c.disk(2).full = false;
    await c.run(2000);
    assert.equal(typeof (await set('b')), 'number');
    await c.run(100);
    powerLoss(c);
    await boot(c, 1, 2);
    const after = await writer(c, 1);
    assert.deepEqual([await after.get('a'), await after.get('b')], ['a', 'b']);
  });

  it('are reloaded by a node with damaged files, which has no vote until then', async () => {
    const c = await started({ nodes: 3 });
    const before = await writer(c, 1);
    await before.set('a');
    await c.run(100);
    c.disk(2).full = true;
    await before.set('b');
    powerLoss(c);
    c.disk(2).full = false;
    c.disk(1).store('checkpoints').damage();
    await boot(c, 1, 2);
    assert.equal(logged(c, 1, /error its durable state is damaged/), 1);
    await c.run(30_000);
    assert.equal(await (await writer(c, 2)).set('c'), 'CS_ERR_TRY_AGAIN');
    await boot(c, 3);
    powerLoss(c);
    await boot(c, 1, 2);
    assert.equal(logged(c, 1, /damaged/), 0);
    const after = await writer(c, 1);
    assert.equal(await after.get('b'), 'b');
    assert.equal(typeof (await after.set('c')), 'number');
  });

  it('do not begin empty if all files are damaged', async () => {
    const c = await started({ nodes: 3 });
    await (await writer(c, 1)).set('a');
    await c.run(100);
    powerLoss(c);
    for (const node of c.ids) c.disk(node).store('checkpoints').damage();
    await boot(c);
    await c.run(30_000);
    const open = { limits: NO_LIMITS, name: Buffer.from('t'), ...DURABLE };
    const answer = await new Program(c, 1).call(CheckpointsRequest.open, wire.Open, open, wire.Opened);
    assert.equal(answer, 'CS_ERR_TRY_AGAIN');
  });

  it('are the only ones that touch a disk, and a table in memory can become one', async () => {
    const c = await started({ nodes: 3 });
    const program = new Program(c, 1);
    for (const name of ['t', 'memory'])
      await program.set(await program.open(name, { keepFor: NEVER }), 'a', name);
    await c.run(100);
    assert.equal(c.disk(1).store('checkpoints').commits, 0);
    await (await writer(c, 2)).set('b');
    powerLoss(c);
    await boot(c);
    assert.equal(await (await writer(c, 3)).get('a'), 't');
    assert.equal(tables(c, 3).has(Buffer.from('memory')), false);
  });

  it('stay unlinked, also against a node that was down and still has them', async () => {
    const c = await started({ nodes: 3 });
    const { program, set } = await writer(c, 2);
    await set('a');
    await c.run(100);
    c.crash(1);
    await settled(c);
    assert.equal(await program.unlink('t'), 'CS_OK');
    powerLoss(c);
    await boot(c);
    for (const { id } of c.nodes) assert.equal([...tables(c, id).entries()].length, 1);
  });

  it('end an entry after the rest of its time, and not before', async () => {
    const c = await started({ nodes: 3 });
    const { program, table, set } = await writer(c, 1);
    await program.set(table, 'a', 'a', { expires: Math.round(c.node(1).process.wall()) + 60_000 });
    await c.run(40_000);
    await set('b');
    powerLoss(c);
    await boot(c);
    const after = await writer(c, 1);
    await c.run(15_000);
    assert.equal(await after.get('a'), 'a');
    await c.run(10_000);
    assert.equal(await after.get('a'), 'CS_ERR_NOT_EXIST');
  });

  it('continue from the time of the stop, also on a node that stopped without quorum', async () => {
    const c = await started({ nodes: 3 });
    const inSeconds = (seconds: number) => ({
      expires: Math.round(c.node(1).process.wall()) + 1000 * seconds,
    });
    const { program, table } = await writer(c, 1);
    await program.set(table, 'old', 'old', inSeconds(12));
    await c.run(8000);
    for (const node of [2, 3]) c.leave(node);
    await c.run(5000);
    c.leave(1);
    await c.run(30_000);
    await boot(c);
    const after = await writer(c, 1);
    await after.program.set(after.table, 'new', 'new', inSeconds(8));
    await c.run(6000);
    assert.deepEqual([await after.get('old'), await after.get('new')], ['CS_ERR_NOT_EXIST', 'new']);
    agree(c);
  });
});
