import type { ClusterState } from './cluster-state.js';
import { readinessOf } from './readiness.js';
import type { RunningEngine } from './running-engine.js';

/**
 * Returns a poll of whether this node cannot do its part of a majority's work. A commit counts from the second poll that
 * finds it in flight.
 */
export function watchImpairment(state: ClusterState, engines: readonly RunningEngine[]): () => boolean {
  let before: readonly unknown[] = [];
  return () => {
    const commits = engines.map(({ participation }) => participation.keeper?.committing);
    const isDiskSlow = commits.some((commit, i) => commit !== undefined && commit === before[i]);
    before = commits;
    if (isDiskSlow) return true;
    if (state.synchronising) return false;
    return !state.foundQuorate || engines.some((engine) => readinessOf(engine).waiting !== undefined);
  };
}
