/*
 * A name that stands for several hosts would make each of them the same member. That happens for a short time when a
 * rollout starts the replacement first, and lastingly with the name of a service. In both cases, the replica that has
 * had the name to itself keeps running, and the others wait. A name can also move to a new replica without ever being
 * shared. The new replica then waits for nothing, so the old one has to stop.
 */
import { isIP } from 'node:net';
import { setTimeout } from 'node:timers/promises';
import { readHost, type Host } from '@coterie/config';
import type { CoterieError } from '@coterie/sdk';
import type { Log } from './log.js';
import { isLoopback, type ListedNode } from './nodelist.js';
import { refused } from './refused.js';

/** Milliseconds between two lookups, which double while no name is shared: replicas mostly start at about the same time. */
const FIRST_INTERVAL_MS = 1000;
const MAX_INTERVAL_MS = 10_000;
/** A waiting replica takes over after this many lookups in a row without the other host, which meanwhile notices too. */
const LOOKUPS_BEFORE_TAKEOVER = 3;
/** A replica stops after this many lookups that have found its name only elsewhere. A single one may be outdated. */
const LOOKUPS_BEFORE_STOP = 5;
/** The same for an address that the name had before this replica, because DNS caches often keep it for 30 seconds. */
const LOOKUPS_OF_EARLIER_ADDRESS = 60;

type Names = Pick<Host, 'addresses' | 'resolved'>;

/** A member's name that leads both to this host and to another one. */
export interface SharedName {
  readonly node: ListedNode;
  readonly addresses: readonly string[];
}

/** What the watch tells a running node. */
export interface NameEvents {
  /** Another replica may be running as this member too, so the node has to stop at once. */
  conflict(error: CoterieError): void;
  /** The name has passed to the replica that was waiting for it. */
  replaced(error: CoterieError): void;
}

/** Prevents the start of a node whose name is shared. */
export class NameIsShared extends Error {
  constructor(readonly shared: SharedName) {
    super(describe(shared));
  }
}

/** The names of other members do not count, because only a host itself knows whether several addresses are all its own. */
export function sharedNameIn(nodes: readonly ListedNode[], host: Names): SharedName | undefined {
  const isHere = (address: string): boolean => host.addresses.includes(address);
  for (const node of named(nodes))
    for (const family of [4, 6]) {
      const found = addressesOf(node, host).filter((address) => isIP(address) === family);
      if (found.some(isHere) && !found.every(isHere)) return { node, addresses: found.sort() };
    }
  return undefined;
}

/** Explains a shared name, for the log of the replica that waits and of the one that runs. */
export function describe({ node: { ring0_addr: name }, addresses }: SharedName): string {
  return (
    `${name} is one of the "members", but stands for this host and for others: ${addresses.join(', ')}. Only one of them can be that member. ` +
    `Unless a rollout is replacing a replica, list each replica under its own name or address, or pass discover: { name: '${name}', size } instead of "members"`
  );
}

/** Resolves when the name leads only to this host, or when `signal` has aborted. */
export async function awaitOwnName(node: ListedNode, signal: AbortSignal): Promise<void> {
  for (let inRow = 0; inRow < LOOKUPS_BEFORE_TAKEOVER && !signal.aborted;) {
    const host = await lookUpAfter(FIRST_INTERVAL_MS, [node], signal);
    inRow = leadsHere([node], host) && sharedNameIn([node], host) === undefined ? inRow + 1 : 0;
  }
}

/**
 * Watches the names of a running node until `signal` aborts, or until one of the events has happened.
 * @param ownId the id of the running node
 * @param start the names as the node has found them at its start
 */
export async function watchSharedNames(
  nodes: readonly ListedNode[],
  ownId: number,
  start: Names,
  log: Log,
  events: NameEvents,
  signal: AbortSignal,
): Promise<void> {
  if (named(nodes).length === 0) return;
  // As long as the name has led here without a gap, every later replica has found it shared, and waits.
  let isFirst = leadsHere(nodes, start);
  let before: SharedName | undefined;
  // The name of another member may leave this host, if both members have run here.
  const own = named(nodes).find(({ nodeid }) => Number(nodeid) === ownId);
  const ownName = own && new OwnName(own, start);
  for (let pause = FIRST_INTERVAL_MS; ;) {
    const host = await lookUpAfter(pause, nodes, signal);
    if (signal.aborted) return;
    const shared = sharedNameIn(nodes, host);
    if (shared !== undefined && !isFirst) return events.conflict(refused(describe(shared)));
    if (shared !== undefined && before === undefined)
      log('warn', `COTERIE_W_MEMBER_WAITING: another replica waits to replace this one. ${describe(shared)}`);
    const successors =
      before === undefined || leadsHere([before.node], host) ? [] : addressesOf(before.node, host);
    if (successors.length > 0)
      return events.replaced(
        refused(
          `${before!.node.ring0_addr} now stands only for ${successors.join(', ')}, which replaces this replica`,
        ),
      );
    if (ownName?.hasMoved(host))
      return events.conflict(
        refused(
          `${own!.ring0_addr} now stands only for ${addressesOf(own!, host).join(', ')}, where another replica may be running as this member`,
        ),
      );
    isFirst = leadsHere(nodes, host);
    before = shared;
    const isInDoubt = shared !== undefined || ownName?.isElsewhere;
    pause = isInDoubt ? FIRST_INTERVAL_MS : Math.min(2 * pause, MAX_INTERVAL_MS);
  }
}

/** Follows where the name of the running node leads. */
class OwnName {
  /** Whether the latest lookup has found the name only elsewhere, although it used to lead here. */
  isElsewhere = false;
  /** The addresses of the name when it last led only here. They stay its own while an interface is down. */
  private own: readonly string[] | undefined;
  /** The addresses of the name before it first led here. */
  private readonly earlier = new Set<string>();
  private lookupsElsewhere = 0;

  constructor(
    private readonly node: ListedNode,
    start: Names,
  ) {
    this.hasMoved(start);
  }

  /** Takes in a lookup, and returns whether the node has lost its name. A lookup without addresses proves nothing. */
  hasMoved(host: Names): boolean {
    const { node, earlier } = this;
    const found = addressesOf(node, host);
    const isHere = leadsHere([node], host);
    if (isHere && sharedNameIn([node], host) === undefined) this.own = found;
    const { own } = this;
    if (own === undefined) for (const address of found) earlier.add(address);
    this.isElsewhere = !isHere && found.length > 0 && found.every((each) => own?.includes(each) === false);
    if (found.length > 0) this.lookupsElsewhere = this.isElsewhere ? this.lookupsElsewhere + 1 : 0;
    const mayBeCached = found.every((address) => earlier.has(address));
    return (
      this.isElsewhere &&
      this.lookupsElsewhere >= (mayBeCached ? LOOKUPS_OF_EARLIER_ADDRESS : LOOKUPS_BEFORE_STOP)
    );
  }
}

async function lookUpAfter(ms: number, nodes: readonly ListedNode[], signal: AbortSignal): Promise<Names> {
  const hosts = [...new Set(named(nodes).map(({ ring0_addr: name }) => name!))];
  return setTimeout(ms, undefined, { signal, ref: false })
    .then((): Promise<Names> => readHost({ hosts, users: [], groups: [] }))
    .catch(() => ({ addresses: [] }));
}

function leadsHere(nodes: readonly ListedNode[], host: Names): boolean {
  return named(nodes).some((node) => addressesOf(node, host).some((each) => host.addresses.includes(each)));
}

function addressesOf({ ring0_addr: name }: ListedNode, host: Names): string[] {
  return [...new Set(host.resolved?.get(name!))].filter((address) => !isLoopback(address));
}

function named(nodes: readonly ListedNode[]): ListedNode[] {
  return nodes.filter(({ ring0_addr: name }) => name !== undefined && isIP(name) === 0);
}
