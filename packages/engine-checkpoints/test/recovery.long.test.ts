import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { Deployment, type DeploymentOptions } from './operations/deployment.js';
import { plugin } from './program.js';

const totem = { token: 400 };
const quorum = { founding_timeout: 1000 };
/** Well beyond the founding timeout. */
const LONG_MS = 4000;

function started(options: Partial<DeploymentOptions> = {}, ...ids: readonly NodeId[]): Promise<Deployment> {
  return Deployment.started({ nodes: 3, durable: true, config: { totem, quorum }, ...options }, ...ids);
}

function problem(d: Deployment, id: NodeId, kind: string): string {
  return String(d.key(id, `state.problem.checkpoints.${kind}`));
}

/** Once the stores know how far their writes were acknowledged. */
async function crash(d: Deployment, ...ids: readonly NodeId[]): Promise<void> {
  await d.c.run(1100);
  for (const id of ids) d.c.crash(id);
}

/** Node 3 is down, and lacks a write of the others. */
async function withStaleNode(d: Deployment): Promise<Deployment> {
  await crash(d, 3);
  await d.intact();
  return d;
}

/** Asserts that the only backup in the folder of a node has these writes, by restoring it. */
async function assertSetAside(
  d: Deployment,
  id: NodeId,
  name: RegExp,
  writes: readonly string[],
): Promise<void> {
  const { backups } = d.c.disk(id).contents;
  assert.match([...backups.keys()].join(), name);
  const fresh = new Deployment({ nodes: 1, durable: true });
  fresh.c.disk(1).restore([...backups.values()][0]!);
  fresh.acknowledged.push(...writes);
  fresh.c.start();
  await fresh.ready();
  assert.deepEqual(fresh.missing(1), []);
}

describe('durable state in doubt', function () {
  this.timeout(60_000);

  /** Node 3 comes back with the folder of a cluster of its own. */
  async function withTrialFolder(
    name?: string,
    prepare?: (d: Deployment) => void,
  ): Promise<[real: Deployment, trial: Deployment]> {
    const trial = new Deployment({
      nodes: [3],
      seed: 2,
      durable: true,
      config: { totem: name ? { cluster_name: name } : {} },
    });
    trial.c.start();
    await trial.intact();
    const d = await withStaleNode(await started());
    d.c.disk(3).replace(trial.c.disk(3).copy());
    prepare?.(d);
    d.c.start(3);
    await d.ready([1, 2]);
    return [d, trial];
  }

  it('stays out with the folder of another cluster, until the files are moved', async () => {
    const [d, trial] = await withTrialFolder('trial');
    assert.ok(await d.write(1));
    assert.match(
      problem(d, 3, 'foreign'),
      /belongs to node 3 of the cluster "trial".*move checkpoints_3\.\*/,
    );
    const { files, stores } = d.c.disk(3).contents;
    assert.deepEqual(stores, trial.c.disk(3).contents.stores);
    stores.clear();
    for (const file of files.keys()) if (file.startsWith('checkpoints_3.')) files.delete(file);
    await d.intact();
  });

  it('stays out with another history under the same name, until a force sets that aside', async () => {
    const [d, trial] = await withTrialFolder();
    assert.ok(await d.write(1));
    assert.match(problem(d, 3, 'conflict'), /different histories, on nodes 1 2 and on node 3/);
    assert.match(String(d.key(3, 'state.force')), /^checkpoints gives up the state of this node/);
    assert.equal(await d.write(3), false);
    d.force(3);
    await d.intact();
    await assertSetAside(d, 3, /^checkpoints_3\.discarded-\d+\.backup$/, trial.acknowledged);
  });

  it('records its exclusion when its disk works again', async () => {
    let isFailing = true;
    const saved: string[] = [];
    const [d] = await withTrialFolder(undefined, ({ c }) => {
      const write = c.disk(3).write.bind(c.disk(3));
      c.disk(3).write = (name, bytes) => {
        if (isFailing && name.endsWith('.standing')) throw new Error('an I/O error');
        saved.push(name);
        write(name, bytes);
      };
    });
    await d.c.run(LONG_MS);
    isFailing = false;
    await d.c.run(LONG_MS);
    assert.deepEqual(saved.filter((name) => name === 'checkpoints_3.standing').length, 1);
  });

  it('chooses neither of two histories without a majority', async () => {
    const [d] = await withTrialFolder();
    await crash(d, 2);
    await d.c.run(LONG_MS);
    assert.deepEqual([d.key(1, 'state.code'), d.key(3, 'state.code')], ['conflict', 'conflict']);
    d.c.start(2);
    await d.ready([1, 2]);
    assert.deepEqual(d.missing(1), []);
  });

  it('asks for a force only on the nodes that have one of the histories', async () => {
    const [d] = await withTrialFolder();
    await crash(d, 2);
    d.c.disk(2).wipe();
    d.c.start(2);
    await d.c.run(LONG_MS);
    assert.deepEqual(
      d.c.ids.map((id) => d.key(id, 'state.code')),
      ['conflict', undefined, 'conflict'],
    );
    assert.match(String(d.key(2, 'state.waiting')), /on node [13] and on node [13]: see the status there/);
  });

  it('replaces an unused history by a restored one, also if the ring changes during the transfer', async () => {
    const source = await started({ nodes: 1 });
    for (let n = 0; n < 20; n++) await source.write(1, 60_000);
    const d = new Deployment({ nodes: 3, seed: 2, durable: true, config: { totem, quorum } });
    d.c.start(2, 3);
    await d.ready();
    d.c.disk(1).restore(source.c.node(1).backup()!);
    d.acknowledged.push(...source.acknowledged);
    d.c.start(1);
    assert.ok(await d.c.runUntil(() => d.c.stable && d.isReady(1)));
    assert.equal(d.isReady(2), false);
    d.c.crash(3);
    await d.intact();
  });

  it('does not start empty in a copy of the folder of another node', async () => {
    const d = await withStaleNode(await started());
    d.c.disk(3).replace(d.c.disk(1).copy());
    d.c.start(3);
    await d.ready([1, 2]);
    assert.match(problem(d, 3, 'foreign'), /checkpoints_1.store .* belongs to node 1, and this is node 3/);
  });

  for (const writes of [false, true]) {
    it(`${writes ? 'keeps both histories' : 'takes the later state'} if a majority was rolled back and has ${writes ? '' : 'not '}written since`, async () => {
      const d = await started();
      await d.c.run(100);
      const old = [2, 3].map((id) => [id, d.c.disk(id).copy()] as const);
      assert.ok(await d.write(1));
      const ofNode1 = [...d.acknowledged];
      await crash(d, 1, 2, 3);
      for (const [id, folder] of old) d.c.disk(id).replace(folder);
      d.c.start(2, 3);
      await d.ready();
      if (writes) assert.ok(await d.write(2));
      d.c.start(1);
      if (!writes) return d.intact();
      await d.ready([2, 3]);
      assert.equal(d.key(1, 'state.code'), 'conflict');
      d.force(1);
      await d.ready();
      await assertSetAside(d, 1, /discarded/, ofNode1);
    });
  }

  it('keeps a backup each time that it drops writes which its store does not know as acknowledged', async () => {
    const d = await started();
    for (const count of [1, 2]) {
      await d.c.run(100);
      for (const id of [2, 3]) d.c.disk(id).noSpace = true;
      assert.equal(await d.write(1), false);
      await crash(d, 1, 2, 3);
      for (const id of [2, 3]) d.c.disk(id).noSpace = false;
      d.c.start(2, 3);
      await d.intact();
      d.c.start(1);
      await d.intact();
      assert.equal(d.c.disk(1).contents.backups.size, count);
    }
    await assertSetAside(d, 1, /^checkpoints_1\.truncated-[\d-]+\.backup,/, ['1.2']);
  });

  it('waits for full disks instead of going back to a stale node, and recovers by itself', async () => {
    const d = await withStaleNode(await started());
    await crash(d, 1, 2);
    for (const id of [1, 2]) d.c.disk(id).noSpace = true;
    d.c.start();
    await d.c.run(LONG_MS);
    assert.match(problem(d, 1, 'unreadable'), /no space left/);
    assert.match(String(d.key(3, 'state.waiting')), /the engine does not run on nodes 1 2/);
    for (const id of [1, 2]) d.c.disk(id).noSpace = false;
    await d.intact();
  });

  for (const harm of ['damaged', 'deleted'] as const) {
    it(`goes back only by force if the stores of a majority are ${harm}`, async () => {
      const d = await withStaleNode(await started());
      await crash(d, 1, 2);
      for (const disk of [d.c.disk(1), d.c.disk(2)]) {
        if (harm === 'damaged') disk.store('checkpoints').damage();
        else disk.contents.stores.clear();
      }
      d.c.start();
      await d.c.run(LONG_MS);
      assert.equal(d.key(3, 'state.code'), 'lostFiles');
      assert.match(String(d.key(3, 'state.force')), /writes that only nodes 1 2 had: it goes on from epoch/);
      d.acknowledged.pop();
      d.force(3);
      await d.intact();
    });
  }

  it('sets aside what a force has given up, when its node returns', async () => {
    const d = await withStaleNode(await started());
    await crash(d, 1, 2);
    d.c.disk(2).wipe();
    d.c.start(2, 3);
    await d.c.settled();
    const givenUp = d.acknowledged.pop()!;
    d.force(3);
    await d.intact();
    d.c.start(1);
    await d.intact();
    await assertSetAside(d, 1, /discarded/, [givenUp]);
  });

  it('recovers with a majority that dies again and again between saving an epoch and committing in it', async () => {
    const d = await started();
    await crash(d, 1, 2, 3);
    for (let round = 0; round < 3; round++) {
      for (const id of [1, 2]) d.c.disk(id).latency = 100;
      d.c.start(1, 2);
      assert.ok(await d.c.runUntil(() => d.c.node(1).view?.members.length === 2));
      for (const id of [1, 2]) d.c.disk(id).noSpace = true;
      // The node names the lease only when it waits for nothing else.
      assert.ok(await d.c.runUntil(() => /waits for the lease/.test(String(d.key(1, 'state.waiting')))));
      for (const id of [1, 2]) d.c.crash(id);
      for (const id of [1, 2]) d.c.disk(id).noSpace = false;
    }
    d.c.start(1, 2);
    await d.intact();
  });

  it('is written again if its files are deleted under an idle node', async () => {
    const d = await started({ nodes: 1 });
    d.c.disk(1).wipe();
    await d.stop(1);
    d.c.start();
    await d.intact();
  });

  it('keeps the vote of a node without a store whose folder is emptied before it stops', async () => {
    const d = await withStaleNode(await started({ durable: false }));
    d.c.disk(2).contents.files.delete('checkpoints_2.standing');
    await d.stop(2);
    d.c.start(2);
    await d.intact();
  });

  it('makes a node unready while its store cannot be written', async () => {
    const d = await started();
    d.c.disk(3).noSpace = true;
    assert.ok(await d.write(1));
    assert.deepEqual(
      d.c.ids.map((id) => d.isReady(id)),
      [true, true, false],
    );
    assert.match(problem(d, 3, 'unwritable'), /no space left/);
    assert.deepEqual(
      [d.key(3, 'state.serves.checkpoints.unwritable'), d.key(3, 'state.other_waits')],
      ['no', undefined],
    );
    d.c.disk(3).noSpace = false;
    await d.intact();
  });

  for (const writers of [[1], [2], [1, 2]]) {
    it(`loses nothing with two_node after writes on ${writers.join(' and ')} in a partition`, async () => {
      const d = await started({ nodes: 2, config: { totem, quorum: { two_node: 1 } } });
      d.c.partition([1], [2]);
      await d.ready();
      for (const id of writers) assert.ok(await d.write(id));
      d.violations.length = 0;
      d.c.heal();
      await d.c.settled();
      if (writers.length === 1) return d.intact();
      assert.deepEqual([d.key(1, 'state.code'), d.key(2, 'state.code')], ['conflict', 'conflict']);
      const givenUp = d.acknowledged.pop()!;
      d.force(2);
      await d.intact();
      await assertSetAside(d, 2, /discarded/, [givenUp]);
    });
  }
});

describe('an engine that not all nodes have', function () {
  this.timeout(60_000);
  const VOTERS = 'services.checkpoints.voters';
  const on = (nodes: ReadonlySet<NodeId>): Promise<Deployment> =>
    started({ plugins: (id) => (nodes.has(id) ? [plugin] : []) });

  it('is rolled out node by node, with all of them ready after each step', async () => {
    const nodes = new Set([1]);
    const d = await on(nodes);
    assert.match(problem(d, 3, 'missing'), /node 1 runs it\./);
    for (const id of [2, 3]) {
      await d.stop(id);
      nodes.add(id);
      d.c.start(id);
      await d.ready();
      assert.ok(await d.c.runUntil(() => d.key(1, VOTERS) === [...nodes].join(' ')));
    }
    await d.intact();
  });

  it('is not founded again by a majority that gets it while its only voter is down', async () => {
    const nodes = new Set([1]);
    const d = await on(nodes);
    await crash(d, 1, 2, 3);
    nodes.add(2).add(3);
    d.c.start(2, 3);
    await d.c.run(LONG_MS);
    assert.equal(await d.write(2), false);
    d.c.start(1);
    await d.intact();
  });

  it('gets no vote from a node that was reinstalled without it', async () => {
    const nodes = new Set([1, 2, 3]);
    const d = await withStaleNode(await on(nodes));
    nodes.delete(3);
    d.c.disk(3).wipe();
    d.c.start(3);
    await d.ready([1, 2]);
    assert.match(problem(d, 3, 'missing'), /counts on this node/);
    assert.equal(d.isReady(3), false);
    d.c.partition([1], [2, 3]);
    await d.c.run(LONG_MS);
    assert.equal(await d.write(2), false);
  });

  it('is removed only on purpose, and keeps its files', async () => {
    const nodes = new Set([1, 2, 3]);
    const d = await withStaleNode(await on(nodes));
    nodes.delete(3);
    d.c.start(3);
    await d.ready([1, 2]);
    assert.match(problem(d, 3, 'missing'), /has its data in checkpoints_3.store/);
    d.c.reload({ quorum: { retired_engines: 'checkpoints' } });
    await d.ready();
    d.c.restart(3);
    assert.ok(await d.c.runUntil(() => d.key(1, VOTERS) === '1 2'));
    assert.ok(d.c.disk(3).list().includes('checkpoints_3.store'));
  });
});

describe('the last copy of a state', function () {
  this.timeout(60_000);

  it('stays in memory for a node that starts within the hand-over time', async () => {
    const d = await started({ durable: false, folders: false });
    for (const id of d.c.ids) d.c.leave(id);
    await d.c.run(15_000);
    assert.equal(d.c.nodes.length, 1);
    const { id: last } = d.c.nodes[0]!;
    d.c.start(...d.c.ids.filter((id) => id !== last));
    assert.ok(await d.c.runUntil(() => d.c.alive(last) === undefined, 3000));
    d.c.start(last);
    await d.intact();
  });

  it('leaves at once if it is on the disk', async () => {
    const d = await started();
    for (const id of d.c.ids) d.c.leave(id);
    assert.ok(await d.c.runUntil(() => d.c.nodes.length === 0, 1500));
  });
});
