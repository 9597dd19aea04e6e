import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { DevicePoll, NamedDevice, VoteRequest } from '@coterie/engine-quorum/messages';
import { plugin, serves } from '../program.js';
import { Deployment } from '../operations/deployment.js';

const config = { totem: { token: 400 } };
const VOTEQUORUM = 5;
const VOTERS = 'services.checkpoints.voters';

for (const folders of [false, true]) {
  describe(`tables on nodes ${folders ? 'with' : 'without'} a folder`, function () {
    this.timeout(120_000);
    const started = (nodes: number, ...ids: readonly NodeId[]) =>
      Deployment.started({ nodes, folders, config }, ...ids);

    for (const nodes of [2, 3, 5]) {
      it(`survive when all but one of ${nodes} are killed while that one is paused`, async () => {
        const d = await started(nodes);
        d.c.node(nodes).process.pause(3000);
        for (let id = 1; id < nodes; id++) d.c.restart(id);
        await d.c.run(2000);
        assert.equal(await d.write(1), false);
        await d.intact();
      });

      it(`survive a rolling restart of ${nodes} that does not wait for the transfer`, async () => {
        const d = await started(nodes);
        for (let n = 0; n < 20; n++) await d.write(1, 60_000);
        for (const id of d.c.ids) {
          await d.stop(id);
          d.c.start(id);
          await d.c.runUntil(() => d.c.node(id).synchronised);
        }
        await d.intact();
      });
    }

    it('continue when one of three is down and another restarts in order', async () => {
      const d = await started(3);
      d.c.crash(3);
      await d.ready();
      for (const id of [1, 2, 1]) {
        await d.stop(id);
        d.c.start(id);
        await d.intact();
      }
    });

    it(`${folders ? 'continue' : 'wait, and say for whom,'} when one of three is down and another is killed`, async () => {
      const d = await started(3);
      d.c.crash(3);
      await d.ready();
      d.c.restart(2);
      if (!folders) {
        await d.c.run(60_000);
        assert.equal(d.key(1, 'state.code'), 'absentNodes');
        assert.equal(d.key(1, 'state.waiting'), 'checkpoints waits for node 3, which may have a later state');
        assert.equal(await d.write(1), false);
        d.force(2);
      }
      await d.intact();
    });

    it('do not go back to the state of a node that was partitioned', async () => {
      const d = await started(3);
      d.c.partition([1, 2], [3]);
      await d.ready([1, 2]);
      assert.ok(await d.write(1));
      d.c.partition([1], [2, 3]);
      d.c.restart(2);
      await d.c.run(60_000);
      assert.equal(await d.write(3), false);
      d.c.heal();
      await d.intact();
    });

    it('have one writable side while the list grows from 3 to 5', async () => {
      const d = await started(5, 1, 2, 3);
      d.c.list(d.c.ids, 3, 4, 5);
      await d.stop(3);
      d.c.partition([1, 2], [3, 4, 5]);
      d.c.start(3, 4, 5);
      await d.c.run(3000);
      assert.deepEqual([await d.write(1), await d.write(4)], [true, false]);
      d.c.heal();
      d.c.list(d.c.ids);
      for (const id of [1, 2]) d.c.node(id).reload();
      await d.intact();
      assert.equal(d.key(1, VOTERS), '1 2 3 4 5');
      for (const id of [1, 2]) d.c.crash(id);
      await d.intact();
    });

    it('shrink from 5 to 3 voters, of which one may fail then', async () => {
      const d = await started(5);
      await d.stop(4, 5);
      d.c.list([1, 2, 3]);
      for (const id of [1, 2, 3]) {
        d.c.node(id).reload();
        await d.intact();
      }
      assert.equal(d.key(1, VOTERS), '1 2 3');
      d.c.crash(3);
      await d.intact();
    });

    it('say that they are lost after a restart of all nodes, and begin empty', async () => {
      const d = await started(3);
      for (const id of d.c.ids) d.c.crash(id);
      d.c.start();
      await d.ready();
      assert.equal(d.logged(1, /no member has its latest state: it begins empty/), folders);
      assert.ok(await d.write(2));
    });

    it('keep the older of two states, and say that the other is discarded', async () => {
      const d = await started(3);
      d.c.partition([1], [2, 3]);
      for (const id of [2, 3]) d.c.crash(id);
      for (const id of [2, 3]) d.c.disk(id).write(`checkpoints_${id}.standing`, Buffer.from('damaged'));
      d.c.start(2, 3);
      await d.ready([2, 3], 15_000);
      assert.ok(await d.write(2));
      const younger = d.acknowledged.pop()!;
      d.c.heal();
      await d.intact();
      const event = String(d.key(2, 'state.discarded'));
      assert.match(
        event,
        /checkpoints: this node discards its state, because its state, founded .* has met one/,
      );
      assert.ok(d.logged(2, /error this node discards/));
      const file = /to the file (\S+)/.exec(event)?.[1];
      assert.equal(file !== undefined && Buffer.from(d.c.disk(2).read(file)!).includes(younger), folders);
      assert.equal(d.key(1, 'state.discarded'), undefined);
    });

    it('keep what was written after a force, when the lost node returns with a later epoch', async () => {
      const d = await started(3);
      d.c.partition([1, 2], [3]);
      await d.ready([1, 2]);
      assert.ok(await d.write(1));
      d.acknowledged.pop();
      d.c.partition([1], [2, 3]);
      d.c.restart(2);
      await d.c.settled();
      d.force(3);
      await d.ready([2, 3]);
      assert.ok(await d.write(3));
      d.c.heal();
      await d.intact();
      assert.ok(d.logged(1, /discards its state, because the others have gone on without/));
    });
  });
}

describe('founding a state', function () {
  this.timeout(60_000);

  it('waits ten seconds for the third node', async () => {
    const d = new Deployment({ nodes: 3, config });
    d.c.start(1, 2);
    await d.c.run(9000);
    assert.equal(d.key(1, 'state.waiting'), 'checkpoints waits for node 3, which may have a state already');
    await d.intact(4000);
  });

  it('waits for ever on request', async () => {
    const d = new Deployment({ nodes: 3, config: { ...config, quorum: { founding_timeout: 0 } } });
    d.c.start(1, 2);
    await d.c.run(120_000);
    assert.equal(await d.write(1), false);
    d.c.start(3);
    await d.intact();
  });

  it('does not wait for a node without votes', async () => {
    const d = new Deployment({ nodes: 4, config, nodelist: { 4: { quorum_votes: 0 } } });
    d.c.start(1, 2, 3);
    await d.intact(3000);
  });

  it('continues with two of three after a full stop, if nothing was ever written', async () => {
    const d = new Deployment({ nodes: 3, config });
    d.c.start();
    await d.ready();
    for (const id of d.c.ids) d.c.crash(id);
    d.c.start(1, 2);
    await d.intact(15_000);
  });
});

describe('members that are no voters', function () {
  this.timeout(60_000);

  it('are waited for if only they have the state', async () => {
    const d = await Deployment.started({ nodes: 2, config, nodelist: { 2: { quorum_votes: 0 } } });
    d.c.partition([1], [2]);
    d.c.restart(1);
    await d.c.run(30_000);
    assert.equal(d.key(1, 'state.waiting'), 'checkpoints waits for node 2, which may have a later state');
    d.c.heal();
    await d.intact();
  });
});

describe('members without the engine', function () {
  this.timeout(60_000);

  it('let the only node that has it continue', async () => {
    const d = await Deployment.started({ nodes: 3, config, plugins: (id) => (id === 1 ? [plugin] : []) });
    d.c.crash(3);
    await d.ready([1]);
    assert.ok(await d.write(1));
    assert.deepEqual(d.missing(1), []);
  });
});

describe('tables with two_node', function () {
  this.timeout(60_000);
  const options = { nodes: 2, config: { ...config, quorum: { two_node: 1 } } };

  it('continue with one node', async () => {
    const d = await Deployment.started(options);
    d.c.crash(1);
    await d.intact();
    d.c.start(1);
    await d.intact();
  });

  it('say which side loses its writes after a partition', async () => {
    const d = await Deployment.started(options);
    d.c.partition([1], [2]);
    await d.ready();
    assert.deepEqual([await d.write(1), await d.write(2)], [true, true]);
    d.c.heal();
    await d.ready();
    assert.equal([1, 2].filter((id) => d.logged(id, /both sides of a partition had quorum/)).length, 1);
  });
});

describe('tables with a quorum device', function () {
  this.timeout(60_000);

  it('continue with the node for which the device votes', async () => {
    const quorum = { device: [{ model: 'test', votes: 1 }] };
    const d = await Deployment.started({ nodes: 2, config: { ...config, quorum } });
    d.c.partition([1], [2]);
    await d.c.run(3000);
    assert.equal(await d.write(2), false);
    const device = d.c.node(2).connect(VOTEQUORUM);
    device.request(VoteRequest.deviceRegister, NamedDevice, { name: 'test' });
    await d.c.run(100);
    device.request(VoteRequest.devicePoll, DevicePoll, {
      name: 'test',
      castVote: 1,
      ring: d.c.node(2).view!.ring,
    });
    await d.ready([2]);
    assert.deepEqual([await d.write(1), await d.write(2)], [false, true]);
    device.disconnect();
    d.c.heal();
    await d.intact(60_000);
  });
});

describe('a node that leaves', function () {
  this.timeout(60_000);

  it('does not wait longer than handover_timeout for a peer that loads', async () => {
    const d = await Deployment.started({ nodes: 2, config: { ...config, quorum: { handover_timeout: 5 } } });
    for (let n = 0; n < 40; n++) await d.write(1, 60_000);
    d.c.restart(2);
    await d.c.runUntil(() => d.c.stable);
    assert.equal(serves(d.c, 2), false);
    assert.equal(d.isReady(2), false);
    const { log } = d.c.node(1);
    await d.stop(1);
    assert.match(log.join('\n'), /leaves before it has handed over its state/);
  });

  it('leaves no peer that claims to have the state', async () => {
    const d = await Deployment.started({ nodes: 3, config: { ...config, quorum: { handover_timeout: 5 } } });
    for (let n = 0; n < 40; n++) await d.write(1, 60_000);
    for (const id of [2, 3]) d.c.restart(id);
    await d.c.runUntil(() => d.c.stable);
    await d.stop(1);
    await d.c.run(3000);
    for (const id of [2, 3]) {
      assert.ok(d.logged(id, /waits for node 1/));
      assert.ok(!d.logged(id, /has the state of the other members/));
    }
  });
});

describe('a node whose disk fails', function () {
  this.timeout(60_000);

  it('does not vote until it has saved the epoch', async () => {
    const d = await Deployment.started({ nodes: 3, config });
    const disk = d.c.disk(2);
    const save = disk.save.bind(disk);
    disk.save = () => Promise.reject(new Error('EIO'));
    d.c.restart(3);
    await d.intact();
    d.c.crash(3);
    await d.c.run(8000);
    assert.equal(d.key(1, 'state.waiting'), 'checkpoints waits for the disk of node 2');
    assert.equal(await d.write(1), false);
    disk.save = save;
    await d.intact();
  });
});
