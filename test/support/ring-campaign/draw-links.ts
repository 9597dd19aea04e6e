import type { LineConditions, Prng } from '@coterie/testkit';
import type { LinkFault } from './fault.js';
import type { FaultTarget } from './fault-target.js';

const conditions: readonly ((target: FaultTarget, random: Prng) => Partial<LineConditions>)[] = [
  () => ({ cut: true }),
  ({ token }, random) => ({ flapping: token * random.between(0.1, 3) }),
  (_, random) => ({ loss: random.pick([0.05, 0.3, 0.8]) }),
  ({ token }, random) => ({
    delay: random.chance(0.3) ? token * random.between(0.1, 1) : random.between(1, 50),
  }),
  (_, random) => ({ mtu: random.pick([576, 1000, 1400]) }),
  // Transports without encryption, such as udpu, rely on the checksum of UDP.
  ({ keys }, random) => (keys === undefined ? {} : { damage: random.pick([0.01, 0.3]) }),
  () => ({ cut: false, flapping: 0, loss: 0, delay: 0, damage: 0 }),
];

/** The functions that choose random faults for individual links and for the cluster key. */
export const linkDraws = {
  link(target, random) {
    const { ids } = target.world;
    // The whole link, one node on it, or one pair of nodes.
    const [from, to] = random.pick([
      [null, null],
      [random.pick(ids), null],
      [null, random.pick(ids)],
      [random.pick(ids), random.pick(ids)],
    ] as const);
    return {
      kind: 'link',
      link: random.below(target.links ?? 1),
      from,
      to,
      bothWays: random.chance(0.5),
      conditions: random.pick(conditions)(target, random),
    };
  },
  interface({ world: { nodes }, links = 1 }, random) {
    if (nodes.length === 0) return undefined;
    const mtu = random.pick([null, null, 1000, 1400, 9000]);
    return { kind: 'interface', node: random.pick(nodes).id, link: random.below(links), mtu };
  },
  newKey: ({ token }, random) => ({
    kind: 'newKey',
    key: 1 + random.below(1000),
    pace: token * random.between(0.1, 3),
  }),
  intruder({ world: { nodes }, links = 1, token }, random) {
    if (nodes.length === 0) return undefined;
    const node = random.pick(nodes).id;
    const time = token * random.between(0, 3);
    return { kind: 'intruder', node, link: random.below(links), time, bytes: random.below(1400) };
  },
  wrongKey({ world: { nodes } }, random) {
    return nodes.length === 0 ? undefined : { kind: 'wrongKey', node: random.pick(nodes).id };
  },
} satisfies Record<string, (target: FaultTarget, random: Prng) => LinkFault | undefined>;

export type LinkFaultName = keyof typeof linkDraws;
