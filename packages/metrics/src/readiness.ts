import type { HttpAnswer, Observations } from '@coterie/sdk';

interface Obstacles {
  /** The evidence against this node, if it is quarantined. */
  readonly quarantine?: string | undefined;
  /** Whether the node has an `http` section, and its server does not listen. */
  readonly lacksHttp?: boolean;
}

/** Says whether programs can use this node, and otherwise what is missing. */
export function readiness(
  observations: Observations,
  needsQuorum: boolean,
  { quarantine, lacksHttp }: Obstacles = {},
): HttpAnswer {
  const { state, ringStall, synchronised, quorate } = observations;
  if (quarantine !== undefined) return notReady(`this node is quarantined: ${quarantine}`);
  if (state !== 'operational') return notReady(`a new ring is forming (${state})`);
  if (ringStall !== undefined) return notReady(`the ring is stalled: ${ringStall.reason}`);
  if (!synchronised) return notReady('the members are synchronising');
  const waiting = observations.engines.find((engine) => engine.waiting)?.waiting;
  // A rollout must not take a node for a copy of replicated state while it is alone.
  if (!quorate && (needsQuorum || waiting)) return notReady('this part of the cluster has no quorum');
  if (waiting !== undefined) return notReady(waiting);
  const unready = observations.unready?.[0];
  if (unready !== undefined) return notReady(unready);
  return lacksHttp ? notReady('the server of the http section is not listening') : plain(200, 'ready');
}

function notReady(missing: string): HttpAnswer {
  return plain(503, `not ready: ${missing}`);
}

export function plain(status: number, text: string): HttpAnswer {
  return { status, type: 'text/plain; charset=utf-8', body: `${text}\n` };
}
