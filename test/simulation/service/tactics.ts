import type { Prng } from '@coterie/testkit';
import { RING_EVENTS, WORK_EVENTS, type ProtocolEvent } from './events.js';
import type { FaultKind } from './faults.js';

const SPLITS: readonly FaultKind[] = ['cutOffOthers', 'cutOffOthers', 'cutOff', 'pause', 'loseMessages'];
const ENDS: readonly FaultKind[] = [
  'powerLossOfRing',
  'powerLossOfRing',
  'powerLossOfAll',
  'crash',
  'kill',
  'stop',
];
const OTHERS: readonly FaultKind[] = [
  'hangDisk',
  'hangDisksOfMinority',
  'wrongClock',
  'losePackets',
  'disconnect',
  'heal',
];

/**
 * Chooses which fault strikes at which event. A seed has only a few of each, so that their combinations come often (Groce and
 * others, Swarm Testing). A fault that changes the ring is mostly followed by one at a step of that change.
 */
export class Tactics {
  private readonly splits: readonly FaultKind[];
  private readonly ends: readonly FaultKind[];
  private readonly others: readonly FaultKind[];
  private readonly ringEvents: readonly ProtocolEvent[];

  /** @param isDirected whether the seed only tests that the first acknowledgements of a new ring survive its power loss */
  constructor(
    private readonly random: Prng,
    private readonly isDirected: boolean,
  ) {
    const two = <T>(all: readonly T[]): T[] => [random.pick(all), random.pick(all)];
    this.splits = two(SPLITS);
    this.ends = two(ENDS);
    this.others = two(OTHERS);
    // An acknowledgement is where a promise is made.
    this.ringEvents = [...two(RING_EVENTS), 'firstAck'];
  }

  next(ringChanges: boolean): { readonly event: ProtocolEvent; readonly kind: FaultKind } {
    const { random, splits, ends, others } = this;
    if (this.isDirected)
      return ringChanges
        ? { event: 'firstAck', kind: 'powerLossOfRing' }
        : { event: random.pick(WORK_EVENTS), kind: 'cutOffOthers' };
    if (ringChanges && random.chance(0.85))
      return {
        event: random.pick(this.ringEvents),
        kind: random.pick(random.pick([ends, ends, splits, others])),
      };
    return {
      event: random.pick(WORK_EVENTS),
      kind: random.pick(random.pick([splits, splits, ends, others])),
    };
  }
}
