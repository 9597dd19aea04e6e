import type { MemberLink } from '@coterie/contract';
import { canonicalAddress, parseAddress } from './address.js';
import type { ChosenTransport } from './capabilities.js';
import type { Host, NodeSettings } from './configuration.js';
import type { Interpreted } from './interpret.js';
import type { Problems } from './problems.js';
import { shown } from './text.js';

interface FileNode {
  readonly nodeid?: number;
  readonly name?: string;
  readonly quorum_votes: number;
  /** `ringN_addr` and `ringN_port`. */
  readonly [key: string]: unknown;
}

/** A node and where in the file it stands. */
export interface ListedNode {
  readonly node: NodeSettings;
  /** Its end of each link that it has, in order of their numbers. */
  readonly links: readonly MemberLink[];
  /** From 0, as in `nodelist.node.<position>`. */
  readonly position: number;
  /** The line of its first address. */
  readonly line: number;
  lineOf(key: string): number;
}

export interface NodelistContext {
  readonly host: Host;
  /** The transport's port, for nodes without `ring0_port`. */
  readonly mcastport: number;
  readonly clearHighBit: boolean;
  readonly transport: ChosenTransport;
}

const MAX_NODE_ID = 0xffff_ffff;
const LINKS = [0, 1, 2, 3, 4, 5, 6, 7];

/** The nodes of a `nodelist` section whose schema holds; those without an id get one from their IPv4 address. */
export function readNodes(nodelist: Interpreted, context: NodelistContext, problems: Problems): ListedNode[] {
  const nodes: ListedNode[] = [];
  const entries = (nodelist.value.node ?? []) as FileNode[];
  entries.forEach((entry, position) => {
    const lineOf = (key: string): number =>
      nodelist.lines.get(`/node/${position}/${key}`) ?? nodelist.lines.get(`/node/${position}`) ?? 0;
    const links = linksOf(entry);
    const [first] = links;
    if (first === undefined) {
      // corosync does not know of a section with nothing in it.
      const isEmpty = ![...nodelist.lines.keys()].some((path) => path.startsWith(`/node/${position}/`));
      if (!isEmpty) nodes.push(unreachable(entry, position, lineOf));
      return;
    }
    if (first.link > 0 && context.transport.links === 1) {
      problems.error(
        'COTERIE_E_CONFIG_MISSING',
        lineOf(''),
        'nodelist.node has no "ring0_addr", which is required.',
      );
      return;
    }
    const line = lineOf(`ring${first.link}_addr`);
    const nodeId = checkedId(
      entry,
      first.address,
      entry.nodeid === undefined ? line : lineOf('nodeid'),
      context,
      problems,
    );
    if (nodeId === undefined) return;
    const node: NodeSettings = {
      nodeId,
      name: entry.name,
      ...{ address: first.address, port: first.port },
      votes: entry.quorum_votes,
      ...(context.transport.links > 1 ? { links } : {}),
    };
    nodes.push({ node, links, position, line, lineOf });
  });
  reportDuplicates(nodes, context, problems);
  return nodes;
}

/** A node without any address. As in corosync it gets no packets, and its votes are expected. */
function unreachable(
  { nodeid, name, quorum_votes: votes }: FileNode,
  position: number,
  lineOf: ListedNode['lineOf'],
): ListedNode {
  const node = { nodeId: nodeid || MAX_NODE_ID - position, name, address: '', port: 0, votes };
  return { node, links: [], position, line: lineOf('nodeid'), lineOf };
}

function linksOf(entry: FileNode): MemberLink[] {
  return LINKS.flatMap((link) => {
    const address = entry[`ring${link}_addr`];
    const port = entry[`ring${link}_port`];
    return typeof address === 'string' ? [{ link, address, port: typeof port === 'number' ? port : 0 }] : [];
  });
}

/** The node's id, made from its address where it may be; undefined after saying what is wrong with it. */
function checkedId(
  { nodeid }: FileNode,
  address: string,
  line: number,
  context: NodelistContext,
  problems: Problems,
): number | undefined {
  const { name, maxNodeId } = context.transport;
  if (maxNodeId && nodeid !== undefined && nodeid > maxNodeId) {
    problems.error(
      'COTERIE_E_CONFIG_VALUE',
      line,
      `nodeid is ${nodeid}; with transport ${name}, it can be at most ${maxNodeId}.`,
    );
    return undefined;
  }
  const id = nodeid || (maxNodeId ? undefined : generateNodeId(address, context));
  if (id !== undefined) return id;
  const why = maxNodeId
    ? `transport ${name} requires it.`
    : 'the daemon makes one only from an IPv4 address.';
  problems.error('COTERIE_E_CONFIG_NODEID', line, `the node at ${shown(address)} needs a "nodeid": ${why}`);
  return undefined;
}

/** As generate_nodeid in totemconfig.c: the IPv4 address, most significant byte first. */
function generateNodeId(address: string, { host, clearHighBit }: NodelistContext): number | undefined {
  const addresses = [address, ...(host.resolved?.get(address) ?? [])];
  const number = addresses.map((text) => parseAddress(text)?.number).find((found) => found !== undefined);
  if (number === undefined || number === 0) return undefined;
  return clearHighBit ? number % 2 ** 31 || undefined : number;
}

/** corosync refuses equal ids; equal names and addresses leave one of the nodes out. */
function reportDuplicates(nodes: readonly ListedNode[], context: NodelistContext, problems: Problems): void {
  const address = ({ node, links }: ListedNode) =>
    links.length === 0
      ? undefined
      : `${canonicalAddress(node.address)} port ${node.port || context.mcastport}`;
  for (const [id, { line }, earlier] of twins(nodes, ({ node }) => String(node.nodeId))) {
    const message = `the node in line ${earlier.line} has the nodeid ${id} too.`;
    problems.error('COTERIE_E_CONFIG_DUPLICATE_NODE', line, message);
  }
  const name = ({ node }: ListedNode) => node.name;
  for (const [what, spell] of Object.entries({ name, address })) {
    for (const [spelled, { line }, earlier] of twins(nodes, spell)) {
      const message = `the node in line ${earlier.line} has the ${what} ${shown(spelled)} too.`;
      problems.warning('COTERIE_W_CONFIG_DUPLICATE_NODE', line, message);
    }
  }
}

/** The nodes that spell like an earlier one. */
function* twins(
  nodes: readonly ListedNode[],
  spell: (listed: ListedNode) => string | undefined,
): Generator<[spelled: string, listed: ListedNode, earlier: ListedNode]> {
  const first = new Map<string, ListedNode>();
  for (const listed of nodes) {
    const spelled = spell(listed);
    if (spelled === undefined) continue;
    const earlier = first.get(spelled);
    if (earlier === undefined) first.set(spelled, listed);
    else yield [spelled, listed, earlier];
  }
}

/** @param local this node, which must have an address */
export function reportWithoutAddress(
  nodes: readonly ListedNode[],
  local: ListedNode | undefined,
  problems: Problems,
): void {
  for (const { node, line } of nodes.filter(({ links }) => links.length === 0)) {
    if (node === local?.node) {
      const message = 'this is the node of this host. It has no "ring0_addr", which is required.';
      problems.error('COTERIE_E_CONFIG_MISSING', line, message);
    } else {
      const message =
        'the node has no "ring0_addr", so it cannot join. Its votes still count as votes of the cluster.';
      problems.warning('COTERIE_W_CONFIG_UNRESOLVED', line, message);
    }
  }
}
