import type { NodeId } from '@coterie/contract';
import type { TotemSettings } from '../../settings.js';
import { MAX_TIMEOUT_MS, type CommitToken, type Timeouts } from '../../wire/commit-token.js';
import type { NodeSet } from '../node-set.js';
import { AdaptiveTimeout, lengthened } from './adaptive-timeout.js';
import { AgreedTimeouts, retimed } from './agreed-timeouts.js';
import type { FailureContext } from './context.js';

/**
 * Shortens the timeouts of a ring whose members all have `failure_timeout` (F), whatever its size. The token counts as
 * lost after F / 2, and the lease ends after F + F / 7, so a node that is cut off still resigns first, after about F.
 *
 * The members agree on F in the commit token. A member without the setting would learn too late that it is cut off, so
 * it restores the long timeouts for all. Between two rings, a node resigns early if either has agreed on F, and evicts
 * early only if both have. The same rule applies to the {@link AgreedTimeouts}, which F shortens, and to the timeouts
 * that {@link AdaptiveTimeout} lengthens.
 */
export class FailureTimeout {
  /**
   * The range of values agreed for the installed ring and all recovery attempts since. Infinity stands for no failure
   * timeout.
   */
  private shortest = Infinity;
  private longest = Infinity;
  /** This node's vote in the last attempt, and the agreed value. */
  private voted = 0;
  private latest = Infinity;
  /** The milliseconds after which the token counts as lost. */
  tokenLoss = 0;
  /** The longest lease that other members may rely on, in milliseconds. */
  longestLease = 0;
  /** The longest consensus timeout to which other members may have lengthened theirs. */
  longestConsensus = 0;
  /** The time until which clients of other members may still rely on timeouts that have since been shortened. */
  formerLeaseEnd = -Infinity;
  /** The token timeout in force, if it is longer than the configured one. */
  private lengthenedToken: number | undefined;
  readonly adaptive: AdaptiveTimeout;
  private readonly timeouts = new AgreedTimeouts(() => timeoutsOf(this.configured));

  constructor(
    private readonly r: FailureContext<'joins'> & { settings: TotemSettings },
    public configured: TotemSettings,
  ) {
    this.adaptive = new AdaptiveTimeout(r.ports.clock, () => this.configured);
    this.apply();
  }

  reconfigure(settings: TotemSettings): void {
    this.configured = settings;
    this.apply();
  }

  /** Adds this node's vote in the commit token's first rotation. The largest value wins, if all members have one. */
  vote(token: CommitToken): void {
    const own = (this.voted = this.configured.failureTimeout ?? 0);
    const others = token.membIndex === 0 ? own : (token.failureTimeout ?? 0);
    token.failureTimeout = own === 0 || others === 0 ? 0 : Math.max(own, others);
    this.adaptive.vote(token);
    // Without a quorum provider there are no leases. A node that ignores renewals, as corosync does, would not vote.
    const { upcalls, peers } = this.r;
    const hasLeases = upcalls.quorum?.() !== undefined && token.members.length > 1;
    const isFutile = token.membIndex === 0 && token.members.some((id) => peers.ignoresRenewals.has(id));
    this.timeouts.vote(token, !hasLeases || isFutile);
  }

  /** Takes the agreed value from the commit token's second rotation. It cannot be lower than this node's vote. */
  agreed(token: CommitToken): void {
    const { failureTimeout = 0 } = token;
    this.adaptive.agreed(token);
    this.timeouts.agreed(token);
    this.latest = this.voted === 0 || failureTimeout < this.voted ? Infinity : failureTimeout;
    this.shortest = Math.min(this.shortest, this.latest);
    this.longest = Math.max(this.longest, this.latest);
    this.apply();
  }

  installed(): void {
    const { adaptive, configured, longestLease, r } = this;
    const before = adaptive.longest;
    adaptive.installed();
    const wereLonger = this.timeouts.installed();
    this.shortest = this.longest = this.latest;
    this.apply();
    if (
      before > Math.max(adaptive.longest, configured.token) ||
      (wereLonger && this.longestLease < longestLease)
    )
      this.formerLeaseEnd = Math.max(this.formerLeaseEnd, r.ports.clock.now() + longestLease);
    this.report();
  }

  /** Logs why failures take longer to detect than this node's configuration says. */
  private report(): void {
    const { token, consensus } = this.r.settings;
    const own = shortened(lengthened(this.configured, this.adaptive.shortest), this.shortest);
    if (token + consensus > own.token + own.consensus)
      this.r.ports.log.info(
        `another member has longer timeouts, so the ring uses a token timeout of ${token} ms and a consensus timeout of ${consensus} ms`,
      );
  }

  /** Whether a reload has changed this node's vote so that a new ring could have other timeouts. */
  get isOutdated(): boolean {
    const [now, next] = (this.timeouts.prospect ?? []).map((timeouts) => {
      const { token, consensus } = shortened(retimed(this.configured, timeouts), this.shortest);
      return [token, consensus, Math.min(token, timeouts.heartbeat)].join();
    });
    return now !== next;
  }

  /**
   * Returns the nodes without consensus that are declared failed after `waited` milliseconds. A node that sends joins
   * but disagrees gets the configured consensus timeout.
   */
  overdue(nodes: NodeSet, waited: number): NodeSet {
    const { r, shortest } = this;
    const { consensus } = this.timeouts.shortest;
    if (this.longestConsensus > r.settings.consensus && waited < this.longestConsensus) return [];
    if (r.settings.consensus >= consensus) return nodes;
    const now = r.ports.clock.now();
    // After its own pause, a node waits for joins before it declares others failed.
    if (now - r.joins.pausedAt < shortest / 2) return [];
    const isSilent = (id: NodeId): boolean => !r.peers.hasRecentJoin(id, now, shortest / 2);
    return waited >= consensus ? nodes : nodes.filter(isSilent);
  }

  private apply(): void {
    const { r, configured, adaptive, timeouts } = this;
    const { shortest, longest } = timeouts;
    const strict = (base: Timeouts): TotemSettings =>
      shortened(lengthened(retimed(configured, base), adaptive.shortest), this.shortest);
    r.settings = strict(shortest);
    const lenient = shortened(lengthened(retimed(configured, longest), adaptive.longest), this.longest);
    this.tokenLoss = Math.min(tokenLossTimeout(r.settings), timeouts.exist ? shortest.heartbeat : Infinity);
    const longestLoss = timeouts.exist ? Math.min(lenient.token, longest.heartbeat) : 0;
    this.longestLease = Math.max(longestLoss, tokenLossTimeout(lenient)) + lenient.consensus;
    const { consensus } = lenient.token > longest.token ? lenient : strict(longest);
    this.longestConsensus = Math.max(consensus, r.settings.consensus);
    const token = r.settings.token > shortest.token ? r.settings.token : undefined;
    if (token === this.lengthenedToken) return;
    this.lengthenedToken = token;
    r.upcalls.timeoutsAdapted?.(token);
  }
}

/**
 * Returns the milliseconds after which the token counts as lost: the token timeout, or the heartbeat timeout if that is
 * shorter.
 */
function tokenLossTimeout(settings: TotemSettings): number {
  return Math.min(settings.token, heartbeatTimeout(settings));
}

function heartbeatTimeout({
  tokenRetransmit,
  heartbeatFailuresAllowed,
  maxNetworkDelay,
}: TotemSettings): number {
  if (heartbeatFailuresAllowed === 0) return MAX_TIMEOUT_MS;
  return Math.min(MAX_TIMEOUT_MS, heartbeatFailuresAllowed * tokenRetransmit + maxNetworkDelay);
}

/** Returns a node's vote. A failure timeout shortens the retransmissions, and with them the heartbeat timeout. */
function timeoutsOf(settings: TotemSettings): Timeouts {
  const { token, consensus, failureTimeout } = settings;
  return { token, consensus, heartbeat: heartbeatTimeout(shortened(settings, failureTimeout || Infinity)) };
}

function shortened(settings: TotemSettings, failure: number): TotemSettings {
  if (failure === Infinity) return settings;
  const atMost = (value: number, share: number): number => Math.min(value, Math.round(failure * share));
  const token = atMost(settings.token, 1 / 2);
  return {
    ...settings,
    token,
    tokenWarning: (settings.tokenWarning * token) / settings.token,
    tokenRetransmit: atMost(settings.tokenRetransmit, 1 / 10),
    hold: atMost(settings.hold, 1 / 15),
    join: atMost(settings.join, 1 / 20),
    sendJoin: atMost(settings.sendJoin, 1 / 20),
    consensus: Math.min(settings.consensus, Math.round((failure * 8) / 7) - token),
  };
}
