import type { MemberLink } from '@coterie/contract';
import type { Configuration, NodeSettings } from './configuration.js';
import type { Problems } from './problems.js';

/**
 * Checks the nodes whose addresses a reload would change. corosync refuses such a reload as a whole, so some nodes of
 * a ring may keep the old address. That is safe only if another link of the node stays as it is and carries the
 * packets between them.
 */
export function checkMoves(old: Configuration, next: Configuration, problems: Problems): void {
  for (const node of next.nodes) {
    const before = old.nodes.find(({ nodeId }) => nodeId === node.nodeId);
    if (before === undefined) continue;
    const common = linksOf(node).flatMap((after) => {
      const earlier = linksOf(before).find(({ link }) => link === after.link);
      return earlier === undefined ? [] : [{ earlier, after }];
    });
    const moved = common.filter(({ earlier, after }) => spelled(earlier) !== spelled(after));
    for (const { earlier, after } of moved) {
      const change = `from ${spelled(earlier)} to ${spelled(after)}`;
      if (moved.length < common.length) {
        problems.warning(
          'COTERIE_W_CONFIG_LINK_MOVED',
          0,
          `link ${after.link} of node ${node.nodeId} moves ${change}. Nodes that run corosync refuse this reload.`,
        );
      } else {
        problems.error(
          'COTERIE_E_CONFIG_RELOAD_ADDRESS',
          0,
          `the address of node ${node.nodeId} would change ${change}.`,
        );
      }
    }
  }
}

function linksOf({ address, port, links }: NodeSettings): readonly MemberLink[] {
  return links ?? [{ link: 0, address, port }];
}

function spelled({ address, port }: MemberLink): string {
  return port ? `${address} port ${port}` : address;
}
