import type { NodeId } from '@coterie/sdk';
import { heardWithin } from './hearing.js';
import type { Path } from './paths.js';
import { overlapping, type Span } from './trail.js';
import type { Evidence, Finding } from './verdict.js';
import type { Witness } from './witness.js';

/*
 * Causes that lie between the nodes, from the pings of the transport. Each step takes the losses that it explains out
 * of the trails, so that a second fault shows in the rest. Durations are in seconds.
 */

/** A shorter interruption cannot be told from a busy machine. */
const INTERRUPTED = 3;
/** An interruption that is so long, and has no explanation, is reported as unknown. */
const GRAVE = 5;
/** Heavy loss can look like an interruption for less than this. */
const LONG = 8;
/** This many relapses on the paths of a node, or on one path, are packet loss. */
const LOSSY = 4;

/** Both directions between two nodes, as far as they have lost pings. */
interface Pair {
  readonly ends: readonly [NodeId, NodeId];
  readonly paths: readonly Path[];
}

interface Step {
  readonly findings: readonly Finding[];
  readonly rest: readonly Pair[];
}

export interface PathFaults {
  readonly findings: readonly Finding[];
  /** Nodes that did not answer, and nothing tells why. */
  readonly unexplained: readonly NodeId[];
}

/** @param faulty the nodes that have a fault of their own */
export function pathFaults(witness: Witness, paths: readonly Path[], faulty: readonly NodeId[]): PathFaults {
  const cut = cuts(witness, pairsOf(paths), faulty);
  const deaf = oneWays(witness, cut.rest);
  const named = [...cut.findings, ...deaf.findings].flatMap(({ nodes }) => nodes);
  const lossy = losses(witness, deaf.rest, [...faulty, ...named]);
  const open = lossy.rest
    .flatMap((pair) => pair.paths)
    .filter(({ trail }) => trail.unanswered(GRAVE).length > 0);
  return {
    findings: [...cut.findings, ...lossy.findings, ...deaf.findings],
    unexplained: [...new Set(open.map(({ to }) => to))],
  };
}

function cuts(witness: Witness, pairs: readonly Pair[], faulty: readonly NodeId[]): Step {
  const silences = new Map(pairs.map((pair) => [pair, silenceOf(witness, pair)]));
  const silent = pairs.filter((pair) => silences.get(pair)!.length > 0);
  // With the history of one end only, the daemon at the other end may have been down.
  const proven = silent.filter(
    (pair) =>
      pair.paths.length === 2 &&
      (relapses([without(pair, silences.get(pair)!)]) < LOSSY ||
        pair.paths.every(({ trail }) => trail.silent(LONG).length > 0)),
  );
  const during = (node: NodeId): Pair[] => {
    const spans = around(proven, node).flatMap((pair) => silences.get(pair)!);
    // The samples of a short interruption may be one too few on some paths.
    const brief = (pair: Pair): Span[] =>
      relapses([pair]) > 1 ? [] : pair.paths.flatMap(({ trail }) => trail.silent(INTERRUPTED - 1));
    return around(pairs, node).filter(
      (pair) => overlapping([...silences.get(pair)!, ...brief(pair)], spans).length > 0,
    );
  };
  const nodes = apart(
    witness,
    witness.nodes.filter((node) => reachesAll(witness, during(node), faulty)),
  );
  const received = (taken: readonly Pair[]): Evidence[] =>
    evidenceOf(taken, ({ from, to, trail }) => ({
      at: (trail.silent(INTERRUPTED).at(-1) ?? trail.silent(INTERRUPTED - 1).at(-1))?.[0] ?? trail.begin,
      text: `${witness.name(from)} received nothing from ${witness.name(to)}`,
    }));
  const findings = nodes.map((node): Finding => {
    const summary = `${witness.name(node)} was partitioned from the other nodes. Its daemon kept running.`;
    return { cause: 'cut', nodes: [node], summary, evidence: received(during(node)) };
  });
  const isolated = new Set(nodes.flatMap(during));
  const others = proven.filter((pair) => !isolated.has(pair));
  if (others.length > 0) {
    const summary = `The network was partitioned between ${between(witness, others)}.`;
    findings.push({ cause: 'cut', nodes: endsOf(others), summary, evidence: received(others) });
  }
  // A node that is alone records nothing more, so one end may know of a longer silence than the other.
  const explained = new Set([...nodes.flatMap((node) => around(pairs, node)), ...others]);
  const rest = (pair: Pair): Pair =>
    without(
      pair,
      pair.paths.flatMap(({ trail }) => trail.silent(INTERRUPTED)),
    );
  return { findings, rest: pairs.map((pair) => (explained.has(pair) ? rest(pair) : pair)) };
}

/** When neither end received anything, as far as there are histories. */
function silenceOf(witness: Witness, { ends, paths }: Pair): Span[] {
  const [one = [], other = []] = paths.map(({ trail }) => trail.silent(INTERRUPTED));
  if (!ends.every((node) => witness.knows(node))) return one;
  return [...overlapping(one, other), ...overlapping(other, one)];
}

function oneWays(witness: Witness, pairs: readonly Pair[]): Step {
  const findings: Finding[] = [];
  const rest = pairs.map((pair) => {
    for (const path of pair.paths) {
      const spans = deafness(witness, pair, path, pairs);
      if (spans.length === 0) continue;
      const sender = witness.name(path.from);
      const receiver = witness.name(path.to);
      findings.push({
        cause: 'one-way',
        nodes: [path.from, path.to],
        summary: `Packets from ${sender} do not reach ${receiver}, but the other direction works.`,
        evidence: [
          { at: spans[0]![0], text: `${sender} received pings from ${receiver}, but no answers to its own` },
        ],
      });
      return without(pair, spans);
    }
    const { from, to } = pair.paths[0]!;
    const spans = muteness(witness, pair, pairs);
    if (spans.length === 0) return pair;
    const sender = witness.name(to);
    const receiver = witness.name(from);
    findings.push({
      ...{ cause: 'one-way', or: 'cut', nodes: [to, from] },
      summary: `Packets from ${sender} do not reach ${receiver}, but they reach other nodes. Without a history of ${sender}, the other direction is unknown.`,
      evidence: [{ at: spans[0]![0], text: `${receiver} received nothing from ${sender}` }],
    });
    return without(pair, spans);
  });
  return { findings, rest };
}

/** When the packets on this path did not arrive, although those in the other direction did. */
function deafness(witness: Witness, pair: Pair, { from, to, trail }: Path, pairs: readonly Pair[]): Span[] {
  const others = around(pairs, to).filter((other) => other !== pair);
  const back = pair.paths.find((path) => path.to === from)?.trail;
  const spans = (seconds: number): Span[] => {
    if (!witness.knows(to)) return trail.unheard(LONG);
    const unanswered = overlapping(trail.unanswered(seconds), trail.unheard(INTERRUPTED - 1));
    const silent = overlapping(back?.silent(seconds) ?? [], unanswered);
    return [...overlapping(unanswered, silent), ...silent];
  };
  const short = spans(INTERRUPTED);
  // A firewall interrupts all paths to a node, but without the relapses of packet loss.
  const isClean = !others.some(isLeaky) || relapses([pair, ...others]) === 0;
  const found = relapses([without(pair, short)]) < LOSSY && isClean ? short : spans(LONG);
  // Heavy loss at the receiver can silence one of its paths for long. Then it shows on the others at the same time.
  const missed = (path: Path): Span[] => {
    if (!witness.knows(to)) return path.trail.unanswered(1);
    return path.from === to ? path.trail.silent(1) : [];
  };
  const loses = ({ paths }: Pair): boolean => overlapping(paths.flatMap(missed), found).length > 0;
  return relapses(others) > 0 && others.every(loses) ? [] : found;
}

/** When one node received nothing from a node without a history, and a third one shows that it was running. */
function muteness(witness: Witness, pair: Pair, pairs: readonly Pair[]): Span[] {
  const { from, to, trail } = pair.paths[0]!;
  if (witness.knows(to)) return [];
  const nearby = [...around(pairs, from), ...around(pairs, to)].filter((other) => other !== pair);
  const troubles = nearby.flatMap(({ paths }) => paths.flatMap((path) => path.trail.unanswered(INTERRUPTED)));
  const isHeard = ([begin, end]: Span): boolean =>
    witness.nodes.some(
      (third) => third !== from && heardWithin(witness, third, to, begin + 1000, end + 1000),
    );
  return trail.silent(LONG).filter((span) => isHeard(span) && overlapping([span], troubles).length === 0);
}

function losses(witness: Witness, pairs: readonly Pair[], faulty: readonly NodeId[]): Step {
  const leaky = pairs.filter(isLeaky);
  const isLossy = (some: readonly Pair[]): boolean =>
    relapses(some) >= LOSSY && some.some(({ paths }) => paths.some(({ trail }) => trail.relapses > 1));
  const isCentre = (node: NodeId): boolean => {
    const its = around(leaky, node);
    const isAll = its.length > 1 && its.length === leaky.length;
    return isLossy(its) && (isAll || reachesAll(witness, its, faulty));
  };
  const candidates = witness.nodes.filter(isCentre);
  // The peers of a lossy node seem lossy too, if the paths between them have lost a ping or two.
  const beyond = (node: NodeId): number => relapses(leaky.filter(({ ends }) => !ends.includes(node)));
  const sole = candidates.filter(
    (node) => beyond(node) < LOSSY && 2 * beyond(node) < relapses(leaky) - beyond(node),
  );
  const nodes = sole.length === 1 ? sole : apart(witness, candidates);
  const lost = (taken: readonly Pair[]): Evidence[] =>
    evidenceOf(taken, ({ from, to, trail }) => ({
      at: trail.begin,
      text: `${witness.name(from)} lost some of its pings to ${witness.name(to)}`,
    }));
  const findings = nodes.map((node): Finding => {
    const summary = `Packet loss on the paths of ${witness.name(node)}: the network drops packets, among them the token.`;
    return { cause: 'loss', nodes: [node], summary, evidence: lost(around(leaky, node)) };
  });
  const rest = pairs.filter(({ ends }) => !ends.some((node) => nodes.includes(node)));
  const others = rest.filter((pair) => isLossy([pair]));
  if (others.length > 0) {
    const summary = `Packet loss between ${between(witness, others)}: the network drops packets, among them the token.`;
    findings.push({ cause: 'loss', nodes: endsOf(others), summary, evidence: lost(others) });
  }
  return { findings, rest: rest.filter((pair) => !others.includes(pair)) };
}

/**
 * Do these pairs of one node lead to all nodes that could have answered? One pair does not tell which end is at fault.
 */
function reachesAll(witness: Witness, pairs: readonly Pair[], faulty: readonly NodeId[]): boolean {
  const reached = new Set([...endsOf(pairs), ...faulty]);
  return pairs.length > 1 && witness.nodes.every((node) => reached.has(node));
}

/** Nodes are only to blame if two others do without the trouble. */
function apart(witness: Witness, nodes: readonly NodeId[]): readonly NodeId[] {
  return nodes.length < witness.nodes.length - 1 ? nodes : [];
}

function pairsOf(paths: readonly Path[]): Pair[] {
  const pairs = new Map<string, Pair>();
  for (const path of paths) {
    const ends = [Math.min(path.from, path.to), Math.max(path.from, path.to)] as const;
    pairs.set(ends.join(), { ends, paths: [...(pairs.get(ends.join())?.paths ?? []), path] });
  }
  return [...pairs.values()];
}

function around(pairs: readonly Pair[], node: NodeId): Pair[] {
  return pairs.filter(({ ends }) => ends.includes(node));
}

function without({ ends, paths }: Pair, spans: readonly Span[]): Pair {
  return { ends, paths: paths.map((path) => ({ ...path, trail: path.trail.without(spans) })) };
}

function isLeaky({ paths }: Pair): boolean {
  return paths.some(({ trail }) => trail.troubled > 1);
}

function relapses(pairs: readonly Pair[]): number {
  return pairs.flatMap(({ paths }) => paths).reduce((sum, { trail }) => sum + trail.relapses, 0);
}

function endsOf(pairs: readonly Pair[]): NodeId[] {
  return [...new Set(pairs.flatMap(({ ends }) => ends))].sort((a, b) => a - b);
}

function between(witness: Witness, pairs: readonly Pair[]): string {
  return pairs.map(({ ends }) => ends.map((node) => witness.name(node)).join(' and ')).join(', ');
}

function evidenceOf(pairs: readonly Pair[], tell: (path: Path) => Required<Evidence>): Evidence[] {
  const told = pairs.flatMap(({ paths }) => paths.filter(({ trail }) => trail.troubled > 0).map(tell));
  return told.sort((a, b) => a.at - b.at).slice(0, 8);
}
