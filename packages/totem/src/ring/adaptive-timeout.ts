import type { Clock } from '@coterie/contract';
import type { TotemSettings } from '../settings.js';
import type { CommitToken } from '../wire/commit-token.js';
import { LocalHealth, PAUSE_WINDOW_MS } from './local-health.js';

/** The vote of a node that accepts a longer timeout, but does not need one itself. */
const NO_NEED = 1;

/**
 * Agrees on a longer token timeout while members are paused repeatedly, if all have `token_max`. The timeout changes
 * only with the ring, in the commit token, because leases depend on it. Pauses that are too long for the timeout end
 * the ring anyway.
 */
export class AdaptiveTimeout {
  /**
   * The range of timeouts agreed for the installed ring and all recovery attempts since. Values below the configured
   * one have no effect.
   */
  shortest = 0;
  longest = 0;
  /** This node's vote in the last attempt, and the agreed value. */
  private voted = 0;
  private latest = 0;
  private installedAt = 0;
  private readonly health = new LocalHealth();

  constructor(
    private readonly clock: Clock,
    private readonly configured: () => TotemSettings,
  ) {}

  paused(milliseconds: number): void {
    const { token, tokenMax = 0 } = this.configured();
    // No timeout would have covered a longer pause.
    if (milliseconds > token / 2 && milliseconds <= tokenMax)
      this.health.paused(this.clock.now(), milliseconds);
  }

  vote(token: CommitToken): void {
    const own = (this.voted = this.needed());
    const others = token.membIndex === 0 ? own : (token.adaptiveToken ?? 0);
    token.adaptiveToken = own === 0 || others === 0 ? 0 : Math.max(own, others);
  }

  agreed({ adaptiveToken = 0 }: CommitToken): void {
    this.latest = this.voted === 0 ? 0 : adaptiveToken;
    this.shortest = Math.min(this.shortest, this.latest);
    this.longest = Math.max(this.longest, this.latest);
  }

  installed(): void {
    this.shortest = this.longest = this.latest;
    this.installedAt = this.clock.now();
  }

  /** Whether the timeout was lengthened for this node, which no longer needs it. */
  get isExcessive(): boolean {
    if (this.voted <= NO_NEED || this.voted !== this.latest) return false;
    return this.clock.now() - this.installedAt >= PAUSE_WINDOW_MS && this.needed() < this.voted;
  }

  private needed(): number {
    const { token, tokenMax = 0, failureTimeout = 0 } = this.configured();
    if (tokenMax === 0 || failureTimeout > 0) return 0;
    const needed = Math.min(tokenMax, this.health.needed(this.clock.now(), token, this.longest));
    return needed > token ? needed : NO_NEED;
  }
}

/**
 * The intervals of retransmissions and joins stay the same, so that the ring uses the moments in which its members run.
 */
export function lengthened(settings: TotemSettings, token: number): TotemSettings {
  if (token <= settings.token) return settings;
  const factor = token / settings.token;
  return {
    ...settings,
    token,
    tokenWarning: settings.tokenWarning * factor,
    consensus: Math.round(settings.consensus * factor),
  };
}
