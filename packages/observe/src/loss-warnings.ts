import type { LinkStatus, Logger, NodeEvent, NodeId } from '@coterie/contract';

/**
 * Warns when a member or the link to one is lost. A node that has said goodbye is not lost, and neither are the links
 * to it.
 */
export class LossWarnings {
  /** The nodes whose last join was a LEAVE, and not one on behalf of a dead daemon. */
  private readonly departed = new Set<NodeId>();
  /** The paths that were up at the last look. */
  private up = new Set<string>();

  constructor(private readonly log: Logger) {}

  follow(event: NodeEvent): void {
    if (event.kind === 'join') {
      if (event.goodbye && !event.crashed) this.departed.add(event.from);
      else this.departed.delete(event.from);
    } else if (event.kind === 'transitional') {
      const lost = event.left.filter((node) => !this.departed.has(node));
      if (lost.length > 0) this.log.warn(`members lost without a clean shutdown: ${lost.join(' ')}`);
    } else if (event.kind === 'links') this.compare(event.links);
  }

  private compare(links: readonly LinkStatus[]): void {
    const before = this.up;
    this.up = new Set();
    for (const { link, up: open, peers = [] } of links) {
      for (const { nodeId, up, reason = 'no reason given' } of peers) {
        const path = `link ${link} to node ${nodeId}`;
        if (up) this.up.add(path);
        // The transport warns of its own end.
        else if (open && before.has(path) && !this.departed.has(nodeId))
          this.log.warn(`lost ${path}: ${reason}`);
      }
    }
  }
}
