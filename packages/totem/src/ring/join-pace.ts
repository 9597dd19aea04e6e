import type { RingContext } from './context.js';

/** Above so many nodes, joins with news are spaced out; above so many, unchanged joins back off. */
const SPACED_ABOVE = 8;
const BACKOFF_ABOVE = 16;
/** A node sends at least so many joins within the consensus timeout. */
const JOINS_PER_CONSENSUS = 16;

/** Limits the joins of a large ring. Each piece of news makes every node send a join to all others: n³ datagrams without a limit. */
export class JoinPace {
  /** When the last join left, in milliseconds of the clock. */
  private sentAt = -Infinity;
  private interval = 0;

  constructor(private readonly r: RingContext) {}

  sent(): void {
    this.sentAt = this.r.ports.clock.now();
  }

  /** Milliseconds until the next join may leave; 0 or less: now. */
  get wait(): number {
    const { membership, settings, ports } = this.r;
    const nodes = Math.max(membership.proc.length, settings.votes?.size ?? 0);
    if (nodes <= SPACED_ABOVE) return 0;
    return this.sentAt + Math.max(2, nodes / 8) - ports.clock.now();
  }

  /** Returns the milliseconds until the join is repeated. */
  next(news: boolean): number {
    return (this.interval = news ? this.r.settings.join : Math.min(2 * this.interval, this.longest));
  }

  /** The most milliseconds between two joins of a node that gathers, without `send_join`. */
  get longest(): number {
    const { settings, membership } = this.r;
    const { join, consensus } = settings;
    const nodes = membership.proc.length;
    if (nodes <= BACKOFF_ABOVE) return join;
    return Math.max(join, Math.min((join * nodes) / 2, consensus / JOINS_PER_CONSENSUS));
  }
}
