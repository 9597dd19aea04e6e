import assert from 'node:assert/strict';
import {
  ServiceEngine,
  definePlugin,
  raw,
  replicate,
  value,
  type Cluster,
  type NodeId,
  type Synchroniser,
} from '@coterie/sdk';
import { defineEngine, table } from '@coterie/sdk/define';
import { cluster, type SimulatedCluster, type SimulatedNode, type SimulatedPlugin } from '@coterie/testkit';
import { REPORT, type Report } from '../../contract/dist/replication/report.js';
import type { NodeParts } from '../../core/dist/assembly/node.js';
import { OLDEST_RELEASE } from '../../core/dist/oldest-release.js';

const notes = defineEngine({
  name: 'notes',
  tables: { rows: table<string, number>() },
  commands: { add: ({ rows }, note: string) => (rows.set(rows.size, note), rows.size) },
  queries: { all: ({ rows }) => [...rows.values()] },
});
const NEWER = '0.1.80';
const PLUGINS = [{ name: 'notes', plugin: notes }];

/** A simulated node has no release unless it is given one. */
function start(c: SimulatedCluster, release: string | undefined, ...ids: NodeId[]): void {
  c.start(...ids);
  if (release === undefined) return;
  for (const id of ids) c.node(id).executive.database.set('runtime.ring.version', value.string(release));
}

function refusals({ log }: SimulatedNode): string[] {
  return log.flatMap((line) => /node \d runs .* first/.exec(line) ?? []);
}

function members(c: SimulatedCluster): string[] {
  return c.nodes.map(({ view }) => view!.members.join(' '));
}

async function stop(c: SimulatedCluster, ...ids: NodeId[]): Promise<void> {
  for (const id of ids) c.leave(id);
  assert.ok(await c.runUntil(() => ids.every((id) => c.alive(id) === undefined)));
}

describe('A node of a release that is too old', () => {
  for (const [release, shown] of [
    ['0.1.10', '0.1.10'],
    [undefined, '0.1.0'],
  ])
    it(`stops a new node that joins its ring, and continues: ${shown}`, async () => {
      const c = cluster({ nodes: 3, plugins: PLUGINS });
      start(c, release, 1, 2, 3);
      await c.use(notes, 1).add('all');
      await stop(c, 3);
      await c.use(notes, 1).add('without 3');
      const standing = c.disk(3).read('notes_3.standing');
      assert.ok(standing);

      start(c, NEWER, 3);
      const newcomer = c.node(3);
      assert.ok(await c.runUntil(() => !newcomer.alive));
      assert.equal(newcomer.ending!.reason, 'COTERIE_E_RELEASE_TOO_OLD');
      assert.deepEqual(refusals(newcomer), [
        `node 1 runs ${shown}, and node 2 runs ${shown}; upgrade them to ${OLDEST_RELEASE} first`,
      ]);
      assert.deepEqual(c.disk(3).read('notes_3.standing'), standing);
      await c.use(notes, 2).add('afterwards');
      assert.deepEqual(await c.use(notes, 2).all(), ['all', 'without 3', 'afterwards']);
    });

  /** Nodes 1 and 2 are new and serve. Node 3 has just started with 0.1.10, and has missed a write. */
  async function joinedByOldNode(): Promise<SimulatedCluster> {
    const c = cluster({ nodes: 3, plugins: PLUGINS });
    start(c, NEWER, 1, 2, 3);
    await c.use(notes, 1).add('all');
    await stop(c, 3);
    await c.use(notes, 1).add('without 3');
    start(c, '0.1.10', 3);
    return c;
  }

  it('is left out by a running ring, which logs one error and keeps accepting writes', async () => {
    const c = await joinedByOldNode();
    const client = c.use(notes, 1);
    const standing = c.disk(3).read('notes_3.standing')!;
    // The nodes try the old one again each minute.
    for (const end = c.now + 130_000; c.now < end; await c.run(250)) {
      const began = c.now;
      await client.add('more');
      assert.ok(c.now - began < 500, `a write took ${c.now - began} ms`);
    }
    assert.deepEqual(members(c), ['1 2', '1 2', '3']);
    for (const id of [1, 2])
      assert.deepEqual(refusals(c.node(id)), [`node 3 runs 0.1.10; upgrade it to ${OLDEST_RELEASE} first`]);
    assert.deepEqual(c.disk(3).read('notes_3.standing'), standing);
  });

  it('does not stop a new node that restarts while the old one is still running', async () => {
    const c = await joinedByOldNode();
    await c.run(5000);
    await stop(c, 1, 2);
    start(c, NEWER, 1);
    await c.run(5000);
    start(c, NEWER, 2);
    assert.equal(await c.use(notes, 2).add('restarted'), 3);
    assert.deepEqual(members(c), ['1 2', '1 2', '3']);
  });

  it('does not stop a new node that has quorum alone', async () => {
    const c = cluster({ nodes: 2, plugins: PLUGINS, nodelist: { 1: { quorum_votes: 2 } } });
    start(c, NEWER, 1);
    await c.run(15_000);
    start(c, '0.1.10', 2);
    await c.run(5000);
    assert.deepEqual(members(c), ['1', '2']);
    assert.equal(refusals(c.node(1)).length, 1);
  });

  for (const [how, limit] of [
    ['leave', 3000],
    ['crash', 65_000],
  ] as const)
    it(`joins once it has the oldest supported release, after a ${how}`, async () => {
      const c = await joinedByOldNode();
      await c.run(5000);
      c[how](3);
      assert.ok(await c.runUntil(() => c.alive(3) === undefined));
      start(c, OLDEST_RELEASE, 3);
      await c.settled(limit);
      assert.equal(await c.use(notes, 3).add('upgraded'), 3);
    });
});

describe('An engine with a bundled SDK before 0.1.9', () => {
  /** Returns a replicated engine whose synchroniser `change` may alter. */
  function engine(change: (sync: Synchroniser) => void = () => undefined): SimulatedPlugin[] {
    @ServiceEngine({ name: 'plain', service: 2001 })
    class Plain {
      readonly sync = replicate(raw, { snapshot: () => new Uint8Array(), restore: () => undefined });
      constructor() {
        change(this.sync);
      }
    }
    return [...PLUGINS, { name: 'plain', plugin: definePlugin({ engines: [Plain] }) }];
  }

  const held = (c: SimulatedCluster, id: NodeId) =>
    c.node(id).executive.database.get('runtime.state.waiting')?.value;

  it('is suspended on a new node, whose other engines serve', async () => {
    const old = engine(
      (sync) =>
        delete (sync as unknown as { epochs: { node: { lastEpoch?: number } } }).epochs.node.lastEpoch,
    );
    const c = cluster({ nodes: 3, plugins: (id) => (id === 3 ? old : engine()) });
    start(c, NEWER, 1, 2, 3);
    assert.equal(await c.use(notes, 3).add('served'), 1);
    await c.run(15_000);
    assert.equal(
      held(c, 3),
      `plain is suspended: its SDK is too old; upgrade that SDK to ${OLDEST_RELEASE} first`,
    );
    assert.equal(held(c, 1), undefined);
  });

  it('on another node makes a running ring leave that node out', async () => {
    const old = engine((sync) => {
      const connect = sync.connect!.bind(sync);
      sync.connect = (real: Cluster) => {
        const multicast = real.multicast.bind(real);
        // Release 0.1.9 sets all of the six fixed flags but this one.
        const outdated = (report: Report) => ({ ...report, flags: report.flags & ~(1 << 25) });
        real.multicast = (fn, codec, message) =>
          multicast(fn, codec, fn === REPORT ? (outdated(message as Report) as never) : message);
        connect(real);
      };
    });
    const c = cluster({ nodes: 3, plugins: (id) => (id === 3 ? old : engine()) });
    start(c, NEWER, 1, 2);
    await c.run(15_000);
    await c.use(notes, 1).add('before');
    start(c, OLDEST_RELEASE, 3);
    // Without this, node 3 would refuse its own report.
    (c.node(3).executive as unknown as { node: NodeParts }).node.engineRouter.onOutdatedReport = () =>
      undefined;
    await c.run(5000);
    assert.deepEqual(members(c), ['1 2', '1 2', '3']);
    assert.deepEqual(refusals(c.node(1)), [
      `node 3 runs the engine plain with an old SDK; upgrade it to ${OLDEST_RELEASE} first`,
    ]);
    assert.equal(await c.use(notes, 2).add('afterwards'), 2);
    assert.equal(held(c, 1), undefined);
  });
});
