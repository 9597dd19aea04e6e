import { randomUUID } from 'node:crypto';
import { systemMemory, type NodeMemory } from '@coterie/contract/host';
import { heldBytesOf, queryThreadsOf } from '../../storage/memory-model.js';
import type { SharedLimits } from '../../workers/queries/feed-protocol.js';
import { queryPools, type Pools } from '../../workers/queries/query-pool.js';
import { ThreadBudget } from '../../workers/queries/thread-budget.js';

/** The query threads of a node, and the limits for those of its program. */
export class NodePools {
  /** A node that may import its engines again has its thread to itself. */
  private static ofThread: NodePools | undefined;
  readonly pools: Pools;
  readonly limits: SharedLimits;
  private readonly budget = new ThreadBudget();

  private constructor(private readonly memory: NodeMemory) {
    const { processBytes } = memory;
    this.limits = { id: randomUUID(), processBytes, budget: this.budget.words };
    this.pools = queryPools({ processBytes, budget: () => this.updateBudget() });
  }

  /** @param memory undefined if the host does not provide that port */
  static of(memory: NodeMemory | undefined): NodePools {
    if (this.ofThread === undefined || (memory !== undefined && memory !== this.ofThread.memory))
      this.ofThread = new NodePools(memory ?? systemMemory());
    return this.ofThread;
  }

  /** Publishes the number of threads that the data leaves. */
  updateBudget(): ThreadBudget {
    this.budget.allow(queryThreadsOf(this.memory, heldBytesOf(this.memory)));
    return this.budget;
  }
}
