import { refusal, type Change, type Look, type Survey } from './protocol.js';

export interface Surveyed {
  readonly host: string;
  readonly survey: Survey;
  readonly look: Look;
}

/** @throws CoterieError COTERIE_E_ROLLOUT unless the hosts are the nodes of one cluster, and the change applies to it */
export function checkPreconditions(nodes: readonly Surveyed[], { remove }: Change): void {
  const [first] = nodes;
  if (first === undefined) throw refusal('no host can be reached');
  const ids = nodes.map(({ look }) => look.view?.node);
  for (const [index, { host, survey, look }] of nodes.entries()) {
    const { cluster, nodelist, release } = first.survey;
    if (survey.cluster !== cluster || !survey.nodelist.some((node) => nodelist.includes(node)))
      throw refusal(`${first.host} and ${host} belong to different clusters`);
    const other = [survey.release, look.view?.release ?? release].find((each) => each !== release);
    if (other !== undefined)
      throw refusal(
        `${first.host} has Coterie ${release} installed, and ${host} has or still runs ${other}: finish the upgrade of Coterie first`,
      );
    if (look.view === undefined) continue;
    const twin = ids.indexOf(look.view.node);
    if (twin < index) throw refusal(`${nodes[twin]!.host} and ${host} are both node ${look.view.node}`);
  }
  const members = new Set(nodes.flatMap(({ look }) => look.view?.members ?? []));
  const missing = [...members].filter((id) => !ids.includes(id));
  if (missing.length > 0)
    throw refusal(
      `--hosts must reach every node of the ring, but no host answers as node ${missing.join(' or ')}`,
    );
  if (nodes.length > 1 && nodes.every(({ look }) => look.pid === undefined))
    throw refusal('no daemon is running, so no node could become ready: start the cluster first');
  const unknown = remove.find((name) => nodes.every(({ survey }) => !survey.removable.includes(name)));
  if (unknown !== undefined && !nodes.some(({ look }) => look.isOnTrial))
    throw refusal(`no node has a package named ${unknown}`);
}
