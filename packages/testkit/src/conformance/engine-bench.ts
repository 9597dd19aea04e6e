import assert from 'node:assert/strict';
import { definitionsIn } from '@coterie/config';
import { CsError, type EngineIdentity, type Injectable, type NodeId } from '@coterie/sdk';
import { engineIdentity } from '@coterie/sdk/host';
import type { SimulatedClient } from '../simulation/client.js';
import { SimulatedCluster, type ClusterOptions } from '../simulation/cluster.js';
import type { SectionSettings, Settings } from '../simulation/configuration.js';
import type { SimulatedPlugin } from '../simulation/plugins.js';
import { pluginIn, type PluginContext } from './package-under-test.js';

/** Describes a low-level engine with replicated state, for testing with `engineConformance`. */
export interface EngineSubject<E extends object> extends PluginContext {
  /**
   * The folder of the plugin's package. The suite loads the code that the manifest names, so build the package first.
   */
  readonly folder?: string | URL;
  /** The plugin itself. Pass this instead of `folder` if the engine has no package. */
  readonly plugin?: SimulatedPlugin;
  /** The engine's class. Import it from the built package, and not from a copy that was compiled for the tests. */
  readonly engine: Injectable<E>;
  /**
   * The folder of an earlier release of the package. The suite upgrades a cluster from that release, one node at a
   * time. If you omit this, the nodes that have not been upgraded yet run the current release with its lowest wire
   * version.
   */
  readonly earlier?: string | URL;
  /** Values for the settings of the engine or its plugin that have no default. */
  readonly settings?: Settings;
  /** Returns the state on which all ring members must agree, in a form that `deepStrictEqual` can compare. */
  state(engine: E): unknown;
  /** Sends a request that changes the state. `n` starts at 1 and is different in each call. */
  change(program: SimulatedClient, n: number): void;
  /**
   * Set this if the engine merges its state after a partition, so that a later change may replace all earlier changes.
   */
  readonly merges?: boolean;
  /**
   * Set this if the engine acknowledges each change with OK. The suite then checks that no partition loses an
   * acknowledged change.
   */
  readonly acknowledges?: boolean;
  /** Like `change`, but causes a message that spans many packets. Provide this if the engine can send such messages. */
  longChange?(program: SimulatedClient, n: number): void;
}

/** Virtual milliseconds in which a change has been delivered everywhere, on a ring that is at rest. */
const SOON = 300;
/** Milliseconds between two accounts of the counters in the database. */
const ACCOUNT = 1000;

/** Puts the settings that `defineEngine` lists into the engine's section, and all others into that of its plugin. */
export function sectionsOf(plugin: SimulatedPlugin, engine: object, settings: Settings): SectionSettings {
  const [definition] = definitionsIn({ engines: [engine] });
  const sections: Record<string, Settings> = plugin.schema === undefined ? {} : { [plugin.name]: {} };
  for (const [key, value] of Object.entries(settings)) {
    const name = definition?.schema?.properties[key] ? definition.name : plugin.name;
    sections[name] = { ...sections[name], [key]: value };
  }
  return sections;
}

/** Simulated clusters that run the engine, and what there is to ask them. */
export class EngineBench<E extends object> {
  readonly identity: EngineIdentity;
  private changes = 0;

  private constructor(
    readonly subject: EngineSubject<E>,
    private readonly plugin: SimulatedPlugin,
    /** What nodes run that are not upgraded yet. */
    readonly earlier: SimulatedPlugin,
  ) {
    const identity = engineIdentity(subject.engine);
    assert.ok(identity, `${subject.engine.name} has no @ServiceEngine`);
    this.identity = identity;
  }

  static async of<E extends object>(subject: EngineSubject<E>): Promise<EngineBench<E>> {
    const { folder, engine } = subject;
    const plugin = folder === undefined ? subject.plugin : await pluginIn(folder, subject);
    assert.ok(plugin, 'the subject needs a "folder" or a "plugin"');
    assert.ok(
      plugin.plugin.engines.includes(engine),
      `the plugin ${plugin.name} has no ${engine.name}, or another copy of it: import it from the built package`,
    );
    const name = engineIdentity(engine)?.name ?? '';
    const { min = 1 } = plugin.wires?.[name] ?? plugin.wire ?? {};
    const earlier =
      subject.earlier === undefined
        ? { ...plugin, wires: { ...plugin.wires, [name]: { min, max: min } } }
        : { wires: {}, ...(await pluginIn(subject.earlier, subject)) };
    return new EngineBench(subject, plugin, earlier);
  }

  /**
   * A cluster on one ring. `instead`: what some nodes run in place of the plugin; it is asked at each of their starts.
   * `listed`: the nodes that run and are in the nodelist.
   */
  async cluster(
    options: Pick<ClusterOptions, 'nodes' | 'seed' | 'nodelist' | 'folders'>,
    instead: ReadonlyMap<NodeId, Partial<SimulatedPlugin>> = new Map(),
    listed?: readonly NodeId[],
  ): Promise<SimulatedCluster> {
    const { settings = {}, plugins = [] } = this.subject;
    const cluster = new SimulatedCluster({
      ...options,
      plugins: (node) => [...plugins, { ...this.plugin, ...instead.get(node) }],
      config: sectionsOf(this.plugin, this.subject.engine, settings),
    });
    if (listed !== undefined) cluster.list(listed);
    cluster.start(...(listed ?? []));
    await cluster.settled();
    return cluster;
  }

  /** Waits until the ring is formed, and until what engines do behind that has been delivered. */
  async rest(cluster: SimulatedCluster): Promise<void> {
    await cluster.settled();
    await cluster.run(SOON);
  }

  /** Every one of these nodes has a program that asks for a change, all at once; it is over when this resolves. */
  async change(cluster: SimulatedCluster, ...nodes: readonly NodeId[]): Promise<void> {
    for (const node of nodes) {
      const program = cluster.node(node).connect(this.identity.service);
      assert.equal(program.refused, undefined, `node ${node} refuses a program`);
      this.subject.change(program, ++this.changes);
    }
    await cluster.run(SOON);
  }

  /** Like {@link change} on one node. The result counts the responses with OK, including later ones. */
  async observedChange(
    cluster: SimulatedCluster,
    node: NodeId,
  ): Promise<{ readonly acknowledgements: number }> {
    const program = cluster.node(node).connect(this.identity.service);
    this.subject.change(program, ++this.changes);
    const result = { acknowledgements: 0 };
    const { onFrame } = program;
    program.onFrame = (frame) => {
      if (frame.kind === 'response' && frame.error === CsError.OK) result.acknowledgements++;
      onFrame(frame);
    };
    await cluster.run(SOON);
    return result;
  }

  /** Asks for a change and lets no time pass; nodes that let no program in are left out. */
  ask(cluster: SimulatedCluster, node: NodeId, long?: 'long'): void {
    const program = cluster.node(node).connect(this.identity.service);
    if (!program.connected) return;
    if (long && this.subject.longChange) this.subject.longChange(program, ++this.changes);
    else this.subject.change(program, ++this.changes);
  }

  state(cluster: SimulatedCluster, node: NodeId): unknown {
    const { executive } = cluster.node(node);
    // An earlier release has a class of its own.
    const engine = executive.engine(this.subject.engine) ?? executive.engine(this.earlierClass);
    assert.ok(engine, `node ${node} does not run the engine`);
    return structuredClone(this.subject.state(engine));
  }

  private get earlierClass(): Injectable<E> {
    const found = this.earlier.plugin.engines.find(
      (type) => engineIdentity(type)?.service === this.identity.service,
    );
    return found as Injectable<E>;
  }

  /** All nodes that run the engine have the same state, which is the result. @throws AssertionError */
  agreed(cluster: SimulatedCluster, nodes: readonly NodeId[] = cluster.nodes.map(({ id }) => id)): unknown {
    const lines = new Set(nodes.flatMap((id) => [...cluster.node(id).nondeterminism]));
    assert.ok(lines.size === 0, `real members would diverge:\n${[...lines].join('\n')}`);
    const [first = 0, ...others] = nodes;
    const state = this.state(cluster, first);
    for (const other of others) {
      assert.deepEqual(this.state(cluster, other), state, `the states of nodes ${other} and ${first} differ`);
    }
    return state;
  }

  /** No handler of the engine has thrown on these nodes. @throws AssertionError with what their logs say */
  async unharmed(
    cluster: SimulatedCluster,
    nodes: readonly NodeId[] = cluster.nodes.map(({ id }) => id),
  ): Promise<void> {
    await cluster.run(ACCOUNT);
    for (const id of nodes) {
      const node = cluster.node(id);
      const failures = node.executive.database.get(`stats.${this.identity.name}.failures`)?.value;
      const log = node.log.filter((line) => line.includes(' threw: '));
      assert.equal(Number(failures ?? 0), 0, `the engine threw on node ${id}:\n${log.join('\n')}`);
      assert.deepEqual(
        node.log.filter((line) => line.includes('state has diverged')),
        [],
      );
    }
  }
}
