import type { NodeId } from '@coterie/sdk';
import type { NodeHistory, HistoryRecord, RecordKind } from '@coterie/sdk/history';
import type { Incident } from './changes.js';
import { ofKind } from './records.js';
import type { Finding } from './verdict.js';

/** A record with the node that has written it, by id and by name. */
export type Testimony<K extends RecordKind> = HistoryRecord<K> & {
  readonly by: NodeId;
  readonly who: string;
};

/** Milliseconds within which the sides of a partition have their rings. */
const INSTALLED = 1000;

/** Looks for one cause. */
export type Rule = (witness: Witness) => Finding | undefined;

/** What the nodes have recorded about an incident. */
export class Witness {
  /** The nodes that were in a ring at that time, or looked for one, in order. */
  readonly nodes: readonly NodeId[];
  private readonly during: ReadonlyMap<NodeId, readonly HistoryRecord[]>;

  constructor(
    private readonly histories: readonly NodeHistory[],
    readonly incident: Incident,
  ) {
    const { from, to, change } = incident;
    this.during = new Map(
      histories.map(({ node, records }) => [
        node,
        records.filter((record) => record.at >= from && beginOf(record) <= to),
      ]),
    );
    const seen = new Set([...change.members, ...change.left]);
    for (const { members, left } of this.all('ring'))
      for (const node of [...members, ...left]) seen.add(node);
    for (const { by } of this.all('search')) seen.add(by);
    this.nodes = [...seen].sort((a, b) => a - b);
  }

  /** The same incident up to the moment at which the members have installed the ring of that time. */
  until(time: number): Witness {
    return new Witness(this.histories, { ...this.incident, to: time + INSTALLED });
  }

  /** The name of a node for people. */
  name(node: NodeId): string {
    const name = this.histories.map(({ names }) => names[node]).find((each) => each !== undefined);
    return name ?? `node ${node}`;
  }

  list(nodes: readonly NodeId[]): string {
    return nodes.map((node) => this.name(node)).join(', ');
  }

  /** Is there a history of this node? */
  knows(node: NodeId): boolean {
    return this.during.has(node);
  }

  /** What a node has recorded at that time. */
  noted(node: NodeId): readonly HistoryRecord[] {
    return this.during.get(node) ?? [];
  }

  of<K extends RecordKind>(node: NodeId, kind: K): HistoryRecord<K>[] {
    return ofKind(this.noted(node), kind);
  }

  /** The records of this kind of these nodes, by default of all. */
  all<K extends RecordKind>(kind: K, nodes: readonly NodeId[] = [...this.during.keys()]): Testimony<K>[] {
    return nodes.flatMap((by) => this.of(by, kind).map((record) => ({ ...record, by, who: this.name(by) })));
  }

  /** The settings that were in force on a node at the end of the incident. */
  settings(node: NodeId): Readonly<Record<string, string>> | undefined {
    const records = this.histories.find((each) => each.node === node)?.records ?? [];
    return ofKind(records, 'node').findLast(({ at }) => at <= this.incident.to)?.settings;
  }

  /** When two nodes were first in one ring, as far as the history of the first goes back. */
  firstMet(node: NodeId, other: NodeId): number {
    const ring = this.recordsOf(node).find(
      (record) => (record.kind === 'ring' || record.kind === 'left') && record.members.includes(other),
    );
    return ring?.kind === 'left' ? -Infinity : (ring?.at ?? Infinity);
  }

  /** The times in which a daemon may have been dead: from its last record to the next start. */
  silences(node: NodeId): (readonly [from: number, to: number])[] {
    const records = this.recordsOf(node);
    const spans = records.flatMap(({ kind, at }, i) =>
      kind === 'start' ? [[records[i - 1]?.at ?? -Infinity, at] as const] : [],
    );
    const isDead = this.leftWithout(node, records, false) !== undefined;
    return isDead ? [...spans, [records.at(-1)!.at, Infinity]] : spans;
  }

  private recordsOf(node: NodeId): HistoryRecord[] {
    const records = this.histories.find((each) => each.node === node)?.records ?? [];
    return records.filter(({ kind }) => kind !== 'node' && kind !== 'gap');
  }

  /**
   * Returns when a node's history ended without a shutdown while the other members continued, or undefined if it did
   * not.
   */
  brokeOff(node: NodeId): number | undefined {
    const records = this.recordsOf(node);
    const { from, to } = this.incident;
    const starts = records.flatMap(({ kind, at }, i) =>
      i > 0 && kind === 'start' && at >= from && at <= to ? [i] : [],
    );
    if (starts.length === 0)
      return records.at(-1)?.kind === 'end' ? undefined : this.leftWithout(node, records, false);
    // The last one that broke off is closest to what people ask about.
    const start = starts.findLast((i) => records[i - 1]!.kind !== 'end');
    if (start === undefined) return undefined;
    const life = records.slice(0, start);
    return Math.min(this.leftWithout(node, life, true) ?? life.at(-1)!.at, records[start]!.at);
  }

  /**
   * When the others left the ring on which these records of a node end, and formed one without the node. If it has
   * started again, it may be in the next ring already.
   */
  private leftWithout(
    node: NodeId,
    records: readonly HistoryRecord[],
    restarted: boolean,
  ): number | undefined {
    const step = records.findLast(({ kind }) => kind === 'ring' || kind === 'left');
    if (step === undefined || (step.kind !== 'ring' && step.kind !== 'left')) return undefined;
    for (const record of this.all('left')) {
      const next = this.of(record.by, 'ring').find(({ at }) => at >= record.at);
      if (record.by === node || record.ring !== step.ring || next === undefined) continue;
      if (restarted) return record.at;
      if (next.members.includes(node)) continue;
      // A node that notes something later is there. So may be one that looks for a ring, while its link is up.
      if (step.kind === 'left' && !this.of(record.by, 'link').some((link) => link.peer === node && link.down))
        return undefined;
      return records.at(-1)!.at <= next.at ? record.at : undefined;
    }
    return undefined;
  }
}

/** A pause is noted when it is over. */
function beginOf(record: HistoryRecord): number {
  return record.kind === 'stall' || record.kind === 'disk' ? record.at - record.time : record.at;
}
