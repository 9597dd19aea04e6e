import type { NodeId } from '@coterie/contract';
import { Notice } from '../../wire/notice.js';
import { encodeTimedNotice, TIMED_NOTICE_SIZE, type LeaseNotice } from '../../wire/timed-notice.js';
import type { NodeSet } from '../node-set.js';
import type { FailureContext } from './context.js';
import { INTERVAL_PER_NODE_MS } from './pings.js';

/** The number of times per interval that an unanswered renewal is repeated. */
const ATTEMPTS_PER_INTERVAL = 4;
/** A round's renewals grow with the square of its nodes. So does their interval, up to half of a grant's length. */
const SPREAD_NODES = 40;

export type RenewalContext = FailureContext<'arena' | 'joinPace' | 'failureTimeout'>;

/**
 * Renews this node's lease while it has no token. A grant counts from the time at which its renewal was sent, so no delay
 * of a packet or a process can make it outlast the wait of its sender (Gray and Cheriton, "Leases", 1989). All times are
 * milliseconds of the monotonic clock.
 */
export class Renewals {
  /** Each node's last grant: when the renewal was sent, and until when the node forms no quorate ring without this one. */
  private readonly grants = new Map<NodeId, { readonly askedAt: number; readonly until: number }>();
  /** The times of the first renewal whose grants count, and of the last one. */
  private firstAt = Infinity;
  private lastAt = -Infinity;

  constructor(private readonly r: RenewalContext) {}

  /** Whether all nodes of this round answer renewals. corosync nodes do not. */
  get areSupported(): boolean {
    const { membership, peers } = this.r;
    return !membership.proc.some((id) => peers.ignoresRenewals.has(id));
  }

  /** Asks those of these nodes whose last grant is an interval old, and discards the grants of all others. */
  ask(nodes: NodeSet, now: number): void {
    for (const id of this.grants.keys()) if (!nodes.includes(id)) this.grants.delete(id);
    const { joinPace, settings } = this.r;
    const spread = settings.consensus * Math.min(1 / 2, (nodes.length / SPREAD_NODES) ** 2);
    const interval = Math.max(joinPace.maxInterval, INTERVAL_PER_NODE_MS * nodes.length, spread);
    if (now - this.lastAt < interval / ATTEMPTS_PER_INTERVAL) return;
    this.firstAt = Math.min(this.firstAt, now);
    this.lastAt = now;
    for (const id of nodes)
      if (now - (this.grants.get(id)?.askedAt ?? -Infinity) >= interval)
        this.send(id, Notice.renewal, { askedAt: now, milliseconds: 0 });
  }

  grant(to: NodeId, renewal: LeaseNotice, milliseconds: number): void {
    this.send(to, Notice.grant, { askedAt: renewal.askedAt, milliseconds });
  }

  grantReceived(from: NodeId, { askedAt, milliseconds }: LeaseNotice): void {
    const { membership, failureTimeout } = this.r;
    const earliest = this.grants.get(from)?.askedAt ?? this.firstAt;
    if (askedAt < earliest || askedAt > this.lastAt || !membership.proc.includes(from)) return;
    const until = askedAt + Math.min(milliseconds, failureTimeout.longestConsensus);
    this.grants.set(from, { askedAt, until });
  }

  /** Returns the nodes that have granted no lease beyond this time. */
  expired(nodes: NodeSet, time: number): NodeSet {
    return nodes.filter((id) => time >= (this.grants.get(id)?.until ?? -Infinity));
  }

  /** Discards all grants, including those that are under way. */
  clear(): void {
    this.grants.clear();
    this.firstAt = Infinity;
  }

  private send(to: NodeId, notice: Notice, fields: LeaseNotice): void {
    const { me, arena, ports } = this.r;
    arena.reserve(TIMED_NOTICE_SIZE);
    const { slab, offset } = arena;
    ports.transport.unicast(to, slab, offset, encodeTimedNotice(notice, me, fields, slab.view, offset));
  }
}
