import type { NodeId } from '@coterie/contract';
import { MAX_NODES } from '../../wire/header.js';
import type { NodeSet } from '../node-set.js';
import type { Peer } from './pings.js';

/** A column of {@link Peers}: one fact by node. */
class Column<T> extends Map<NodeId, T> {
  constructor(private readonly limit: number = MAX_NODES) {
    super();
  }

  /** Sets an entry, or deletes it. A full column is cleared first, so that forged node ids cannot exhaust the memory. */
  record(id: NodeId, value: T | undefined): void {
    if (this.size >= this.limit) this.clear();
    if (value === undefined) this.delete(id);
    else this.set(id, value);
  }
}

/** The table of what this node has heard from other nodes. All times are milliseconds of the monotonic clock. */
export class Peers {
  /** When a node's last join or keepalive arrived, when its last disk notice did, and when it last started a round. */
  readonly joinedAt = new Column<number>();
  readonly diskNoticeAt = new Column<number>();
  readonly disturbedAt = new Column<number>();
  /** Until when a member wants a restarted node kept out, because its own disk lacks that node's ring sequence. */
  readonly reservesUntil = new Column<number>();
  /** Until when the layer above refuses a node. */
  readonly refusedUntil = new Column<number>();
  /** The ring sequence of its last join. */
  readonly sequence = new Column<number>(MAX_NODES + 1);
  /** The nodes whose last join did not say that they answer renewals of a lease. */
  readonly ignoresRenewals = new Column<true>();
  /** The nodes that its joins of this round name: as failed, as missing from its nodelist, and as unheard. */
  readonly failed = new Column<ReadonlySet<NodeId>>();
  readonly unlisted = new Column<NodeSet>();
  readonly unheard = new Column<ReadonlySet<NodeId>>();
  /** For each member, the joins that were lost since the ring ended, and when the last one arrived. */
  readonly missed = new Map<NodeId, { heardAt: number; missed: number }>();
  /** What the quarantine's pings have shown. */
  readonly pinged = new Column<Peer>();

  /** Returns whether a join of this node has arrived in the last `within` milliseconds. */
  hasRecentJoin(id: NodeId, now: number, within: number): boolean {
    return now - (this.joinedAt.get(id) ?? -Infinity) < within;
  }

  isRefused(id: NodeId, now: number): boolean {
    return now < (this.refusedUntil.get(id) ?? -Infinity);
  }

  hasDeclared(by: NodeId, id: NodeId): boolean {
    return this.failed.get(by)?.has(id) === true;
  }
}
