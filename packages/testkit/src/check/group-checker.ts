import { formatRing } from '@coterie/sdk';
import { getOrCreate } from '../get-or-create.js';
import type { Address, Change, TraceEvent } from '../trace/event.js';
import type { Checker, Report, Kind } from './checker.js';
import { OrderGraph, Vertex } from './order-graph.js';

/** cpg's reasons for a change (lib_cpg_confchg_reason). */
const Reason = { JOIN: 1, LEAVE: 2, NODE_DOWN: 3, NODE_UP: 4, PROCESS_DOWN: 5 } as const;

/** Messages, and what was said of them: does every member of the ring have them? */
type Heard = Map<string, boolean | undefined>;

/** A program in a group, and what it has received. */
interface Program {
  readonly name: string;
  readonly pid: number;
  members: readonly Address[];
  entered: boolean;
  enteredAt?: number;
  /** By sender: number of the last message received since this program joined. */
  readonly last: Map<number, number>;
  /** Last vertex in the group's order. */
  vertex?: Vertex<string>;
  /** Messages received since {@link ring}, in order; undefined if the program joined later. */
  heard?: Heard;
  ring?: string;
  /** Messages come that were held up until nodes had left, so their senders may have left, too. */
  late: boolean;
  /** Changes of membership caused by the change to this ring: of nodes that left, and of nodes that came. */
  readonly brought: { down: number; up: number };
}

/** The order of events in a group, as its programs saw them. */
class GroupOrder {
  readonly graph = new OrderGraph<string>();
  private readonly vertices = new Map<string, Vertex<string>>();

  vertex(name: string): Vertex<string> {
    return getOrCreate(this.vertices, name, () => new Vertex(name));
  }

  cycle(): string[] | undefined {
    for (const vertex of this.vertices.values()) this.graph.close(vertex);
    return this.graph.cycle()?.map(({ label }) => label);
  }
}

/** Where a message comes from: the way of its sender's node, and how long that was when the message was submitted. */
interface Origin {
  readonly way: readonly string[];
  readonly length: number;
}

/** The messages that a program received on a ring, up to the next ring. */
interface Fate {
  readonly name: string;
  readonly heard: Heard;
  /** The rings of its node, up to the one on which it got this event. */
  readonly way: readonly string[];
}

/**
 * Checks the events that programs receive from process groups:
 * - C1: All programs receive events in the same order.
 * - C2: The member lists are consistent with the reported changes.
 * - C3: Every sender is a member of the group, and its messages arrive without gaps.
 * - C4: Programs that move from the same ring to the same next ring receive the same events in between.
 * - C5: Each change is reported with the correct reason.
 * - C6: Messages arrive whole.
 * - C8: In each group, a new ring causes one change for the members that left, and one for the members that joined.
 *
 * A ring change can interrupt a message that spans several packets. As in corosync's totempg, only the nodes that come
 * from the ring in which the message began receive it, and a node that joins misses it. C4 therefore requires a message
 * only on the nodes that have stayed with its sender since it was submitted. For the same reason, C3 counts from the
 * first message that a program receives from each sender.
 */
export class GroupChecker implements Checker {
  /** By node and group: when a program last heard a message that was held until nodes had left. */
  private readonly releasedAt = new Map<string, number>();
  private readonly programs = new Map<number, Program>();
  /** Number of messages sent, by pid of the sender. */
  private readonly submitted = new Map<number, number>();
  private readonly orders = new Map<string, GroupOrder>();
  /** The way of each life of a node: its regular configurations, the last one at the end. */
  private readonly ways = new Map<string, string[]>();
  private readonly origins = new Map<string, Origin>();
  private readonly fates = new Map<string, Fate>();

  observe(event: TraceEvent, report: Report): void {
    switch (event.kind) {
      case 'regular':
        return void this.way(event).push(formatRing(event.ring));
      case 'submit':
        return this.submit(event);
      case 'hear':
        return this.hear(event, this.program(event), report);
      case 'group':
        return this.group(event, this.program(event), report);
      case 'group-ring':
        return this.ring(event, this.program(event), report);
      default:
    }
  }

  finish(report: Report): void {
    for (const [group, order] of this.orders) {
      const cycle = order.cycle();
      if (cycle !== undefined) report('C1', `no order of group ${group} fits: ${cycle.join(' < ')}`);
    }
  }

  private submit(event: Kind<'submit'>): void {
    const { pid, number } = event;
    const way = this.way(event);
    this.submitted.set(pid, number);
    this.origins.set(`${pid}/${number}`, { way, length: way.length });
  }

  /** A program whose join was held behind an unstable message gets the later held events, but not that message. */
  private wasHeldWithJoin({ node, group, at }: Kind<'hear'>, { enteredAt }: Program): boolean {
    return enteredAt === at && this.releasedAt.get(`${node} ${group}`) === at;
  }

  private hear(event: Kind<'hear'>, program: Program, report: Report): void {
    const { from, number } = event;
    const what = `message ${number} of ${from.nodeId}:${from.pid}`;
    if (number < 0)
      report('C6', `${program.name} heard a damaged message of ${from.nodeId}:${from.pid}`, event);
    else if (number > (this.submitted.get(from.pid) ?? 0))
      report('C6', `${program.name} heard ${what}, which was not sent`, event);
    if (!program.entered) report('C2', `${program.name} heard ${what} before its own join`, event);
    if (event.stable === false) {
      program.late = true;
      this.releasedAt.set(`${event.node} ${event.group}`, event.at);
    }
    if (!program.late && !has(program.members, from) && !this.wasHeldWithJoin(event, program))
      report('C3', `${program.name} heard ${what}, which is no member`, event);
    const last = program.last.get(from.pid);
    if (last !== undefined && number !== last + 1)
      report('C3', `${program.name} heard ${what} after its message ${last}`, event);
    program.last.set(from.pid, number);
    program.heard?.set(`${from.pid}/${number}`, event.stable);
    this.follow(event.group, program, `${from.pid}/${number}`);
  }

  private group(event: Kind<'group'>, program: Program, report: Report): void {
    const { members, joined, left, group } = event;
    if (!program.entered) {
      if (!joined.some(({ pid }) => pid === program.pid))
        report('C2', `${program.name}: its first configuration is not its own join`, event);
      program.entered = true;
      program.enteredAt = event.at;
    } else this.checkChange(event, program, report);
    this.checkReasons(event, program, report);
    this.checkOnce(event, program, report);
    for (const { pid } of [...left, ...joined]) program.last.delete(pid);
    program.members = members;
    // What a message brought about has a place in the order; what synchronisation did, each part has for itself.
    for (const { pid, reason } of joined) {
      if (reason === Reason.JOIN) this.follow(group, program, `join of ${pid}`);
    }
    for (const { pid, reason } of left) {
      if (reason === Reason.LEAVE) this.follow(group, program, `leave of ${pid}`);
    }
  }

  private checkChange(event: Kind<'group'>, program: Program, report: Report): void {
    const { members, joined, left } = event;
    const expected = [
      ...program.members.filter((member) => !has(left, member)),
      ...joined.map(({ nodeId, pid }) => ({ nodeId, pid })),
    ];
    const wrong = [
      ...left.filter((change) => !has(program.members, change)),
      ...joined.filter((change) => has(program.members, change) || has(left, change)),
    ];
    const fits = expected.length === members.length && expected.every((member) => has(members, member));
    if (!fits || wrong.length > 0)
      report('C2', `${program.name}: the configuration is not the former one and its changes`, event);
    if (new Set(members.map(({ pid }) => pid)).size !== members.length)
      report('C2', `${program.name}: a member is listed twice`, event);
  }

  private checkReasons(event: Kind<'group'>, program: Program, report: Report): void {
    const { joined, left, node } = event;
    const bad = (changes: readonly Change[], reasons: readonly number[]) =>
      changes.some(({ reason }) => !reasons.includes(reason));

    if (bad(joined, [Reason.JOIN, Reason.NODE_UP])) report('C5', `${program.name}: no reason to join`, event);
    if (bad(left, [Reason.LEAVE, Reason.NODE_DOWN, Reason.PROCESS_DOWN]))
      report('C5', `${program.name}: no reason to leave`, event);
    for (const { reason, nodeId } of left) {
      if (reason !== Reason.NODE_DOWN) continue;
      if (nodeId === node) report('C5', `${program.name}: its own node went down`, event);
      if (event.members.some((member) => member.nodeId === nodeId))
        report('C5', `${program.name}: node ${nodeId} went down, but not with all its members`, event);
    }
  }

  /** C8: after a change of the ring a program hears at most once which members left, and once which came. */
  private checkOnce(event: Kind<'group'>, program: Program, report: Report): void {
    const { brought } = program;
    const because = (changes: readonly Change[], reason: number) =>
      changes.some((change) => change.reason === reason);
    if (because(event.left, Reason.NODE_DOWN) && ++brought.down > 1)
      report('C8', `${program.name}: nodes went in ${brought.down} steps between two rings`, event);
    if (because(event.joined, Reason.NODE_UP) && ++brought.up > 1)
      report('C8', `${program.name}: nodes came in ${brought.up} steps between two rings`, event);
  }

  private ring(event: Kind<'group-ring'>, program: Program, report: Report): void {
    const ring = formatRing(event.ring);
    const way = this.way(event);
    // A slow program may hear of a ring after its node has left it.
    if (!way.includes(ring))
      report('C2', `${program.name} heard of ring ${ring}, which its node was not on`, event);
    program.brought.down = program.brought.up = 0;
    program.late = false;
    if (!program.entered) return;
    const { ring: former, heard } = program;
    program.ring = ring;
    // The first one after that comes with the join, in the middle of the ring.
    if (former === undefined) return;
    program.heard = new Map();
    if (heard === undefined) return;
    const from = way.indexOf(former);
    const fate = { name: program.name, heard, way: way.slice(0, from + 1) };
    // A program hears of a ring when it is synchronised: its node may have been on others in between.
    const key = `${event.group}: ${way.slice(from, way.indexOf(ring) + 1).join(' > ')}`;
    const other = this.fates.get(key);
    if (other === undefined) this.fates.set(key, fate);
    else this.compare(key, fate, other, event, report);
  }

  /** C4: programs that were members during the whole time between two rings have received the same messages. */
  private compare(step: string, one: Fate, other: Fate, event: TraceEvent, report: Report): void {
    for (const [more, less] of [
      [one, other],
      [other, one],
    ] as const) {
      const missed = [...more.heard.keys()].filter(
        (message) => !less.heard.has(message) && cameAlong(less.way, this.origins.get(message)),
      );
      if (missed.length === 0) continue;
      report('C4', `${step}: ${less.name} did not hear ${missed.join(' ')}, ${more.name} did`, event);
    }
    for (const [message, stable] of one.heard) {
      if (!other.heard.has(message) || other.heard.get(message) === stable) continue;
      const what = `${message} is ${stable ? '' : 'perhaps '}stable, and ${other.name} otherwise`;
      report('C4', `${step}: ${one.name} heard that ${what}`, event);
    }
  }

  private follow(group: string, program: Program, what: string): void {
    const order = getOrCreate(this.orders, group, () => new GroupOrder());
    const vertex = order.vertex(what);
    if (program.vertex !== undefined) order.graph.edge(program.vertex, vertex);
    program.vertex = vertex;
  }

  private way({ node, life }: TraceEvent): string[] {
    return getOrCreate(this.ways, `${node}.${life}`, () => []);
  }

  private program({ pid, node, life }: Kind<'hear' | 'group' | 'group-ring'>): Program {
    return getOrCreate(this.programs, pid, () => ({
      name: `${node}.${life}:${pid}`,
      pid,
      members: [],
      entered: false,
      last: new Map(),
      late: false,
      brought: { down: 0, up: 0 },
    }));
  }
}

/** Was the node of this way on the same rings as the sender's, from the submission on? */
function cameAlong(way: readonly string[], origin: Origin | undefined): boolean {
  if (origin === undefined) return true;
  const ring = origin.way[origin.length - 1];
  const from = ring === undefined ? -1 : way.indexOf(ring);
  return from >= 0 && way.slice(from).every((each, i) => each === origin.way[origin.length - 1 + i]);
}

function has(list: readonly Address[], { nodeId, pid }: Address): boolean {
  return list.some((other) => other.nodeId === nodeId && other.pid === pid);
}
