import type { NodeId } from '@coterie/sdk';

/** The maximum number of links that a node can have. */
export const LINKS = 8;
const FIRST = 10;

/** The address of a node on a link: `10.0.0.3` is node 3 on link 0, `11.0.0.3` node 3 on link 1. */
export function addressOf(id: NodeId, link = 0): string {
  return `${FIRST + link}.${(id >>> 16) & 0xff}.${(id >>> 8) & 0xff}.${id & 0xff}`;
}

/** The node and the link that an address belongs to. */
export function placeOf(address: string): { readonly node: NodeId; readonly link: number } {
  const [first, a, b, c] = address.split('.').map(Number) as [number, number, number, number];
  return { node: (a << 16) | (b << 8) | c, link: first - FIRST };
}
