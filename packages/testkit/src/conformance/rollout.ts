import assert from 'node:assert/strict';
import type { NodeId } from '@coterie/sdk';
import { type EngineDefinition, isEngineDefinition } from '@coterie/sdk/define';
import { SimulatedCluster } from '../simulation/cluster.js';
import type { SimulatedPlugin } from '../simulation/plugins.js';
import type { DefinitionSubject, Release } from './definition-subject.js';
import { sectionsOf } from './engine-bench.js';
import { pluginIn } from './package-under-test.js';
import { assertCompatible, assertNothingLeft, problemOf, tablesOf } from './unsafe-changes.js';

const REST_MS = 300;
/** An engine has reported its problems by then. */
const REPORT_MS = 1000;
const MIGRATION_TIMEOUT_MS = 60_000;

/**
 * Deploys an engine with tables as its operators will: node by node, back, forward again, and then `migrate`. At each
 * step every node makes a change with the code that it has, on rows that the other code has written. None may fail,
 * and those rows must fit the new schemas.
 */
export async function rollsOutAndBack(subject: DefinitionSubject<EngineDefinition>): Promise<void> {
  const { definition, settings = {}, earlier = subject, plugins = [], folder } = subject;
  assertCompatible(earlier.definition, definition);
  const packaged = folder === undefined ? definition : await pluginIn(folder, subject);
  const installed = new Map<NodeId, Release>();
  const releaseOf = (node: NodeId): Release => installed.get(node) ?? earlier;
  const cluster = new SimulatedCluster({
    nodes: 3,
    plugins: (node) => [...plugins, withRelease(packaged, releaseOf(node).definition, definition)],
    config: Object.keys(settings).length === 0 ? {} : sectionsOf(packaged, definition.engine, settings),
  });
  let changes = 0;
  const statesOf = (release: Release): unknown[] =>
    cluster.nodes
      .filter(({ id }) => releaseOf(id) === release)
      .map((node) => node.engine(release.definition.engine).state);
  const changeEverywhere = async (stage: string): Promise<void> => {
    await cluster.settled();
    for (const id of cluster.ids) {
      const release = releaseOf(id);
      try {
        await release.change(cluster.use(release.definition, id) as never, ++changes);
      } catch (cause) {
        const code = release === subject ? 'this' : 'the earlier';
        const logged = cluster.node(id).log.findLast((line) => line.includes(' threw: '));
        const why = logged === undefined ? String(cause) : `${String(cause)}. Its log says: ${logged}`;
        throw new Error(`${stage}, a change fails on node ${id} with ${code} code: ${why}`, {
          cause,
        });
      }
    }
    await cluster.run(REST_MS);
    // The two releases may have other names for a table.
    for (const [first, ...others] of [statesOf(earlier), statesOf(subject)])
      for (const other of others) assert.deepEqual(other, first, `${stage}, the nodes have different data`);
  };
  const assertFit = async (id: NodeId, stage: string): Promise<void> => {
    const problem = (kind: string): string | undefined => problemOf(cluster.node(id), definition, kind);
    await cluster.settled();
    await cluster.run(REPORT_MS);
    await cluster.runUntil(() => problem('building') === undefined, MIGRATION_TIMEOUT_MS);
    assert.ok(
      problem('unfit') === undefined,
      `${stage}, node ${id} does not become ready: ${problem('unfit')}`,
    );
  };
  const deploy = async (release: Release, stage: string): Promise<void> => {
    for (const id of cluster.ids) {
      if (id === 2) cluster.crash(id);
      else cluster.leave(id);
      assert.ok(await cluster.runUntil(() => cluster.alive(id) === undefined), `node ${id} does not leave`);
      installed.set(id, release);
      // As its operator has to: code that is not durable refuses a folder with its data.
      if (definition.durable && !release.definition.durable) cluster.disk(id).wipe();
      cluster.start(id);
      if (release === subject && earlier !== subject) await assertFit(id, stage);
      await changeEverywhere(stage);
    }
  };

  cluster.start();
  await changeEverywhere('before the rollout');
  const before = tablesOf(cluster.node(1), earlier.definition);
  await deploy(subject, 'in the rollout');
  await cluster.run(REPORT_MS);
  assertNothingLeft(cluster.node(1), definition, before);
  await deploy(earlier, 'in the rollback');
  await deploy(subject, 'in the second rollout');
  const client = cluster.use(definition);
  for (const began = cluster.now; (await client.call('migrate')) !== 'done'; await cluster.run(REST_MS))
    assert.ok(cluster.now - began < MIGRATION_TIMEOUT_MS, 'the migration does not end');
  await changeEverywhere('after the migration');
}

/** Returns the package with `release` in place of `latest`. Its services and its other engines stay. */
function withRelease(
  packaged: SimulatedPlugin,
  release: EngineDefinition,
  latest: EngineDefinition,
): SimulatedPlugin {
  const { plugin, wires } = packaged;
  if (isEngineDefinition(plugin)) return release;
  const engines = plugin.engines.flatMap((engine) =>
    latest.engines.includes(engine) ? release.engines : engine,
  );
  return { ...packaged, plugin: { ...plugin, engines }, wires: { ...wires, [release.name]: release.wire } };
}
