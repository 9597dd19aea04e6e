import type { Finding } from './findings.js';
import type { Snapshot } from './snapshot.js';

/** Finds replicated state that is not ready although the ring has quorum, or that was lost. */
export function stateFindings({ quorate, waiting, waitingCode, discarded, stall }: Snapshot): Finding[] {
  const found: Finding[] = [];
  if (quorate && waiting !== undefined && stall === undefined) {
    const forNodes = waitingCode === 'absentNodes';
    found.push({
      severity: forNodes ? 'error' : 'warning',
      what: `Not ready: ${waiting}.`,
      hint: forNodes
        ? 'Writes are refused until these nodes are back. If they are permanently lost, run: coterie force'
        : 'Wait until this node is ready before you stop another one.',
    });
  }
  if (discarded !== undefined) {
    found.push({
      severity: 'warning',
      what: `Replicated state was lost: ${discarded}.`,
      hint: 'Check which data your applications are missing, and write it again. This warning stays until the daemon restarts.',
    });
  }
  return found;
}
