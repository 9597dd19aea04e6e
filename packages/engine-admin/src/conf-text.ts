/** Reads and edits the text of corosync.conf line by line, so that its comments and its layout survive. */
import { CoterieError } from '@coterie/sdk';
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

interface Section {
  /** Such as `nodelist.node`. */
  readonly path: string;
  readonly first: number;
  last: number;
  readonly settings: Map<string, { readonly value: string; readonly line: number }>;
}

const REMOVED = /^[ \t]*# nodeid (\d+) was removed(?:.* It had (\S+) port (\d+)\.)?/gm;
const DEFAULT_PORT = 5405;

/** Undoes what editors and web pages do to a file, and what the daemon tolerates but the edits here would trip over. */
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

/** All settings under keys such as `totem.keyfile`. Of sections with the same name, the last one counts. */
export function settingsOf(text: string): ReadonlyMap<string, string> {
  return new Map(
    sectionsOf(text).flatMap(({ path, settings }) =>
      [...settings].map(([key, { value }]): [string, string] => [`${path}.${key}`, value]),
    ),
  );
}

export function keyfileOf(text: string): string {
  return settingsOf(text).get('totem.keyfile') ?? '/etc/corosync/authkey';
}

export function nodesOf(text: string): readonly ListedNode[] {
  return nodeSections(text).map(({ settings }) => ({
    id: Number(settings.get('nodeid')?.value),
    name: settings.get('name')?.value ?? '',
    addresses: [0, 1, 2, 3, 4, 5, 6, 7].flatMap((link) => settings.get(`ring${link}_addr`)?.value ?? []),
    votes: Number(settings.get('quorum_votes')?.value ?? 1),
  }));
}

/** Of the first link. */
export function mcastportOf(text: string): number {
  const link = sectionsOf(text).findLast(
    ({ path, settings }) =>
      path === 'totem.interface' && Number(settings.get('linknumber')?.value ?? 0) === 0,
  );
  return Number(link?.settings.get('mcastport')?.value ?? DEFAULT_PORT);
}

export function endpointsOf(text: string): readonly Endpoint[] {
  const usual = mcastportOf(text);
  return nodeSections(text).flatMap(({ settings }) => {
    const [id, host] = [Number(settings.get('nodeid')?.value), settings.get('ring0_addr')?.value];
    return host === undefined ? [] : { id, host, port: Number(settings.get('ring0_port')?.value ?? usual) };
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
  return sectionsOf(text).flatMap(({ path }) => (path.includes('.') ? [] : path));
}

/** Never the id of a removed node: that machine may start again, with its old file and state. */
export function nextNodeId(text: string): number {
  const removed = Array.from(text.matchAll(REMOVED), ([, id]) => Number(id));
  return Math.max(0, ...removed, ...nodesOf(text).map(({ id }) => id)) + 1;
}

export function withNode(text: string, node: ListedNode): string {
  const last = nodeSections(text).at(-1);
  if (last === undefined) throw new CoterieError('COTERIE_E_CLUSTER', 'the configuration has no nodelist');
  return spliced(text, last.last + 1, 0, nodeLines(node));
}

export function withoutNode(text: string, id: number): string {
  const { first, last } = sectionOf(text, id);
  const end = endpointsOf(text).find((node) => node.id === id);
  const place = end === undefined ? '' : ` It had ${end.host} port ${end.port}.`;
  const comment = `  # nodeid ${id} was removed, and is not used again.${place}`;
  return spliced(text, first, last - first + 1, [comment]);
}

export function withVotes(text: string, id: number, votes: 0 | 1): string {
  const { settings, last } = sectionOf(text, id);
  const line = settings.get('quorum_votes')?.line;
  return spliced(text, line ?? last, line === undefined ? 0 : 1, votes === 0 ? ['    quorum_votes: 0'] : []);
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

function spliced(text: string, at: number, count: number, lines: readonly string[]): string {
  return text
    .split('\n')
    .toSpliced(at, count, ...lines)
    .join('\n');
}

function sectionOf(text: string, id: number): Section {
  const section = nodeSections(text).find(({ settings }) => Number(settings.get('nodeid')?.value) === id);
  if (section === undefined) throw new CoterieError('COTERIE_E_CLUSTER', `node ${id} is not in the nodelist`);
  return section;
}

function nodeSections(text: string): readonly Section[] {
  return sectionsOf(text).filter(({ path }) => path === 'nodelist.node');
}

function sectionsOf(text: string): readonly Section[] {
  const all: Section[] = [];
  const open: Section[] = [];
  for (const [line, raw] of text.split('\n').entries()) {
    const content = raw.trim();
    const inside = open.at(-1);
    if (content.startsWith('#')) continue;
    if (content.endsWith('{')) {
      const name = content.replace(/[\s:]*\{$/, '');
      const section = {
        path: inside ? `${inside.path}.${name}` : name,
        first: line,
        last: line,
        settings: new Map(),
      };
      all.push(section);
      open.push(section);
    } else if (content.includes(':')) {
      const colon = content.indexOf(':');
      inside?.settings.set(content.slice(0, colon).trim(), { value: content.slice(colon + 1).trim(), line });
    } else if (content === '}' && inside) {
      inside.last = line;
      open.pop();
    }
  }
  return all;
}
