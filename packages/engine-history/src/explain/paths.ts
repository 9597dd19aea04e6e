import type { NodeId } from '@coterie/sdk';
import type { Witness } from './witness.js';

/** How the pings of one node to another fared, while both daemons ran. Counts are seconds, within one record. */
export interface Path {
  readonly from: NodeId;
  readonly to: NodeId;
  /** When the trouble began. */
  readonly at: number;
  /** With lost pings. */
  readonly troubled: number;
  /** With lost pings and answered ones. */
  readonly lossy: number;
  /** In a row, without an answer, although the pings of `to` arrived. */
  readonly unheard: number;
  /** In a row, without any packet. */
  readonly silent: number;
}

const SECOND = 1000;
/** Milliseconds around an outage in which lost pings belong to it: a trail is sampled, and a link takes time to come up. */
const MARGIN = 2500;
/** A trail is not read beyond this length. */
const LONGEST = 60;

type Span = readonly [from: number, to: number];

/** The paths that have lost pings for another reason than a daemon that was down, stalled or had another key. */
export function troubledPaths(witness: Witness): Path[] {
  const paths = new Map<string, Path>();
  const outages = new Map(witness.nodes.map((node) => [node, outagesOf(witness, node)]));
  for (const from of witness.nodes) {
    const apart = new Map(witness.nodes.map((to) => [to, strangeness(witness, from, to)]));
    for (const { at, pings } of witness.noted(from))
      for (const [peer, trail] of Object.entries(pings ?? {})) {
        const to = Number(peer);
        if (typeof trail !== 'string' || to === from || !outages.has(to)) continue;
        // A daemon takes no samples while it is stalled, so the older ones are older than they seem.
        const resumed =
          witness.of(from, 'stall').findLast((stall) => stall.at <= at + SECOND)?.at ?? -Infinity;
        const excused = [...outages.get(to)!, ...apart.get(to)!, [-Infinity, resumed] as const];
        const key = `${from}/${to}`;
        const path = pathOf(from, to, at, trail.slice(-LONGEST), excused);
        if (path.troubled > 0) paths.set(key, worst(paths.get(key) ?? path, path));
      }
  }
  return [...paths.values()];
}

function pathOf(from: NodeId, to: NodeId, end: number, trail: string, excused: readonly Span[]): Path {
  const timeOf = (i: number): number => end - (trail.length - i) * SECOND;
  const isExcused = (time: number): boolean =>
    excused.some(([a, b]) => time > a - MARGIN && time < b + MARGIN);
  const seconds = trail.replace(/./gs, (second, i: number) => (isExcused(timeOf(i)) ? '+' : second));
  const count = (pattern: RegExp): number => seconds.match(pattern)?.length ?? 0;
  const run = (pattern: RegExp): number =>
    Math.max(0, ...(seconds.replaceAll('.', '').match(pattern) ?? []).map(({ length }) => length));
  return {
    ...{ from, to, at: timeOf(seconds.search(/[~<-]{2}|[~<-]$|$/)) },
    ...{ troubled: count(/[~<-]/g), lossy: count(/~/g), unheard: run(/<+/g), silent: run(/-+/g) },
  };
}

function worst(a: Path, b: Path): Path {
  const most = (field: keyof Path): number => Math.max(a[field], b[field]);
  return {
    ...{ ...a, at: Math.min(a.at, b.at), troubled: most('troubled') },
    ...{ lossy: most('lossy'), unheard: most('unheard'), silent: most('silent') },
  };
}

/** When the daemon of a node did not run. */
function outagesOf(witness: Witness, node: NodeId): Span[] {
  const backAfter = (time: number): number =>
    (witness.knows(node)
      ? witness.of(node, 'start').find(({ at }) => at > time)
      : witness.all('ring').find(({ at, joined }) => at > time && joined.includes(node))
    )?.at ?? Infinity;
  const goodbyes = witness.knows(node)
    ? witness.of(node, 'end')
    : witness.all('goodbye').filter(({ from }) => from === node);
  return [
    ...goodbyes.map(({ at }): Span => [at, backAfter(at)]),
    ...witness.of(node, 'stall').map(({ at, time }): Span => [at - time - SECOND, at]),
    ...witness.silences(node),
  ];
}

/** When two nodes had not met yet, or had different keys. */
function strangeness(witness: Witness, from: NodeId, to: NodeId): Span[] {
  const rings = witness.of(from, 'ring').filter(({ members }) => members.includes(to));
  const met = (time: number): number => rings.find(({ at }) => at > time)?.at ?? Infinity;
  const keys = witness.of(from, 'link').filter(({ peer, code }) => peer === to && code === 'keyMismatch');
  const before = (time: number): number => rings.findLast(({ at }) => at < time)?.at ?? -Infinity;
  const first = witness.firstMet(from, to);
  return [...keys.map(({ at }): Span => [before(at), met(at)]), [-Infinity, first - MARGIN]];
}
