import type { NodeId } from '@coterie/contract';
import type { Ports } from '../ports.js';
import { MAX_SKEW_MS } from './majority.js';

/**
 * Reports wrong clocks in the log, and among the counters as `clock.node.N.*` and `clock.engine.*`. These appear with
 * the first error.
 */
export class SkewGauges {
  /** The clocks that are shown as wrong, by the middle part of their counters' names. */
  private readonly shown = new Set<string>();

  constructor(private readonly ports: Ports) {}

  /** @param engineErrorMs by how much the engine's time is ahead of `majorityTime` */
  show(walls: ReadonlyMap<NodeId, number>, majorityTime: number, engineErrorMs: number): void {
    const errors = new Map<string, number>();
    const note = (name: string, errorMs: number, warning: string): void => {
      errors.set(name, errorMs);
      if (!this.shown.has(name)) this.ports.Logger.warn(warning, { code: 'COTERIE_E_CLOCK_SKEW' });
    };
    for (const [node, wall] of walls) {
      const errorMs = wall - majorityTime;
      if (Math.abs(errorMs) <= MAX_SKEW_MS) continue;
      note(
        `node.${node}`,
        errorMs,
        `the clock of node ${node} is ${describe(errorMs)} the cluster's: check NTP`,
      );
    }
    if (engineErrorMs !== 0)
      note('engine', engineErrorMs, `its time is ${describe(engineErrorMs)} the clocks of most nodes`);
    for (const name of this.shown) if (!errors.has(name)) this.set(name, 0);
    for (const [name, errorMs] of errors) this.set(name, errorMs);
  }

  private set(name: string, errorMs: number): void {
    const { Counters: counters } = this.ports;
    counters.counter(`clock.${name}.ahead_ms`).value = Math.max(0, Math.round(errorMs));
    counters.counter(`clock.${name}.behind_ms`).value = Math.max(0, Math.round(-errorMs));
    if (errorMs === 0) this.shown.delete(name);
    else this.shown.add(name);
  }
}

function describe(errorMs: number): string {
  return `${Math.round(Math.abs(errorMs) / 1000)} s ${errorMs > 0 ? 'ahead of' : 'behind'}`;
}
