import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '../simulation/cluster.js';

/** Length of the shortest valid key, in bytes. */
const LENGTH = 128;

/** Writes the keys into the configurations of the nodes, and changes the key of the whole cluster step by step. */
export class KeyChanges {
  /** Number of the latest change; the remaining steps of earlier ones are skipped. */
  private latest = 0;
  private current = 0;

  constructor(private readonly world: SimulatedCluster) {}

  /**
   * Changes the key in three steps: all nodes learn the new key, then all use it, then all forget the old one. In each
   * step the nodes follow one after the other. A node that is down meanwhile starts with only the new key.
   */
  change(key: number, pace: number): void {
    const { schedule, ids } = this.world;
    const change = ++this.latest;
    this.current = key;
    const step = (number: number, act: (node: NodeId) => void) =>
      ids.forEach((node, i) => {
        schedule.after((number + i / ids.length) * pace, () => {
          if (change === this.latest) act(node);
        });
      });
    step(0, (node) => this.write(key, node));
    step(1, (node) => this.use(node));
    step(2, (node) => this.finish(node));
  }

  /** Gives the node a key that no other node has, from its next start on. */
  misplace(node: NodeId): void {
    this.write(-1 - node, node);
  }

  /** Gives all nodes the same key at once. */
  settle(): void {
    this.latest++;
    this.write(this.current, ...this.world.ids);
    for (const node of this.world.ids) {
      this.use(node);
      this.finish(node);
    }
  }

  private use(node: NodeId): void {
    this.world.alive(node)?.changeKey((change) => change.use());
  }

  private finish(node: NodeId): void {
    this.world.alive(node)?.changeKey((change) => change.finish());
  }

  private write(key: number, ...nodes: readonly NodeId[]): void {
    this.world.reload({ totem: { key: `key ${key} `.repeat(LENGTH).slice(0, LENGTH) } }, ...nodes);
  }
}
