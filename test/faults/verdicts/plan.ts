import { Prng } from '@coterie/testkit';

/**
 * `power`: the daemon dies with its companion, so no leave message is sent. `cable`: the interface loses its carrier.
 * `firewall`: all packets are dropped. `loss`: a share of those that arrive is.
 */
export const kinds = [
  'kill',
  'power',
  'stop',
  'pause',
  'cable',
  'firewall',
  'one-way',
  'loss',
  'key',
] as const;
export type FaultKind = (typeof kinds)[number];

/** Times are in milliseconds. */
export interface Fault {
  readonly kind: FaultKind;
  readonly node: number;
  /** With `one-way`, the node that does not get the packets of `node`. */
  readonly peer?: number;
  /** With `loss`, the share of the packets. */
  readonly share?: number;
  /** After the first fault. */
  readonly after: number;
  /** Until the repair, or else at least until the question. */
  readonly duration: number;
  readonly repaired: boolean;
}

/** The wall clock of a daemon, in milliseconds: how far it is off, and how far it steps how long after the boot. */
export interface Skew {
  readonly node: number;
  readonly offset: number;
  readonly step: number;
  readonly after: number;
}

/** One run: a cluster, its faults, and the node on which `coterie why` runs. */
export interface Plan {
  readonly nodes: number;
  readonly corosyncOn: readonly number[];
  readonly faults: readonly Fault[];
  readonly asked: number;
  readonly clocks: readonly Skew[];
}

const SHORTEST = 1000;
const LONGEST = 120_000;
const SECOND_WITHIN = 20_000;
const STEP_WITHIN = 45_000;
const SKEWS = [0, 20_000, -20_000, 3_600_000, -3_600_000];

export function drawPlan(seed: number): Plan {
  const random = new Prng(seed).fork();
  for (;;) {
    const ids = random.chance(0.25) ? [1, 2, 3, 4] : [1, 2, 3];
    const corosyncOn = random.chance(0.25) ? [random.pick(ids)] : [];
    const first = drawFault(random, ids, random.pick(ids), 0);
    const other = random.pick(ids.filter((id) => id !== first.node));
    const second = drawFault(random, ids, other, random.below(SECOND_WITHIN));
    const faults = random.chance(0.35) ? [first, second] : [first];
    const down = faults.filter(
      ({ kind, repaired }) => !repaired && ['kill', 'power', 'stop', 'pause'].includes(kind),
    );
    const able = ids.filter((id) => !corosyncOn.includes(id) && !down.some(({ node }) => node === id));
    if (able.length === 0) continue;
    const asked = random.pick(able);
    const clocks = (random.chance(0.5) ? ids : []).map((node) => ({
      ...{ node, offset: random.pick(SKEWS) },
      ...{ step: random.pick(SKEWS), after: random.below(STEP_WITHIN) },
    }));
    return { nodes: ids.length, corosyncOn, faults, asked, clocks };
  }
}

function drawFault(random: Prng, ids: readonly number[], node: number, after: number): Fault {
  const kind = random.pick(kinds);
  return {
    ...{ kind, node, after },
    ...(kind === 'one-way' && { peer: random.pick(ids.filter((id) => id !== node)) }),
    ...(kind === 'loss' && { share: random.pick([0.4, 0.6, 0.8]) }),
    duration: Math.round(SHORTEST * (LONGEST / SHORTEST) ** random.next()),
    repaired: random.chance(0.65),
  };
}
