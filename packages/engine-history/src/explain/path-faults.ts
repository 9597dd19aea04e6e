import type { NodeId } from '@coterie/sdk';
import type { Path } from './paths.js';
import type { Evidence, Finding } from './verdict.js';
import type { Witness } from './witness.js';

/* Causes that lie between the nodes, from the pings of the transport. Counts are seconds. */

/** A shorter interruption cannot be told from a busy machine. */
const INTERRUPTED = 3;
/** An interruption has two seconds in which only some pings are lost: its first and its last. */
const LOSSY = 3;
/** Heavy loss can look like a one-way path for less than this. */
const DEAF = 8;

/** Both directions between two nodes, as far as they are known. */
interface Pair {
  readonly ends: readonly [NodeId, NodeId];
  readonly paths: readonly Path[];
  /** `silent`: the other end has no history, so its daemon may have been down. */
  readonly kind: 'loss' | 'one-way' | 'cut' | 'silent' | 'unclear';
}

export interface PathFaults {
  readonly findings: readonly Finding[];
  /** Nodes that did not answer, and nothing tells why. */
  readonly unexplained: readonly NodeId[];
}

/** @param faulty the nodes that have a fault of their own */
export function pathFaults(witness: Witness, paths: readonly Path[], faulty: readonly NodeId[]): PathFaults {
  let pairs = pairsOf(witness, paths);
  const findings: Finding[] = [];
  const take = (taken: readonly Pair[], finding: Omit<Finding, 'evidence'>): void => {
    findings.push({ ...finding, evidence: evidenceOf(witness, taken) });
    pairs = pairs.filter((pair) => !taken.includes(pair));
  };
  const around = (node: NodeId): Pair[] => pairs.filter(({ ends }) => ends.includes(node));
  const ofKind = (wanted: Pair['kind']): Pair[] => pairs.filter(({ kind }) => kind === wanted);
  /** The nodes all of whose paths have this trouble, if that sets them apart from others. */
  const centres = (is: (pair: Pair) => boolean, proof: (pair: Pair) => boolean): NodeId[] => {
    const found = witness.nodes.filter((node) => {
      const its = around(node).filter(is);
      const reached = new Set([...its.flatMap(({ ends }) => ends), ...faulty]);
      return its.length > 1 && its.some(proof) && witness.nodes.every((other) => reached.has(other));
    });
    return found.length < witness.nodes.length - 1 ? found : [];
  };

  const isCut = ({ kind }: Pair): boolean => kind === 'cut';
  for (const node of centres((pair) => isCut(pair) || pair.kind === 'silent', isCut)) {
    const summary = `${witness.name(node)} was partitioned from the other nodes. Its daemon kept running.`;
    const its = around(node).filter((pair) => isCut(pair) || pair.kind === 'silent');
    take(its, { cause: 'cut', nodes: [node], summary });
  }
  if (ofKind('cut').length > 0) {
    const named = ofKind('cut').map(({ ends }) => ends.map((node) => witness.name(node)).join(' and '));
    const summary = `The network was partitioned between ${named.join(', ')}.`;
    take(ofKind('cut'), { cause: 'cut', nodes: endsOf(ofKind('cut')), summary });
  }

  const isLeaky = (pair: Pair): boolean =>
    pair.kind !== 'silent' && !isDeaf(pair) && most(pair, 'troubled') > 1;
  const isLoss = ({ kind }: Pair): boolean => kind === 'loss';
  for (const node of centres(isLeaky, isLoss)) {
    const summary = `Packet loss on the paths of ${witness.name(node)}: the network drops packets, among them the token.`;
    take(around(node).filter(isLeaky), { cause: 'loss', nodes: [node], summary });
  }
  if (ofKind('loss').length > 0) {
    const summary = 'Packet loss: the network drops packets, among them the token.';
    take(ofKind('loss'), { cause: 'loss', nodes: endsOf(ofKind('loss')), summary });
  }

  for (const pair of ofKind('one-way')) {
    const { from, to } = pair.paths.find(({ unheard }) => unheard >= INTERRUPTED)!;
    const hasMore = around(to).some((other) => other !== pair && most(other, 'unheard') > 1);
    // Heavy loss at the receiver can silence one of its paths for long.
    const loses = findings.some(({ cause, nodes }) => cause === 'loss' && nodes.includes(to));
    if (loses || (hasMore && !isDeaf(pair))) continue;
    const summary = `Packets from ${witness.name(from)} do not reach ${witness.name(to)}, but the other direction works.`;
    take([pair], { cause: 'one-way', nodes: [from, to], summary });
  }
  const open = pairs.filter(({ kind }) => kind !== 'unclear').flatMap((pair) => pair.paths);
  return { findings, unexplained: [...new Set(open.map(({ to }) => to))] };
}

function pairsOf(witness: Witness, paths: readonly Path[]): Pair[] {
  const grouped = new Map<string, Path[]>();
  for (const path of paths) {
    const key = `${Math.min(path.from, path.to)}/${Math.max(path.from, path.to)}`;
    grouped.set(key, [...(grouped.get(key) ?? []), path]);
  }
  return [...grouped.values()].map((both) => {
    const { from, to } = both[0]!;
    return { ends: from < to ? [from, to] : [to, from], paths: both, kind: kindOf(both, witness.knows(to)) };
  });
}

function kindOf(paths: readonly Path[], bothKnown: boolean): Pair['kind'] {
  const isLossy = ({ lossy, troubled, silent, unheard }: Path): boolean =>
    lossy >= LOSSY && troubled > LOSSY && (lossy >= 2 * LOSSY || (unheard > 0 && silent < DEAF));
  const silent = paths.filter((path) => path.silent >= INTERRUPTED);
  const unheard = paths.filter((path) => path.unheard >= INTERRUPTED);
  if (silent.length === 2 && unheard.length === 0) return 'cut';
  if (paths.some(isLossy)) return 'loss';
  const [mute, ...more] = unheard;
  if (mute && more.length === 0 && (bothKnown ? silent.some((path) => path !== mute) : mute.unheard >= DEAF))
    return 'one-way';
  return silent.length + unheard.length > 0 ? 'silent' : 'unclear';
}

function isDeaf(pair: Pair): boolean {
  return pair.kind === 'one-way' && most(pair, 'unheard') >= DEAF;
}

function most({ paths }: Pair, field: keyof Path): number {
  return Math.max(...paths.map((path) => path[field]));
}

function endsOf(pairs: readonly Pair[]): NodeId[] {
  return [...new Set(pairs.flatMap(({ ends }) => ends))].sort((a, b) => a - b);
}

function evidenceOf(witness: Witness, pairs: readonly Pair[]): Evidence[] {
  const told = pairs.flatMap(({ kind, paths }) =>
    paths.map(({ at, from, to, unheard }) => {
      const [one, other] = [witness.name(from), witness.name(to)];
      if (kind === 'loss' || kind === 'unclear')
        return { at, text: `${one} lost some of its pings to ${other}` };
      if (unheard < INTERRUPTED) return { at, text: `${one} received nothing from ${other}` };
      return { at, text: `${one} received pings from ${other}, but no answers to its own` };
    }),
  );
  return told.sort((a, b) => a.at - b.at).slice(0, 8);
}
