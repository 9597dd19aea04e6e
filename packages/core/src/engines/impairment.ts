import type { Clock, Nodelist, Votes } from '@coterie/contract';
import type { Custodian } from '@coterie/contract/host';
import type { ClusterState } from './cluster-state.js';
import { readinessOf } from './readiness.js';
import type { RunningEngine } from './running-engine.js';

export interface Standing {
  readonly state: ClusterState;
  readonly nodelist: Pick<Nodelist, 'nodes'>;
  readonly votes: Votes | undefined;
  /** Whether the node has no state folder. */
  readonly volatile: boolean | undefined;
}

/** Returns whether this node, after a time outside the ring, could not replace a failed one. */
export function needsRing(
  { state, nodelist, votes, volatile }: Standing,
  engines: readonly RunningEngine[],
): boolean {
  if (!hasVotes({ state, nodelist })) return false;
  // A provider that counts no votes may count only the members of the last quorate ring, as ykd does.
  if (state.provided && votes?.count() === undefined) return true;
  // Without a folder, a stopping node keeps its vote only by delegating it.
  return state.leaving && volatile === true && custodiansOf(engines).length > 0;
}

/** Returns whether this node has yet to become a voter of an engine. For that, it has to be in the ring. */
export function lacksVote(standing: Standing, engines: readonly RunningEngine[]): boolean {
  return hasVotes(standing) && custodiansOf(engines).some(({ votes }) => !votes);
}

function hasVotes({ state, nodelist }: Pick<Standing, 'state' | 'nodelist'>): boolean {
  return nodelist.nodes.some((node) => node.nodeId === state.nodeId && node.votes > 0);
}

function custodiansOf(engines: readonly RunningEngine[]): Custodian[] {
  return engines.flatMap(({ participation: { custodian, suspended, excluded } }) =>
    custodian === undefined || (suspended ?? excluded) !== undefined ? [] : custodian,
  );
}

/** Returns a function that gives the milliseconds since one of its calls first saw the oldest commit in flight. */
export function watchCommits(clock: Clock, engines: readonly RunningEngine[]): () => number {
  let seen: readonly { readonly commit: number | undefined; readonly at: number }[] = [];
  return () => {
    const now = clock.now();
    seen = engines.map(({ participation }, i) => {
      const commit = participation.keeper?.committing;
      return commit !== undefined && commit === seen[i]?.commit ? seen[i] : { commit, at: now };
    });
    return now - Math.min(now, ...seen.map(({ at }) => at));
  };
}

/**
 * Returns a poll of whether this node cannot do its part of a majority's work. A commit counts from the second poll that
 * finds it in flight.
 */
export function watchImpairment(
  state: ClusterState,
  clock: Clock,
  engines: readonly RunningEngine[],
): () => boolean {
  const commitAge = watchCommits(clock, engines);
  return () => {
    if (commitAge() > 0) return true;
    if (state.synchronising) return false;
    return !state.foundQuorate || engines.some((engine) => readinessOf(engine).waiting !== undefined);
  };
}
