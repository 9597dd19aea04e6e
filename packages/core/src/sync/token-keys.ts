import { value, type Database, type NodeId } from '@coterie/sdk';

const PREFIX = 'runtime.ring.token.';
const COROSYNC = 'runtime.ring.corosync';

/** Shows the token timeout that each member had when the ring formed. corosync nodes do not tell theirs. */
export class TokenKeys {
  /** @param own this node's timeout in milliseconds */
  constructor(
    private readonly database: Database,
    readonly own: () => number,
  ) {}

  heard(from: NodeId, token: number): void {
    this.database.set(`${PREFIX}${from}`, value.u32(token));
  }

  /** Shows the members that have none but corosync's services. */
  corosync(nodes: readonly NodeId[]): void {
    if (nodes.length === 0) this.database.delete(COROSYNC);
    else this.database.set(COROSYNC, value.string(nodes.join(' ')));
  }

  left(nodes: readonly NodeId[]): void {
    for (const node of nodes) this.database.delete(`${PREFIX}${node}`);
  }
}
