import type { TotemSettings } from '../../settings.js';
import type { CommitToken, Timeouts } from '../../wire/commit-token.js';

const FIELDS = ['token', 'consensus', 'heartbeat'] as const;

/**
 * Agrees on the longest timeouts that any member has configured. Otherwise a member with long timeouts would count on a
 * lease that the others do not honour. The timeouts change only with the ring, so a reload needs a new ring too.
 *
 * A ring has no agreement if a member does not vote, as corosync does not. Each member then uses its own timeouts.
 */
export class AgreedTimeouts {
  /** This node's vote in the last attempt, and the result. */
  private voted: Timeouts | undefined;
  private latest: Timeouts | undefined;
  /** The vote and the result for the installed ring, if it has an agreement. */
  private ring: { readonly voted: Timeouts; readonly agreed: Timeouts } | undefined;
  /** The range of the timeouts agreed for the installed ring and all recovery attempts since. */
  private range: { readonly shortest: Timeouts; readonly longest: Timeouts } | undefined;
  /** Whether one of those rings has no agreement. */
  private includesOwn = true;

  /** @param own returns the timeouts that this node has configured */
  constructor(private readonly own: () => Timeouts) {}

  /** Adds this node's vote in the commit token's first rotation. A node that abstains prevents an agreement. */
  vote(token: CommitToken, abstains: boolean): void {
    const own = (this.voted = abstains ? undefined : this.own());
    const others = token.membIndex === 0 ? own : token.timeouts;
    token.timeouts = own && others && combined(Math.max, own, others);
  }

  /** Takes the result from the commit token's second rotation. It cannot be lower than this node's vote. */
  agreed({ timeouts }: CommitToken): void {
    const { voted } = this;
    const latest = (this.latest = voted && timeouts && !exceeds(voted, timeouts) ? timeouts : undefined);
    if (latest === undefined) this.includesOwn = true;
    else {
      const { shortest = latest, longest = latest } = this.range ?? {};
      this.range = {
        shortest: combined(Math.min, shortest, latest),
        longest: combined(Math.max, longest, latest),
      };
    }
  }

  /** Returns whether the new ring has shorter timeouts than were agreed before. */
  installed(): boolean {
    const { voted, latest, range } = this;
    this.ring = voted && latest && { voted, agreed: latest };
    this.range = latest && { shortest: latest, longest: latest };
    this.includesOwn = latest === undefined;
    return range !== undefined && exceeds(range.longest, this.longest);
  }

  /** Whether the installed ring or a recovery attempt since has an agreement. */
  get exist(): boolean {
    return this.range !== undefined;
  }

  /** The timeouts on which this node may count. */
  get shortest(): Timeouts {
    return this.bound(Math.min, this.range?.shortest);
  }

  /** The timeouts on which other members may count. */
  get longest(): Timeouts {
    return this.bound(Math.max, this.range?.longest);
  }

  /**
   * The timeouts of the installed ring, and those that a new ring could have after a reload of this node. A lower vote
   * matters only if the previous one has won.
   */
  get prospect(): readonly [now: Timeouts, next: Timeouts] | undefined {
    if (this.ring === undefined) return undefined;
    const { voted, agreed } = this.ring;
    const next = { ...this.own() };
    for (const name of FIELDS)
      if (voted[name] < agreed[name]) next[name] = Math.max(next[name], agreed[name]);
    return [agreed, next];
  }

  private bound(choose: Choice, agreed: Timeouts | undefined): Timeouts {
    if (agreed === undefined) return this.own();
    return this.includesOwn ? combined(choose, agreed, this.own()) : agreed;
  }
}

type Choice = (a: number, b: number) => number;

function combined(choose: Choice, a: Timeouts, b: Timeouts): Timeouts {
  return {
    token: choose(a.token, b.token),
    consensus: choose(a.consensus, b.consensus),
    heartbeat: choose(a.heartbeat, b.heartbeat),
  };
}

function exceeds(a: Timeouts, b: Timeouts): boolean {
  return FIELDS.some((name) => a[name] > b[name]);
}

/** Replaces the configured timeouts. After a reload to longer ones, the hold must still fit into the agreed timeout. */
export function retimed(settings: TotemSettings, { token, consensus }: Timeouts): TotemSettings {
  if (token === settings.token && consensus === settings.consensus) return settings;
  const factor = token / settings.token;
  const paced = (milliseconds: number): number => Math.ceil(milliseconds * Math.min(1, factor));
  return {
    ...settings,
    token,
    consensus,
    tokenWarning: settings.tokenWarning * factor,
    tokenRetransmit: paced(settings.tokenRetransmit),
    hold: paced(settings.hold),
  };
}
