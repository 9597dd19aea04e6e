/** Fixed schedules for the bugs of test/simulation/planted. The campaign's checks judge them. */
import assert from 'node:assert/strict';
import { NEVER } from '@coterie/engine-checkpoints/messages';
import { cluster, type ClusterOptions, type SimulatedCluster } from '@coterie/testkit';
import { Program, plugin, serves, settled } from '../program.js';
import { Lineage } from './lineage.js';
import { conclude } from './schedule.js';

export { runSchedule as random } from './schedule.js';

/** Writes on node 1. Returns the version, or the name of the error. */
type Writer = (key: string, value: string, about?: { ifVersion: number }) => Promise<number | string>;

export const scripts = {
  /** No other node gets the write before node 1 is cut off. */
  writeBeforePartition: script({ nodes: 3 }, async (c, write) => {
    c.network.losses.push({ rate: 1, from: 1, kinds: ['message'] });
    c.schedule.after(100, () => c.partition([1], [2, 3]));
    await write('key', 'lonely');
    await c.run(5000);
  }),

  smallerSideHasQuorum: script({ nodes: 3, nodelist: { 1: { quorum_votes: 3 } } }, async (c, write) => {
    c.partition([1], [2, 3]);
    await c.run(5000);
    assert.equal(typeof (await write('key', 'quorate')), 'number');
  }),

  /** The last entry of 3 MB gets a conditional write before it is sent to node 3. */
  writeDuringTransfer: script({ nodes: 3 }, async (c, write, lineage) => {
    c.crash(3);
    await settled(c);
    for (let n = 0; n < 50; n++) await write(`fill ${n}`, 'x'.repeat(60_000));
    const ifVersion = Number(await write('last', 'old'));
    c.network.bandwidth = 2000;
    lineage.start(3);
    await c.settled();
    await c.run(200);
    assert.equal(typeof (await write('last', 'new', { ifVersion })), 'number');
    assert.ok(!serves(c, 3), 'the transfer has ended before the write');
  }),
};

function script(
  options: ClusterOptions,
  steps: (c: SimulatedCluster, write: Writer, lineage: Lineage) => Promise<void>,
): () => Promise<readonly string[]> {
  return async () => {
    const c = cluster({ ...options, plugins: [plugin] });
    const lineage = new Lineage(c, false);
    for (const id of c.ids) lineage.start(id);
    await settled(c);
    const program = new Program(c, 1);
    const table = await program.open('t', { keepFor: NEVER });
    await c.run(100);
    const write: Writer = async (key, value, about) => {
      const version = await program.set(table, key, value, about);
      if (typeof version === 'number') lineage.answered(1, key, version);
      return version;
    };
    await steps(c, write, lineage);
    return conclude(c, lineage);
  };
}
