import type { ClockReport } from '../../wire/reports.js';
import type { EngineClock } from './engine-clock.js';
import { agreedWall } from './majority.js';

/** @param refusal the engine's reason to refuse a reset, if any */
export function reportOf(clock: EngineClock, refusal: string | undefined): ClockReport {
  const { walls } = clock;
  const now = clock.now();
  const clocks = Array.from(walls.times, ([node, wall]) => ({ node, wall: Math.floor(wall) }));
  const target = agreedWall(clocks.map(({ wall }) => wall));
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
