import type { LinkStatus, NodeId, PeerStatus } from '@coterie/sdk';

/** How the pings to a peer fared in one second, from the best to the worst. History files have these characters. */
export const Second = {
  answered: '+',
  /** Some were answered, and some were lost. */
  lossy: '~',
  /** None was due, or its answer may still come. */
  idle: '.',
  /** None was answered, but the peer's own pings arrived. */
  unheard: '<',
  silent: '-',
} as const;

const ranks: readonly string[] = Object.values(Second);

const SECONDS = 20;
/** A record tells of so many peers at most. */
const PEERS = 16;

type Counts = NonNullable<PeerStatus['pings']>;

/** Tells a dead path from a one-way path and from packet loss. Joins cannot: nothing but pings is sent while a link is down. */
export class PingTrails {
  private counts = new Map<string, readonly Counts[]>();
  private trails = new Map<NodeId, string>();

  /** To be called once a second. The best link to a peer counts. */
  sample(links: readonly LinkStatus[]): void {
    const counts = new Map<string, readonly Counts[]>();
    const best = new Map<NodeId, number>();
    for (const { link, peers = [] } of links)
      for (const { nodeId, pings } of peers) {
        if (pings === undefined) continue;
        const key = `${link}/${nodeId}`;
        const before = this.counts.get(key) ?? [pings];
        counts.set(key, [pings, before[0]!]);
        best.set(nodeId, Math.min(best.get(nodeId) ?? Infinity, ranks.indexOf(secondOf(pings, before))));
      }
    this.counts = counts;
    this.trails = new Map(
      [...best].map(([peer, rank]) => [peer, `${this.trails.get(peer) ?? ''}${ranks[rank]}`.slice(-SECONDS)]),
    );
  }

  /** The trails with lost pings, by peer, the newest second last. Undefined: there are none. */
  troubled(): Record<string, string> | undefined {
    const found = [...this.trails].filter(([, trail]) => /[~<-]/.test(trail));
    return found.length === 0 ? undefined : Object.fromEntries(found.slice(0, PEERS));
  }
}

/** @param before the last samples, the newest first. Pings in flight make the number of open ones swing, and loss makes it grow. */
function secondOf(now: Counts, before: readonly Counts[]): string {
  const open = ({ sent, answered }: Counts): number => sent - answered;
  const lost = open(now) > Math.max(...before.map(open));
  if (now.answered > before[0]!.answered) return lost ? Second.lossy : Second.answered;
  if (!lost) return Second.idle;
  return now.received > before[0]!.received ? Second.unheard : Second.silent;
}
