import type { NodeId } from '../../ring.js';
import type { EngineClock } from './engine-clock.js';
import { agreedWall } from './majority.js';

/** An engine's time and the wall clocks of its nodes at one moment, in milliseconds since 1970. */
export interface ClockReport {
  readonly now: number;
  readonly clocks: readonly { readonly node: NodeId; readonly wall: number }[];
  /** The listed nodes that are not in the ring. */
  readonly absent: readonly NodeId[];
  /** By how much a reset would move the time, or why there can be none. */
  readonly reset: { readonly byMs: number } | { readonly refusal: string };
}

/** @param refusal what the engine knows against a reset */
export function reportOf(clock: EngineClock, refusal: string | undefined): ClockReport {
  const { outdated, walls } = clock;
  const now = clock.now();
  const clocks = Array.from(walls.times, ([node, wall]) => ({ node, wall: Math.floor(wall) }));
  const target = agreedWall(clocks.map(({ wall }) => wall));
  if (outdated.length > 0) refusal ??= `these nodes run an earlier release: ${outdated.join(', ')}`;
  return {
    now,
    clocks: clocks.sort((a, b) => a.node - b.node),
    absent: walls.absent,
    reset:
      refusal === undefined && target !== undefined
        ? { byMs: target - now }
        : { refusal: refusal ?? 'the clocks of the nodes disagree' },
  };
}
