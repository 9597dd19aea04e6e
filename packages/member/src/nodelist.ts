import type { JoinOptions, Place, Settings } from './options.js';
import { refused } from './refused.js';

/** A `node` of corosync.conf. */
export type ListedNode = Settings & { readonly nodeid: number | string; readonly ring0_addr?: string };

/** What the machine says about itself. */
export interface Host {
  readonly name: string;
  readonly addresses: readonly string[];
}

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS */
export function nodelistOf({ members }: JoinOptions): readonly ListedNode[] {
  if (typeof members !== 'object' || members === null || Object.keys(members).length === 0)
    throw refused(
      '"members" has to list the members, such as ["shop-0", "shop-1", "shop-2"], or "discover" has to name them',
    );
  return Object.entries(members).map(([number, place]) => ({
    nodeid: 0 in members ? Number(number) + 1 : number,
    ...settingsOf(number, place),
  }));
}

function settingsOf(number: string, place: Place): Settings & { readonly ring0_addr: string } {
  if (typeof place !== 'string') {
    if (typeof place?.ring0_addr === 'string') return place;
    throw refused(`member ${number} has no address`);
  }
  const [, bracketed, plain, port] = /^(?:\[(.+)\]|([^:]+))(?::(\d+))?$/.exec(place) ?? [];
  return { ring0_addr: bracketed ?? plain ?? place, ...(port === undefined ? {} : { ring0_port: port }) };
}

/** Whether an address reaches only this host. A name counts only if it is `localhost`, because DNS may change. */
export function isLoopback(address: string): boolean {
  return /^(localhost|127(\.\d+){3}|::1)$/i.test(address);
}

/** The node id for a number of `members`. */
export function idOf(members: JoinOptions['members'], number: number): string {
  return `${0 in members ? Number(number) + 1 : number}`;
}

/**
 * The node ids that this program may have, the preferred one first. The result is empty if the executive finds it by
 * the host.
 */
export function ownNodes(
  { node, members }: JoinOptions,
  nodes: readonly ListedNode[],
  host: Host,
): readonly string[] {
  if (node !== undefined) return [idOf(members, node)];
  const [first = ''] = host.name.split('.');
  const isHere = ({ ring0_addr: address = '' }: ListedNode): boolean =>
    [host.name, 'localhost', ...host.addresses].includes(address) || address.split('.')[0] === first;
  const here = nodes.filter(isHere);
  const ordinal = Number(/-(\d+)$/.exec(first)?.[1]);
  // Every host has the loopback addresses, so they say less than its number. But a laptop's name may end in one by
  // chance.
  const isLaptop = here.length > 1 && typeof members[ordinal] === 'string';
  const isUnsure = here.every(({ ring0_addr: address = '' }) => isLoopback(address));
  if (ordinal in members && isUnsure && !isLaptop) return [idOf(members, ordinal)];
  const haveOwnPorts = here.length > 1 && here.some((each) => 'ring0_port' in each);
  return haveOwnPorts ? here.map(({ nodeid }) => `${nodeid}`) : [];
}
