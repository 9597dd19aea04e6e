import { columns, printable } from '@coterie/cli-kit';
import stringWidth from 'string-width';
import { duration } from '../live/duration.js';
import type { LinkStatus, NodeStatus, Snapshot } from './snapshot.js';

/** Characters in a line of a terminal. */
const WIDTH = 80;
/** Number of the column with the addresses. */
const ADDRESS = 2;

/**
 * Returns a row for each node. If the transport measures the paths to the members, the rows end with their latencies,
 * and two more rows above have the number and the MTU of each link. So 16 nodes need no more rows with 8 links than
 * with one.
 * @param at the present time, if the rows are to say how long each node has been in the ring or missing
 */
export function nodeTable(now: Snapshot, at?: number): string[] {
  const rows = now.nodes.map((node) => describe(node, now.corosync?.includes(node.nodeId) ?? false, at));
  const measured = now.links.some(({ latency, mtu }) => latency !== undefined || mtu !== undefined);
  if (!measured) return columns(rows);
  const links = [...new Set(now.links.map(({ link }) => link))];
  const paths = aligned([
    links.map((link) => `${link}`),
    links.map((link) => smallest(now.links, link)),
    ...now.nodes.map(({ nodeId }) =>
      links.map((link) => (nodeId === now.node ? '' : latency(now.links, link, nodeId))),
    ),
  ]);
  const heads = ['ms via', 'MTU'].map((head) => ['', '', '', '', head]);
  const table = [...heads, ...rows].map((row, i) => [...row, paths[i] ?? '']);
  const lines = columns(table);
  if (lines.every((line) => stringWidth(line) <= WIDTH)) return lines;
  // Without the addresses the table is narrower, and the names still tell the nodes apart.
  return columns(table.map((row) => row.toSpliced(ADDRESS, 1)));
}

function describe(
  { nodeId, name, address, member, votes, since }: NodeStatus,
  corosync: boolean,
  at?: number,
): string[] {
  const time = at === undefined || since === undefined ? '' : ` for ${duration(at - Date.parse(since))}`;
  return [
    `${nodeId}`,
    printable(name ?? ''),
    printable(address),
    `${member ? 'member' : 'absent'}${time}${corosync ? ' (corosync)' : ''}`,
    votes === undefined ? 'not in the nodelist' : votes === 1 ? '1 vote' : `${votes} votes`,
  ];
}

/** Aligns numbers to the right, with less space between them than `columns` leaves. */
function aligned(rows: readonly (readonly string[])[]): string[] {
  const width = Math.max(...rows.flat().map(({ length }) => length));
  return rows.map((row) => row.map((cell) => cell.padStart(width)).join(' '));
}

function smallest(links: readonly LinkStatus[], link: number): string {
  const sizes = links.flatMap((path) => (path.link === link && path.up && path.mtu ? [path.mtu] : []));
  return sizes.length === 0 ? '-' : `${Math.min(...sizes)}`;
}

/** The latency in milliseconds with three digits, or the state of a path without one. */
function latency(links: readonly LinkStatus[], link: number, node: number): string {
  const path = links.find((each) => each.link === link && each.peer === node);
  if (path === undefined) return '-';
  if (!path.up) return 'down';
  if (path.latency === undefined) return 'up';
  return path.latency.toFixed(path.latency < 10 ? 2 : path.latency < 100 ? 1 : 0);
}
