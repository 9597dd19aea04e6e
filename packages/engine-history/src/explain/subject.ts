import type { NodeId } from '@coterie/sdk';
import type { HistoryRecord, NodeHistory } from '@coterie/sdk/history';
import { isGrowth, type Change, type Incident } from './changes.js';
import { isolated } from './isolation.js';
import { crashed, ended, reportedDead, saidGoodbye, slowDisk, stalled, withdrew } from './node-faults.js';
import { ofKind } from './records.js';
import type { Cause, Finding } from './verdict.js';
import { Witness } from './witness.js';

/* An incident may have several faults. These tell which of them has made one change. */

/** Milliseconds by which the records of one event differ between nodes. */
const SLACK = 1000;
/** The same for pings, which are sampled. */
const PING_SLACK = 3000;
/** A node may come back while these last, so their evidence may be older than its return. */
const LASTING: readonly Cause[] = ['loss', 'one-way', 'mtu', 'late', 'configuration'];

/** One change by which nodes have left, or the same members have formed a new ring. */
export class Subject {
  private readonly own: NodeId;
  private readonly change: Change;
  /** The rings of the asked node before the change. */
  private readonly before: readonly HistoryRecord<'ring'>[];
  /** When the ring that has ended was installed, and when it last had its token. */
  private readonly installed: number;
  private readonly broke: number;

  /** @param histories the first is that of the asked node */
  constructor(
    private readonly histories: readonly NodeHistory[],
    private readonly incident: Incident,
  ) {
    const { node, records } = histories[0]!;
    const { change } = incident;
    this.own = node;
    this.change = change;
    const earlier = records.filter(({ at }) => at <= change.at);
    this.before = ofKind(earlier, 'ring').filter(({ ring }) => ring !== change.ring);
    this.installed = this.before.at(-1)?.at ?? incident.from;
    const left = ofKind(earlier, 'left').at(-1);
    this.broke = left && left.at >= this.installed ? left.at - Math.max(0, left.age) : this.installed;
  }

  /** What was recorded on the ring that has ended, and since. */
  get witness(): Witness {
    return this.between(Math.max(this.installed, this.incident.from), this.incident.to);
  }

  /** The fault of a node that has made the change. */
  nodeFault(): Finding | undefined {
    const { left, at } = this.change;
    const atBreak = this.between(this.broke - SLACK, at + SLACK);
    // A slow disk shows while a ring is installed, and breaks that ring.
    const onRing = this.between(this.installed - SLACK, at + SLACK);
    const pauses = (node: NodeId) => stalled(atBreak, node) ?? slowDisk(onRing, node);
    const gone = left.filter((node) => node !== this.own);
    // If no member has left, any node may have disturbed the ring.
    const suspects = gone.length > 0 ? gone : this.histories.map(({ node }) => node);
    const witnessOf = (node: NodeId): Witness =>
      gone.length > 0 ? this.between(this.joinedAt(node), at + SLACK) : atBreak;
    const rules = [
      ...[ended, withdrew, reportedDead, saidGoodbye].map(
        (rule) => (node: NodeId) => rule(witnessOf(node), node),
      ),
      (node: NodeId) => (gone.length > 0 ? this.crash(node) : undefined),
      pauses,
    ];
    const found = [
      ...rules.flatMap((rule) => suspects.map((node) => rule(node))),
      this.lostAll ? (withdrew(onRing, this.own) ?? pauses(this.own)) : undefined,
    ];
    return found.find((finding) => finding !== undefined);
  }

  /** The node that has made the change by losing its own interfaces. */
  isolation(): Finding | undefined {
    const { witness, change } = this;
    return this.histories
      .filter(({ node }) => (node === this.own ? this.lostAll : change.left.includes(node)))
      .map((history) => isolated(witness, history, this.broke))
      .find((finding) => finding !== undefined);
  }

  /** Can this fault of the network or of the settings have made the change? */
  fits({ cause, nodes, evidence }: Finding): boolean {
    const { left } = this.change;
    const blamed = left.filter((node) => nodes.includes(node));
    if (left.length > 0 && nodes.length > 0 && blamed.length === 0 && !nodes.includes(this.own))
      return LASTING.includes(cause) && cause !== 'configuration';
    const times = evidence.flatMap(({ at }) => at ?? []);
    if (times.length === 0 || LASTING.includes(cause)) return true;
    const joins = (blamed.length > 0 ? blamed : left).map((node) => this.joinedAt(node));
    const since = cause === 'cut' || cause === 'key' ? Math.min(this.installed, ...joins) : this.broke;
    return Math.max(...times) >= since - (cause === 'key' ? 0 : PING_SLACK);
  }

  /** A node with a fault of its own loses all others, if only for a moment. */
  private get lostAll(): boolean {
    const { left, members } = this.change;
    return members.every(
      (node) => node === this.own || !this.before.at(-1)?.members.includes(node) || left.includes(node),
    );
  }

  private crash(node: NodeId): Finding | undefined {
    const from = this.joinedAt(node);
    const later =
      this.histories.find((each) => each.node === node)?.records.filter(({ at }) => at > from) ?? [];
    const restart = later.find(({ kind }) => kind === 'start')?.at;
    // A node that has formed a ring without this one was still running, and may have been fenced for that.
    const outlived = later.some(
      (record) =>
        record.kind === 'ring' && record.at < (restart ?? Infinity) && !record.members.includes(this.own),
    );
    const to = Math.max(restart ?? this.incident.to, this.change.at + SLACK);
    return outlived ? undefined : crashed(this.between(from, to), node);
  }

  /** Since when a node had been in the rings of the asked one. What it had recorded earlier is about other changes. */
  private joinedAt(node: NodeId): number {
    return this.before.findLast(({ joined }) => joined.includes(node))?.at ?? this.incident.from;
  }

  private between(from: number, to: number): Witness {
    return new Witness(this.histories, { ...this.incident, from, to });
  }
}

/**
 * Why the asked node went, if the latest news is that it has come back. It has not seen itself go, so that is none of
 * its changes.
 * @param near the last changes that followed one another
 */
export function ownRestart(
  histories: readonly NodeHistory[],
  near: Incident,
  whole: Incident,
): Finding | undefined {
  const { node, records } = histories[0]!;
  const starts = records.filter(({ kind }) => kind === 'start');
  const previous = starts.at(-2);
  const start = starts.at(-1);
  if (start === undefined) return undefined;
  const rings = ofKind(records, 'ring').filter(({ at }) => at >= start.at);
  const back = rings.find(({ members }) => members.length > 1)?.at ?? Infinity;
  const hasLostAny = whole.change.at >= start.at && !isGrowth(whole.change);
  if (back < near.first.at || hasLostAny) return undefined;
  const life = new Witness(histories, { ...whole, from: previous?.at ?? -Infinity, to: start.at });
  return ended(life, node) ?? reportedDead(life, node) ?? crashed(life, node);
}
