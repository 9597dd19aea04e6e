import type { NodeId } from '@coterie/sdk';
import type { Prng } from '@coterie/testkit';
import type { Fault } from './fault.js';
import type { FaultTarget } from './fault-target.js';

/** The number of outages, which stall the ring for long enough to get a node quarantined with most timeouts. */
const OUTAGES = 4;
const OUTAGE_MS = 3000;
const PERIOD_MS = 4000;
const MAX_QUARANTINE_MS = 60_000;
/** The longest time that a stop may take, because containers are killed after it. */
const MAX_STOP_MS = 10_000;
const POLL_INTERVAL_MS = 100;

/** Returns the faults of a node that is half alive, each with its delay after the one before. */
export function drawSickness(node: NodeId, random: Prng): (readonly [delay: number, fault: Fault])[] {
  const [mute, deafen, heal]: Fault[] = [{ kind: 'mute', node }, { kind: 'deafen', node }, { kind: 'heal' }];
  const rate = random.between(0.4, 0.8);
  const [first, ...more] = random.pick<readonly Fault[]>([
    [{ kind: 'pause', node, time: OUTAGE_MS }],
    [mute!, deafen!],
    [deafen!],
    [{ kind: 'loss', loss: { rate, from: node } }],
    [{ kind: 'loss', loss: { rate, to: node } }],
  ]);
  return Array.from({ length: OUTAGES }).flatMap(() => [
    [PERIOD_MS - OUTAGE_MS, first!] as const,
    ...more.map((fault) => [0, fault] as const),
    [OUTAGE_MS, heal!] as const,
  ]);
}

/** A stopping node waits for quarantined ones whose votes are needed. Checks that it ends all the same (L9). */
export async function awaitStops({ world }: FaultTarget): Promise<void> {
  if (!(await world.runUntil(() => !world.nodes.some(({ isLeaving }) => isLeaving), MAX_STOP_MS)))
    world.trace.violate('L9', 'a node is still stopping 10 s after the last fault');
}

/**
 * Checks that no node stays quarantined after the last fault (L8). It then turns the setting off, because the faults of
 * the remaining checks would be a relapse.
 */
export async function endQuarantine({ world }: FaultTarget): Promise<void> {
  const isOver = (): boolean =>
    world.nodes.every(({ executive }) => executive.database.keys('runtime.ring.quarantined.').length === 0);
  if (!(await world.runUntil(isOver, MAX_QUARANTINE_MS, POLL_INTERVAL_MS)))
    world.trace.violate('L8', 'a node is quarantined a minute after the last fault');
  world.reload({ totem: { quarantine: 'no' } });
}
