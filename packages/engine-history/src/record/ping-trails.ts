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
/** A record tells of this many peers at most. */
const PEERS = 16;

type Counts = NonNullable<PeerStatus['pings']>;

/**
 * Tells a dead path from a one-way path and from packet loss. Joins cannot: nothing but pings is sent while a link is
 * down.
 */
export class PingTrails {
  /** The last samples of each link to each peer, the oldest first. */
  private samples = new Map<NodeId, Map<number, readonly Counts[]>>();

  /** To be called once a second. */
  sample(links: readonly LinkStatus[]): void {
    const samples = new Map<NodeId, Map<number, readonly Counts[]>>();
    for (const { link, peers = [] } of links)
      for (const { nodeId, pings } of peers) {
        if (pings === undefined) continue;
        const before = this.samples.get(nodeId)?.get(link) ?? [];
        // The totals begin anew when a reload replaces the path.
        const kept = pings.sent < (before.at(-1)?.sent ?? 0) ? [] : before.slice(-SECONDS);
        samples.set(nodeId, (samples.get(nodeId) ?? new Map<number, Counts[]>()).set(link, [...kept, pings]));
      }
    this.samples = samples;
  }

  /** The trails with lost pings, by peer, the newest second last. Returns undefined if there are none. */
  troubled(): Record<string, string> | undefined {
    const trails = [...this.samples].map(
      ([peer, links]) => [peer, best([...links.values()].map(marksOf))] as const,
    );
    const found = trails.filter(([, trail]) => hasLosses(trail));
    return found.length === 0 ? undefined : Object.fromEntries(found.slice(0, PEERS));
  }
}

export function hasLosses(trail: string): boolean {
  return /[~<-]/.test(trail);
}

/** In each second, the best link to a peer counts. */
function best(links: readonly (readonly string[])[]): string {
  const length = Math.max(...links.map((marks) => marks.length));
  const markAt = (i: number) => ranks.find((rank) => links.some((marks) => marks.at(i - length) === rank));
  return Array.from({ length }, (_, i) => markAt(i)).join('');
}

function marksOf(samples: readonly Counts[]): string[] {
  // A ping that is open in one sample and answered in a later one was late, not lost.
  const open = samples.map(({ sent, answered }) => sent - answered);
  const lost = open.map((_, i) => Math.min(...open.slice(i)));
  return samples.slice(1).map((now, i) => {
    const before = samples[i]!;
    const hasLost = lost[i + 1]! > lost[i]!;
    if (now.answered > before.answered) return hasLost ? Second.lossy : Second.answered;
    if (!hasLost) return Second.idle;
    return now.received > before.received ? Second.unheard : Second.silent;
  });
}
