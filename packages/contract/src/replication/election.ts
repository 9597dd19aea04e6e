import type { SyncView } from '../ports/cluster.js';
import { sameRing, type NodeId, type RingId, type View } from '../ring.js';
import { resolve, type Conflict } from './conflicts.js';
import { compareVersions } from './epoch.js';
import { compareLogs } from './log-summary.js';
import { isProvisional, type Reports } from './report.js';
import { better, type Side } from './sides.js';

/** A member's announcement of its state. */
export interface Candidate {
  readonly node: NodeId;
  readonly side: Side;
  /** The sequence of the last ring on which the side had quorum. */
  readonly quorateIn: number;
  /** The agreed time of its state. */
  readonly time: number;
  /** 1 if the member has accepted a later state than this one, but has not received it. */
  readonly behind: number;
}

/** The rules for ranking two states: `log` if all members have epochs, and otherwise `quorum`. */
type Ranking = 'log' | 'quorum';

export interface Outcome<C = Candidate> {
  /** The member whose state wins. Undefined if all members already have the same state. */
  readonly winner: C | undefined;
  readonly conflict?: Conflict;
}

/** The members' epoch reports in the current synchronisation. */
export interface Ballots {
  readonly reports: Reports;
  /** Whether all members that run the engine have epochs. */
  readonly matchesLogs: boolean;
}

/**
 * Chooses the state that all members adopt after a ring change, however it is then transferred. All members receive the
 * announcements in the same order, so all choose the same state. They do not wait for members without the engine.
 */
export class Election<C extends Candidate> {
  /** Whether the state differs from the initial state. */
  changed = false;
  /** The ring on which this node last agreed on its state. */
  agreed: RingId = { representative: 0, sequence: 0 };
  /** The view of the current synchronisation. Undefined if none is running. */
  view: SyncView | undefined;
  candidates: C[] = [];
  /** The members that have stayed together with this node since {@link agreed}. */
  private together: readonly NodeId[] = [];
  private sent = false;

  constructor(
    private readonly me: NodeId,
    private readonly ballots: Ballots,
  ) {}

  get side(): Side {
    const { agreed, together, changed, me } = this;
    return { agreed, lowest: together[0] ?? me, size: changed ? together.length : 0 };
  }

  /** Whether the ring has a new member. If not, every member knows that, and none announces anything. */
  get isNeeded(): boolean {
    return this.view?.members.some((node) => node !== this.me && !this.together.includes(node)) ?? false;
  }

  /** Records that this node has loaded a state before its first ring. */
  loaded(): void {
    this.changed = true;
    this.together = [this.me];
  }

  begin(view: SyncView): void {
    this.end();
    this.view = view;
    this.together = this.together.filter((node) => node === this.me || view.transitional.includes(node));
  }

  /**
   * Sends this node's announcement once. Returns true when it has been delivered.
   * @param send returns false if the send queue is full
   */
  announce(send: () => boolean): boolean {
    if (!this.sent) this.sent = send();
    return this.candidates.some(({ node }) => node === this.me);
  }

  isAbout(ring: RingId): boolean {
    return this.view !== undefined && sameRing(ring, this.view.ring);
  }

  /** The candidates so far that may win with a state in memory. A later announcement may change which rule applies. */
  get contenders(): readonly (C | undefined)[] {
    const { candidates, ballots } = this;
    const established = candidates.filter(({ node }) => !isProvisional(ballots.reports.get(node)));
    const histories = new Map<string, C[]>();
    for (const candidate of candidates) {
      const id = ballots.reports.get(candidate.node)?.version[0]?.id;
      const key = `${id?.founded} ${id?.nonce}`;
      if (id !== undefined) histories.set(key, [...(histories.get(key) ?? []), candidate]);
    }
    const leaders = [established, ...histories.values()].map((group) => this.leader('log', group));
    return [this.leader('log'), this.leader('quorum'), ...leaders];
  }

  /** Chooses the winner. */
  decide(): Outcome<C> {
    const { reports, matchesLogs } = this.ballots;
    if (!matchesLogs) return { winner: this.leader('quorum') };
    const ranked = this.candidates
      .filter(({ node }) => reports.has(node))
      .sort((a, b) => Number(this.beats(b, a, 'log')) - Number(this.beats(a, b, 'log')));
    return ranked.length === 0 ? { winner: undefined } : resolve(ranked, reports);
  }

  end(): void {
    this.view = undefined;
    this.candidates = [];
    this.sent = false;
  }

  /** Records that this node now shares its state with the members of this view. */
  adopt({ ring, members }: View): void {
    this.agreed = ring;
    this.together = members;
  }

  private leader(ranking: Ranking, [first, ...others]: readonly C[] = this.candidates): C | undefined {
    return others.reduce((a, b) => (this.beats(b, a!, ranking) ? b : a), first);
  }

  private beats(a: C, b: C, ranking: Ranking): boolean {
    // A side without changes has nothing to lose.
    if (a.side.size > 0 !== b.side.size > 0) return better(a.side, b.side);
    const [one, other] = [a, b].map(({ node }) => this.ballots.reports.get(node));
    const byVersion = ranking === 'log' ? compareVersions(one?.version[0], other?.version[0]) : 0;
    const byLog = ranking === 'log' ? compareLogs(one?.log, other?.log) : 0;
    const order = byVersion || a.quorateIn - b.quorateIn || b.behind - a.behind || byLog;
    return order === 0 ? better(a.side, b.side) : order > 0;
  }
}

/** Returns the view without the members that the election has excluded. */
export function included({ ring, members }: View, { conflict }: Outcome): View {
  return { ring, members: members.filter((node) => conflict?.excluded.includes(node) !== true) };
}
