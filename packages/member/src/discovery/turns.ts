/**
 * Voters that are stopped together, as in a blue-green deploy, leave one at a time, so that the others keep quorum while
 * a spare takes each id. A voter leaves when all other voters name it as the next one, and none names another while it
 * leaves itself (mutual exclusion as in Ricart and Agrawala, with the node id as the priority).
 */
import type { NodeId } from '@coterie/sdk';
import { FIRST_SPARE, type Report } from './report.js';

/** Returns the voter that may leave next, or 0 if none wants to. */
export function nextToLeave(own: Report, peers: readonly Report[]): NodeId {
  const leaving = own.phase === 'leaves' ? [own] : [own, ...peers].filter((report) => !stays(report));
  const first = Math.min(...leaving.map(idOf));
  return first < FIRST_SPARE ? first : 0;
}

/** Returns what a replica has to wait for before it leaves, or undefined if it may leave now. */
export function awaitedBy(own: Report, peers: readonly Report[], size: number): string | undefined {
  const id = idOf(own);
  const successors = peers.filter((peer) => stays(peer) && !(isVoter(peer) && isReady(peer)));
  // Waiting saves quorum only if a replica is about to vote, and enough others remain.
  if (!isVoter(own) || successors.length === 0 || 2 * peers.length <= size) return undefined;
  const voters = peers.filter(isVoter);
  const objection = [own, ...voters].find(({ turn }) => turn !== undefined && turn !== id);
  if (objection !== undefined)
    return objection.turn ? `node ${objection.turn} leaves first` : `node ${idOf(objection)} has not agreed`;
  // A rollout that lowers the size leaves the higher ids vacant.
  const length = Math.min(size, Math.max(...successors.map((peer) => peer.size ?? size)));
  const others = Array.from({ length }, (_, i) => i + 1).filter((other) => other !== id);
  const missing = others.find((other) => !voters.some((peer) => idOf(peer) === other && isReady(peer)));
  return missing === undefined ? undefined : `node ${missing} is not ready`;
}

/** Returns the spare that gets the id of a leaving voter. */
export function successorAmong(peers: readonly Report[]): Report | undefined {
  const spares = peers.filter((peer) => peer.phase === 'stays' && Math.min(...idsOf(peer)) >= FIRST_SPARE);
  return spares.find(isReady) ?? spares[0];
}

function stays({ phase = 'stays' }: Report): boolean {
  return phase === 'stays';
}

function isVoter(report: Report): boolean {
  return idOf(report) < FIRST_SPARE;
}

function isReady({ quorate }: Report): boolean {
  return quorate.length > 0;
}

/** The id under which the sender runs, or Infinity. A spare that moves up has both ids until its node has stopped. */
function idOf(report: Report): number {
  return Math.max(0, ...idsOf(report)) || Infinity;
}

function idsOf({ replica, claims }: Report): NodeId[] {
  return claims.filter((claim) => claim.replica === replica && !claim.released).map(({ id }) => id);
}
