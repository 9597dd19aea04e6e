import assert from 'node:assert/strict';
import { CsError, type Client } from '@coterie/sdk';
import { AdminEngine } from '../dist/engine.js';
import { World, file } from './world.js';

describe('config apply', () => {
  it('installs one file on all nodes, and does nothing the second time', async () => {
    const world = await new World().start();
    assert.deepEqual((await world.apply(2, file(1200))).failures, []);
    assert.deepEqual(world.tokens, [1200, 1200, 1200]);
    assert.equal(new Set(world.files.values()).size, 1);
    assert.equal(world.key(3, 'totem.config_version'), 2n);
    const again = await world.apply(1, file(1200));
    assert.deepEqual([again.applied, again.failures], [false, []]);
  });

  it('changes nothing if one node cannot write, or in a dry run', async () => {
    const world = await new World().start();
    assert.deepEqual((await world.apply(1, file(1200), { dryRun: true })).failures, []);
    await world.settle();
    world.full.add(3);
    const { failures } = await world.apply(1, file(1200));
    assert.deepEqual(failures, ['node 3: Error: ENOSPC', 'Nothing has changed.']);
    await world.settle();
    assert.deepEqual([...new Set(world.files.values())], [file(1000)]);
  });

  it('lets a node that was down catch up instead of exiting', async () => {
    const world = await new World().start();
    world.c.crash(3);
    await world.settle();
    await world.apply(1, file(1200));
    world.c.start(3);
    await world.settle();
    assert.deepEqual(world.tokens, [1200, 1200, 1200]);
  });

  it('does not hand out a file that was edited by hand: the outdated node exits', async () => {
    const world = await new World().start();
    await world.apply(1, file(1200));
    for (const id of [1, 2]) {
      world.write(id, world.files.get(id)!.replace('config_version: 2', 'config_version: 3'));
    }
    for (const id of [1, 2, 3]) world.c.crash(id);
    world.c.start(1, 2);
    await world.settle();
    world.c.start(3);
    const third = world.c.node(3);
    await world.c.runUntil(() => !third.alive);
    assert.match(third.ending?.reason ?? '', /config_version 2 of this node is older than 3/);
  });

  it('writes nothing where pcs owns the file, unless asked, and never in a catch-up', async () => {
    const world = new World();
    const owned = file(1000).replace('}', '  cluster_uuid: 5cfe\n}');
    world.write(3, owned);
    await world.start();
    assert.match((await world.apply(1, file(1200))).failures[0] ?? '', /^node 3: pcs manages/);
    world.c.crash(3);
    await world.settle();
    await world.apply(1, file(1200));
    world.c.start(3);
    const third = world.c.node(3);
    assert(await world.c.runUntil(() => !third.alive));
    assert.equal(world.files.get(3), owned);

    const other = new World();
    other.write(3, owned);
    await other.start();
    await other.apply(1, file(1200), { overrideOwner: true });
    assert.deepEqual(other.tokens, [1200, 1200, 1200]);
  });

  it('refuses a change that would cost quorum, or on a ring without it, unless forced', async () => {
    const world = await new World().start();
    const six = file(1200, [1, 2, 3, 4, 5, 6]);
    assert.match(
      (await world.apply(1, six)).failures[0] ?? '',
      /would cost quorum.*3 of 6 votes, and need 4/,
    );
    for (const id of [2, 3]) world.c.crash(id);
    await world.settle();
    assert.match((await world.apply(1, file(1200))).failures[0] ?? '', /no quorum/);
    assert.equal((await world.apply(1, file(1200), { force: true })).applied, true);
  });

  it('lets a user of uidgid neither read nor apply a file', async () => {
    const world = await new World().start();
    const errors: number[] = [];
    const client = { uid: 54_321, respond: (_: number, error: number) => void errors.push(error) } as Client;
    const engine = world.c.node(1).engine(AdminEngine);
    engine.read(undefined, client);
    engine.apply({ text: file(1200) }, client);
    await world.settle();
    assert.deepEqual(errors, [CsError.ACCESS, CsError.ACCESS]);
    assert.deepEqual(world.tokens, [1000, 1000, 1000]);
  });

  it('names a node that lacks the plugin, and finds no difference to it', async () => {
    const world = await new World(3, 1, [2]).start();
    assert.match(
      (await world.apply(1, file(1200))).failures[0] ?? '',
      /^node 2 runs corosync, or Coterie without/,
    );
    assert.equal(world.key(1, 'runtime.admin.differences.files'), undefined);
  });

  it('stops a running node that the file does not list', async () => {
    const world = await new World().start();
    assert.deepEqual((await world.apply(1, file(1000, [1, 2]))).failures, []);
    await world.c.run(10_000);
    assert.equal(world.c.alive(3), undefined);
    assert.deepEqual(world.c.node(1).view?.members, [1, 2]);
  });
});
