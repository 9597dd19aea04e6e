/**
 * Reads corosync.conf, and edits it at the lines that the parser gives, so that its comments and its layout survive.
 */
import { CoterieError } from '@coterie/sdk';
import { type ConfEntry, type ConfSection, confSections, confValue, parseConf } from '@coterie/sdk/host';
import './errors.js';

export interface ListedNode {
  readonly id: number;
  readonly name: string;
  /** By link. */
  readonly addresses: readonly string[];
  readonly votes: number;
}

/** Where the first link of a node ends. */
export interface Endpoint {
  readonly id: number;
  readonly host: string;
  readonly port: number;
}

const REMOVED = /^[ \t]*# nodeid (\d+) was removed(?:.* It had (\S+) port (\d+)\.)?/gm;
const DEFAULT_PORT = 5405;

/** Undoes what editors and web pages do to a file, so that all nodes get plain text. */
export function normalised(text: string): string {
  const lines = text.includes('\n') ? text : text.replaceAll('\r', '\n');
  return lines
    .replace(/^\ufeff/, '')
    .replaceAll('\r\n', '\n')
    .replace(/^(?:[^\n:{#]*:)?[ \t\u00a0]*(?:[\w.]*[ \t\u00a0]*\{)?|[ \t\u00a0]+$/gm, (blanks) =>
      blanks.replaceAll('\u00a0', ' '),
    );
}

export function firstFile(cluster: string, keyfile: string, node: ListedNode): string {
  return [
    '# The same file on every node. "coterie config apply" changes it on all of them.',
    'totem {',
    '  version: 2',
    `  cluster_name: ${cluster}`,
    '  config_version: 1',
    '  transport: knet',
    '  failure_timeout: 3000',
    '  quarantine: yes',
    '  crypto_cipher: aes256',
    '  crypto_hash: sha256',
    `  keyfile: ${keyfile}`,
    '}',
    '',
    'nodelist {',
    ...nodeLines(node),
    '}',
    '',
    'quorum {',
    '  provider: corosync_votequorum',
    '}',
    '',
  ].join('\n');
}

/**
 * Like {@link firstFile}, but keeps the other settings and sections of an existing file.
 * @param totem the settings to replace or add in that section
 */
export function withOnlyNode(
  text: string,
  totem: Readonly<Record<string, string>>,
  node: ListedNode,
): string {
  let result = text;
  for (const [key, value] of Object.entries(totem)) {
    const sections = sectionsAt(result, 'totem');
    const line = entriesOf(sections, key).at(-1)?.line;
    const place = line ?? sections.at(-1)?.endLine;
    if (place === undefined)
      throw new CoterieError('COTERIE_E_CLUSTER', 'the configuration has no section totem');
    result = spliced(result, place, line === undefined ? 0 : 1, [`  ${key}: ${value}`]);
  }
  return nodeSections(result).reduceRight(
    (rest, { line, endLine = line }) => spliced(rest, line, endLine - line + 1, []),
    withNode(result, node),
  );
}

/** All settings under keys such as `totem.keyfile`. Of sections with the same name, the last one counts. */
export function settingsOf(text: string): ReadonlyMap<string, string> {
  const settings = new Map<string, string>();
  const queue: [string, ConfSection][] = [['', parseConf({ text }).root]];
  for (const [path, { items }] of queue) {
    for (const item of items) {
      if (item.kind === 'section') queue.push([`${path}${item.name}.`, item]);
      else if (path !== '') settings.set(path + item.key, item.value);
    }
  }
  return settings;
}

export function keyfileOf(text: string): string {
  return settingsOf(text).get('totem.keyfile') ?? '/etc/corosync/authkey';
}

export function nodesOf(text: string): readonly ListedNode[] {
  return nodeSections(text).map((node) => ({
    id: Number(confValue([node], 'nodeid')),
    name: confValue([node], 'name') ?? '',
    addresses: [0, 1, 2, 3, 4, 5, 6, 7].flatMap((link) => confValue([node], `ring${link}_addr`) ?? []),
    votes: Number(confValue([node], 'quorum_votes') ?? 1),
  }));
}

/** Returns the port of the first link. */
export function mcastportOf(text: string): number {
  const link = sectionsAt(text, 'totem', 'interface').findLast(
    (section) => Number(confValue([section], 'linknumber') ?? 0) === 0,
  );
  return Number((link && confValue([link], 'mcastport')) ?? DEFAULT_PORT);
}

export function endpointsOf(text: string): readonly Endpoint[] {
  const usual = mcastportOf(text);
  return nodeSections(text).flatMap((node) => {
    const id = Number(confValue([node], 'nodeid'));
    const host = confValue([node], 'ring0_addr');
    return host === undefined ? [] : { id, host, port: Number(confValue([node], 'ring0_port') ?? usual) };
  });
}

/** Where removed nodes were, unless a listed node is there now. */
export function formerEndpointsOf(text: string): readonly Endpoint[] {
  const listed = endpointsOf(text);
  return [...text.matchAll(REMOVED)]
    .flatMap(([, id, host, port]) => (host === undefined ? [] : { id: Number(id), host, port: Number(port) }))
    .filter(({ host, port }) => !listed.some((node) => node.host === host && node.port === port));
}

/** The names of the sections at the top, in the order of the file. */
export function outlineOf(text: string): readonly string[] {
  return parseConf({ text }).root.items.flatMap((item) => (item.kind === 'section' ? item.name : []));
}

/** Never the id of a removed node: that machine may start again, with its old file and state. */
export function nextNodeId(text: string): number {
  const removed = Array.from(text.matchAll(REMOVED), ([, id]) => Number(id));
  return Math.max(0, ...removed, ...nodesOf(text).map(({ id }) => id)) + 1;
}

export function withNode(text: string, node: ListedNode): string {
  const last = nodeSections(text).at(-1);
  if (last === undefined) throw new CoterieError('COTERIE_E_CLUSTER', 'the configuration has no nodelist');
  return spliced(text, (last.endLine ?? last.line) + 1, 0, nodeLines(node));
}

export function withoutNode(text: string, id: number): string {
  const { line, endLine = line } = sectionOf(text, id);
  const end = endpointsOf(text).find((node) => node.id === id);
  const place = end === undefined ? '' : ` It had ${end.host} port ${end.port}.`;
  const comment = `  # nodeid ${id} was removed, and is not used again.${place}`;
  return spliced(text, line, endLine - line + 1, [comment]);
}

export function withVotes(text: string, id: number, votes: 0 | 1): string {
  const node = sectionOf(text, id);
  const line = entriesOf([node], 'quorum_votes').at(-1)?.line;
  const lines = votes === 0 ? ['    quorum_votes: 0'] : [];
  return spliced(text, line ?? node.endLine ?? node.line, line === undefined ? 0 : 1, lines);
}

function nodeLines({ id, name, addresses, votes }: ListedNode): string[] {
  return [
    '  node {',
    `    nodeid: ${id}`,
    `    name: ${name}`,
    ...addresses.map((address, link) => `    ring${link}_addr: ${address}`),
    ...(votes === 1 ? [] : [`    quorum_votes: ${votes}`]),
    '  }',
  ];
}

/** Line n of the parser has the index n - 1. A line keeps the CR of a CRLF. */
export function linesOf(text: string): string[] {
  return text.split(text.includes('\n') ? '\n' : '\r');
}

export function sectionsAt(text: string, ...path: readonly string[]): readonly ConfSection[] {
  return path.reduce(
    (parents, name) => parents.flatMap((parent) => confSections(parent, name)),
    [parseConf({ text }).root],
  );
}

export function entriesOf(sections: readonly ConfSection[], key: string): readonly ConfEntry[] {
  return sections
    .flatMap(({ items }) => items)
    .filter((item): item is ConfEntry => item.kind === 'entry' && item.key === key);
}

function spliced(text: string, line: number, count: number, lines: readonly string[]): string {
  return linesOf(text)
    .toSpliced(line - 1, count, ...lines)
    .join('\n');
}

function sectionOf(text: string, id: number): ConfSection {
  const section = nodeSections(text).find((node) => Number(confValue([node], 'nodeid')) === id);
  if (section === undefined) throw new CoterieError('COTERIE_E_CLUSTER', `node ${id} is not in the nodelist`);
  return section;
}

function nodeSections(text: string): readonly ConfSection[] {
  return sectionsAt(text, 'nodelist', 'node');
}
