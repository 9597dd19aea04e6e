import type { NodeId } from '@coterie/sdk';
import type { Driver } from './driver.js';
import type { LedgerClient } from './ledger.js';
import type { Oracle } from './oracle.js';

/** A program on each node that only listens. Its events must be consecutive, unless `onResync` is between them. */
export class Listeners {
  /** The number of events that were compared with the one before. */
  checked = 0;
  private readonly clients = new Map<NodeId, LedgerClient>();

  constructor(
    private readonly driver: Pick<Driver, 'client'>,
    private readonly oracle: Pick<Oracle, 'violate'>,
  ) {}

  start(node: NodeId): void {
    const client = this.driver.client(node);
    this.clients.set(node, client);
    let last: number | undefined;
    client.onResync(() => (last = undefined));
    client.on('added', (count) => {
      if (last !== undefined) {
        this.checked++;
        if (count !== last + 1)
          this.oracle.violate('gap', `node ${node} has sent event ${count} after ${last}`);
      }
      last = count;
    });
  }

  stop(node: NodeId): void {
    void this.clients.get(node)?.close();
    this.clients.delete(node);
  }
}
