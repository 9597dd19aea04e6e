import { value, type Database, type NodeId } from '@coterie/contract';

const PREFIX = 'runtime.ring.token.';
const COROSYNC = 'runtime.ring.corosync';
const VERSIONS = 'runtime.ring.versions.';
/** This node's release. A simulated node has none, so that a seed gives the same packets after a release. */
export const OWN_VERSION = 'runtime.ring.version';

/**
 * Publishes the token timeout and the release that each member had when the ring formed. corosync nodes do not report
 * theirs.
 */
export class TokenKeys {
  /** @param own this node's timeout in milliseconds */
  constructor(
    private readonly database: Database,
    readonly own: () => number,
  ) {}

  get release(): string | undefined {
    const held = this.database.get(OWN_VERSION)?.value;
    return typeof held === 'string' ? held : undefined;
  }

  record(from: NodeId, { token, release = 'unknown' }: { token?: number; release?: string }): void {
    if (token !== undefined) this.database.set(`${PREFIX}${from}`, value.u32(token));
    if (this.release !== undefined) this.database.set(`${VERSIONS}${from}`, value.string(release));
  }

  /** Publishes the members that have only corosync's services. */
  corosync(nodes: readonly NodeId[]): void {
    if (nodes.length === 0) this.database.delete(COROSYNC);
    else this.database.set(COROSYNC, value.string(nodes.join(' ')));
  }

  left(nodes: readonly NodeId[]): void {
    for (const node of nodes)
      for (const prefix of [PREFIX, VERSIONS]) this.database.delete(`${prefix}${node}`);
  }
}
