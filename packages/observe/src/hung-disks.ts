import { value, type Database, type NodeEvent } from '@coterie/contract';
import type { Totem } from '@coterie/totem';
import { MirroredKeys } from './mirrored-keys.js';

/**
 * Lists the nodes whose disks keep them from forming a ring in `runtime.ring.hung_disks`. The key is absent while there
 * are none.
 */
export class HungDisks {
  private readonly keys: MirroredKeys;

  constructor(
    database: Database,
    private readonly totem: Pick<Totem, 'hungDisks'>,
  ) {
    this.keys = new MirroredKeys(database);
  }

  follow({ kind }: NodeEvent): void {
    // `links` comes once a second.
    if (kind !== 'links' && kind !== 'state') return;
    const nodes = this.totem.hungDisks();
    this.keys.show(nodes.length === 0 ? [] : [['runtime.ring.hung_disks', value.string(nodes.join(' '))]]);
  }
}
