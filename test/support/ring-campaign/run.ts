import type { Violation, Coverage, Trace } from '@coterie/testkit';
import type { PromptnessCheck } from './promptness-check.js';
import { Convergence } from './convergence.js';
import type { FaultTarget } from './fault-target.js';

/** The result of a run. */
export interface Run {
  readonly violations: readonly Violation[];
  readonly trace: Trace;
  readonly coverage: Coverage;
  /** The duration of the run, in milliseconds of virtual time. */
  readonly duration: number;
  /** The number of packets that the network delivered. */
  readonly packets: number;
}

/** Ends a schedule: stops all faults, waits until the cluster has converged, and collects the violations. */
export async function conclude(target: FaultTarget, promptness?: PromptnessCheck): Promise<Run> {
  const { trace, network, coverage } = target.world;
  await new Convergence(target, promptness).run();
  return {
    trace,
    coverage,
    duration: target.world.now,
    packets: network.carried,
    violations: trace.finish(),
  };
}
