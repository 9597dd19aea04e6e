import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { definitionsIn } from '@coterie/config';
import { CoterieError, type NodeId, type Plugin } from '@coterie/sdk';
import type { EngineDefinition } from '@coterie/sdk/define';
import { attempt } from '@coterie/sdk/internal';
import { refused } from './refused.js';

/**
 * For a program that has not set `folder`. Only the member's thread can check this, because only that thread loads the
 * engines of modules and packages.
 * @throws CoterieError COTERIE_E_MEMBER_OPTIONS if one of the engines is durable
 */
export function refuseDurableEngines(plugins: readonly Plugin[], discovers: boolean): void {
  const definitions = plugins.flatMap(definitionsIn) as EngineDefinition[];
  const names = definitions.flatMap(({ name, durable }) => (durable ? name : []));
  if (names.length === 0) return;
  if (discovers)
    throw refused(
      `replicas that use "discover" cannot store the data of ${names.join(', ')}. To keep the data only in memory, and lose it when all replicas stop, pass "folder: false". ` +
        'To store it, give the replicas stable names, and list them in "members"',
    );
  throw refused(
    `join needs the option "folder" for the data of ${names.join(', ')}. Pass the path of a folder that survives a restart, such as folder: 'data'. ` +
      'To keep the data only in memory, and lose it when all replicas stop, pass "folder: false"',
  );
}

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
