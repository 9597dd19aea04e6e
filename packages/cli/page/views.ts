import { byId, element, replace, setText } from './element.js';
import { megabytes, milliseconds, moment, rate } from './numbers.js';
import { drawRing } from './picture.js';
import { Table, type Cell } from './table.js';
import type { Change, Changes, Link, RingNode, State } from './update.js';

const nodeTable = new Table('nodes');
const engineTable = new Table('engine-table');
const groupTable = new Table('groups');

/** The node that tells the state. Without a nodelist, it has no id there. */
export function here({ node }: State): string {
  return node === undefined ? 'this node' : `node ${node}`;
}

export function votesText({ votes }: State): string {
  return votes === undefined
    ? 'votes are not counted'
    : `${votes.total} of ${votes.expected} votes, ${votes.needed} needed`;
}

/** @param isOld whether the daemon has stopped responding since it reported this state */
export function showRing(state: State, isOld: boolean): void {
  const { nodes } = state;
  showSummary(state);
  showFindings(state, isOld);
  drawRing(byId<SVGSVGElement>('picture'), state);
  const from = here(state);
  const linked = nodes.some(({ links }) => links.length > 0);
  setText(
    byId('legend'),
    nodes.filter(({ member }) => member).length === 1
      ? 'The node is alone in its ring.'
      : `The token circulates in the direction of the arrows.${linked ? ` The lines are the links of ${from}.` : ''}`,
  );
  showNodes(state);
  setText(byId('nodes-note'), `Rates count the messages that ${from} receives from each node.`);
  showChanges(state.changes);
}

let shownChanges = '';

function showChanges(changes: Changes): void {
  // A new list would close what the user has opened.
  const now = JSON.stringify(changes);
  if (now === shownChanges) return;
  shownChanges = now;
  const { list, note } = changes;
  byId('changes').replaceChildren(...list.map(changeItem));
  setText(byId('changes-note'), list.length === 0 ? 'The ring has not changed.' : note);
}

function changeItem(change: Change): HTMLElement {
  const { at, title, text, evidence = [], advice, further = [], more, losses = [] } = change;
  const item = element('li');
  const said = element('div');
  said.append(element('strong', title), element('p', text));
  if (more) said.append(element('p', `${more} earlier changes are not listed.`));
  const lines = [
    ...further.map((each) => ({ ...each, kind: 'further' })),
    ...losses.map((each) => ({ ...each, kind: 'loss' })),
    // The title stands above all lines, although its change may have happened between them.
    ...(further.some((each) => each.at < at) || losses.some((each) => each.at < at)
      ? [{ at, text: title, kind: 'further' }]
      : []),
  ].sort((a, b) => a.at - b.at);
  said.append(...lines.map((each) => element('p', `${moment(each.at)}: ${each.text}`, each.kind)));
  if (advice !== undefined) {
    const details = element('details');
    const reasons = element('ul');
    reasons.append(
      ...evidence.map((each) => element('li', `${each.at ? `${moment(each.at)}: ` : ''}${each.text}`)),
    );
    details.append(element('summary', 'Evidence and advice'), reasons, element('p', advice));
    said.append(details);
  }
  const time = element('time', moment(at));
  time.dateTime = new Date(at).toISOString();
  item.append(time, said);
  return item;
}

function showSummary(state: State): void {
  const { nodes, quorate, ring, ringAge, uptime, transport, encryption } = state;
  const members = nodes.filter(({ member }) => member).length;
  const tiles: [name: string, value: string, more: string, tone?: string][] = [
    ['Quorum', quorate ? 'Quorate' : 'Not quorate', votesText(state), quorate ? 'good' : 'bad'],
    ['Nodes', `${members} of ${nodes.length}`, 'in the ring', members === nodes.length ? 'good' : 'warn'],
    ['Ring', ring, ringAge === undefined ? '' : `for ${ringAge}`],
    ['Network', transport, encryption === 'none' ? 'not encrypted' : encryption],
    ...(uptime === undefined ? [] : ([['Uptime', uptime, 'of the daemon']] as [string, string, string][])),
  ];
  replace(
    byId('summary'),
    ...tiles.map(([name, value, more, tone = '']) => {
      const tile = element('div');
      tile.append(element('dt', name), element('dd', value, tone), element('dd', more, 'more'));
      return tile;
    }),
  );
}

function showFindings({ findings, notices }: State, isOld: boolean): void {
  const items = findings.map(({ severity, what, hint }) => {
    const item = element('li', '', severity);
    const kind = element('span', severity === 'error' ? 'Error' : 'Warning', 'kind');
    item.append(kind, element('strong', what), element('span', hint));
    return item;
  });
  if (isOld) items.unshift(element('li', 'The present state of the cluster is unknown.'));
  else if (items.length === 0) items.push(element('li', 'All is well.', 'well'));
  for (const { what, hint } of notices) {
    const item = element('li');
    item.append(element('span', 'Notice', 'kind'), element('strong', what), element('span', hint));
    items.push(item);
  }
  replace(byId('findings'), ...items);
}

function showNodes({ nodes, node: own }: State): void {
  const links = [...new Set(nodes.flatMap((node) => node.links.map(({ link }) => link)))].sort(
    (a, b) => a - b,
  );
  nodeTable.show(
    [
      { name: 'Node' },
      { name: 'State' },
      { name: 'Messages/s', number: true },
      { name: 'MB/s', number: true },
      ...links.map((link) => ({ name: links.length > 1 ? `Link ${link}` : 'Link', number: true })),
      { name: 'Votes', number: true },
      { name: 'Address' },
    ],
    nodes.map((node) => [
      nodeCell(node, own),
      stateCell(node),
      rate(node.messages),
      megabytes(node.bytes),
      ...links.map((link) => linkCell(node.links.find((each) => each.link === link))),
      node.votes === undefined ? { text: 'not in the nodelist', tone: 'bad' } : `${node.votes}`,
      node.address,
    ]),
  );
}

function nodeCell({ nodeId, name }: RingNode, own: number | undefined): Cell {
  const text = name === undefined ? `${nodeId}` : `${nodeId} ${name}`;
  return { text: nodeId === own ? `${text} (this node)` : text };
}

function stateCell({ member, time }: RingNode): Cell {
  const since = time === undefined ? '' : ` for ${time}`;
  return member ? { text: `member${since}`, tone: 'good' } : { text: `absent${since}`, tone: 'bad' };
}

function linkCell(link: Link | undefined): Cell {
  if (link === undefined) return { text: '–', tone: 'quiet' };
  if (!link.up)
    return { text: 'down', tone: 'bad', ...(link.reason === undefined ? {} : { title: link.reason }) };
  return { text: link.latency === undefined ? 'up' : `${milliseconds(link.latency)} ms` };
}

export function showEngines(state: State): void {
  const { engines, groups } = state;
  engineTable.show(
    [
      { name: 'Engine' },
      { name: 'Sent/s', number: true },
      { name: 'Received/s', number: true },
      { name: 'Slow/s', number: true },
      { name: 'Programs', number: true },
    ],
    engines.map(({ name, sent, received, slow, programs: connected }) => [
      name,
      rate(sent),
      rate(received),
      slow ? { text: rate(slow), tone: 'bad', title: 'Handlers that delay the token' } : rate(slow),
      `${connected}`,
    ]),
  );
  groupTable.show(
    [{ name: 'Group' }, { name: 'Node', number: true }, { name: 'PID', number: true }],
    (groups ?? []).map(({ group, nodeId, pid }) => [group, `${nodeId}`, `${pid}`]),
  );
  const none = groups?.length === 0 ? 'There are no process groups.' : '';
  setText(
    byId('groups-note'),
    groups === undefined ? `There is no engine for process groups on ${here(state)}.` : none,
  );
}
