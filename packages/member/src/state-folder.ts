import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { CoterieError, type NodeId } from '@coterie/sdk';
import { attempt } from '@coterie/sdk/internal';

/**
 * A member uses a subfolder of `folder` only while its host has several members. So a new list of members can move it
 * away from its data.
 * @throws CoterieError COTERIE_E_STATE_FOREIGN
 */
export function refuseIgnoredData(folder: string, used: string, node: NodeId): void {
  const other = used === folder ? join(folder, `${node}`) : folder;
  const stores = (path: string): readonly string[] =>
    attempt(() => readdirSync(path).filter((name) => new RegExp(`^[^_]+(_${node})?\\.store$`).test(name))) ??
    [];
  const [ignored] = stores(other);
  if (ignored === undefined || stores(used).length > 0) return;
  const message = `member ${node} keeps its data in ${used}, and would ignore ${join(other, ignored)}: move its files there`;
  throw new CoterieError('COTERIE_E_STATE_FOREIGN', message);
}
