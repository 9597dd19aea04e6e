import type { Member, NodeId } from '@coterie/sdk';
import { choose } from './choice.js';
import type { FrameSink } from './incoming-frames.js';
import type { Link } from './link.js';
import type { Path, PathOwner } from './path.js';
import { Peer } from './peer.js';
import { Route } from './route.js';

/** The other members, and the current routes to them. */
export class Peers {
  private readonly peers = new Map<NodeId, Peer>();
  private allPaths: readonly Path[] = [];
  /**
   * The routes to all members, which frames take in turn. Undefined after {@link reroute}, until a frame needs them.
   */
  private broadcastRoutes: readonly Route[] | undefined;
  private readonly unicastRoutes = new Map<NodeId, readonly Route[]>();

  constructor(
    private readonly sink: FrameSink,
    private readonly owner: PathOwner,
  ) {}

  /** Sets the members. @param members all but this node */
  set(members: readonly Member[], links: ReadonlyMap<number, Link>): void {
    const listed = new Map(members.map((member) => [member.nodeId, member]));
    for (const nodeId of this.peers.keys()) if (!listed.has(nodeId)) this.peers.delete(nodeId);
    for (const member of members) {
      const peer = this.peers.get(member.nodeId);
      if (peer) peer.member = member;
      else this.peers.set(member.nodeId, new Peer(member, this.sink, this.owner));
    }
    for (const peer of this.peers.values()) peer.setLinks(links);
    this.allPaths = [...this.peers.values()].flatMap(({ paths }) => [...paths.values()]);
    this.reroute();
  }

  get(nodeId: NodeId): Peer | undefined {
    return this.peers.get(nodeId);
  }

  all(): Iterable<Peer> {
    return this.peers.values();
  }

  paths(): readonly Path[] {
    return this.allPaths;
  }

  /** Updates the paths over a link whose members have changed their order or their addresses. */
  updateTargets(link: Link): void {
    const indices = new Map(link.members.map(({ nodeId }, index) => [nodeId, index]));
    for (const peer of this.peers.values()) {
      const index = indices.get(peer.nodeId);
      peer.paths
        .get(link.number)
        ?.setTarget(index ?? -1, index === undefined ? undefined : link.members[index]);
    }
    this.reroute();
  }

  /** Makes the next frame compute its route again. */
  reroute(): void {
    this.broadcastRoutes = undefined;
    this.unicastRoutes.clear();
  }

  /**
   * The route to all members that are up; undefined if there are none.
   * @param turn a number that differs for each frame
   */
  toAll(turn: number): Route | undefined {
    this.broadcastRoutes ??= this.routes([...this.peers.values()]);
    return this.broadcastRoutes[turn % this.broadcastRoutes.length];
  }

  to(nodeId: NodeId, turn: number): Route | undefined {
    let routes = this.unicastRoutes.get(nodeId);
    if (routes === undefined) {
      const peer = this.peers.get(nodeId);
      routes = peer ? this.routes([peer]) : [];
      this.unicastRoutes.set(nodeId, routes);
    }
    return routes[turn % routes.length];
  }

  private routes(peers: readonly Peer[]): Route[] {
    const choices = peers
      .map(({ paths }) => choose([...paths.values()], this.owner.settings().linkMode))
      .filter(({ length }) => length > 0);
    const turns = Math.max(0, ...choices.map(({ length }) => length));
    return Array.from({ length: turns }, (_, turn) => {
      const paths = choices.flatMap((choice) => choice[turn % choice.length]!);
      return new Route(paths, Math.min(...paths.map(({ content }) => content)));
    });
  }
}
