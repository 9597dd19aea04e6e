import type { NodeId } from '@coterie/contract';
import { removalIn } from '@coterie/contract/internal';
import type { Problems } from './problems.js';

/**
 * Refuses the file of a node that was removed from its cluster. Other daemons may share the file.
 * @param local undefined: the nodelist has no node for this daemon
 */
export function checkRemoval(text: string, local: NodeId | undefined, problems: Problems): void {
  const removal = removalIn(text, local);
  if (removal === undefined) return;
  // Only a consequence of the removal.
  const unlisted = problems.list.findIndex(({ code }) => code === 'COTERIE_E_CONFIG_LOCAL_NODE');
  if (unlisted >= 0) problems.list.splice(unlisted, 1);
  problems.error('COTERIE_E_CONFIG_REMOVED', removal.line, removal.message);
}
