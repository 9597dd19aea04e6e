import type { HistoryRecord, NodeHistory } from '@coterie/sdk/history';
import type { Incident } from './changes.js';
import { blame, type Finding } from './verdict.js';
import { Witness } from './witness.js';

/** Whether the daemon of the asked node runs. `unknown`: it hangs, or its history may be a copy. */
export type DaemonState = 'running' | 'absent' | 'unknown';

/** The last record of a history. Returns undefined if it is that of a shutdown. */
export function abruptEnd({ records }: NodeHistory): HistoryRecord | undefined {
  const last = records.findLast(({ kind }) => kind !== 'node' && kind !== 'gap');
  return last?.kind === 'end' ? undefined : last;
}

/**
 * That the asked node has died, and has not started again. It has recorded nothing of that, so its last change is about
 * others.
 * @param histories the first is that of the asked node
 * @param daemon with `unknown`, another history has to show that the ring went on without it
 */
export function ownDeath(
  histories: readonly NodeHistory[],
  incident: Incident,
  daemon: DaemonState,
): Finding | undefined {
  const own = histories[0]!;
  const last = abruptEnd(own);
  if (last === undefined || daemon === 'running') return undefined;
  const isDown = daemon === 'absent';
  const from = own.records.findLast(({ kind }) => kind === 'ring')?.at ?? last.at;
  const witness = new Witness(histories, { ...incident, from, to: Infinity });
  const missed = witness.brokeOff(own.node);
  if (!isDown && missed === undefined) return undefined;
  const who = witness.name(own.node);
  const finding = blame(
    'crash',
    { at: last.at, by: own.node },
    `${who} vanished without a leave message: its daemon ${isDown ? 'was killed' : 'was killed or hangs'}, or the machine went down or was fenced.`,
    `the history of ${who} ends here`,
    ...(missed === undefined ? [] : [{ at: missed, text: 'the others went on without it' }]),
  );
  return isDown ? finding : { ...finding, or: 'pause' };
}
