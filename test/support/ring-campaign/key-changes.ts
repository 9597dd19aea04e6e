import type { NodeId } from '@coterie/sdk';
import type { SimulatedCluster } from '@coterie/testkit';

/** Length of the shortest valid key, in bytes. */
const LENGTH = 128;

/** Writes encryption keys into the nodes' configurations, and rotates the key of the whole cluster step by step. */
export class KeyChanges {
  /** Number of the latest change; the remaining steps of earlier ones are skipped. */
  private latest = 0;
  private current = 0;

  constructor(private readonly world: SimulatedCluster) {}

  /**
   * Rotates the key in three steps of `pace` milliseconds each: all nodes learn the new key, all nodes start to use it,
   * and all nodes forget the old key. The nodes take each step one after another. A node that is down during the
   * rotation restarts with only the new key.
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

  /** Gives the node a key that no other node has. The key takes effect when the node next starts. */
  misplace(node: NodeId): void {
    this.write(-1 - node, node);
  }

  /** Immediately gives all nodes the same key. */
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
