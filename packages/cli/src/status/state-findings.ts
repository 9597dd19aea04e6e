import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

/** By the kind of a problem. Failed and diverged engines have findings of their own. */
const REMEDIES: Readonly<Record<string, string>> = {
  missing:
    "This node holds no replica of the engine's data. Do not restart another node without the engine, unless you are retiring the engine.",
  foreign:
    'The files are untouched. The engine starts automatically after you move them out of the state folder.',
  conflict: 'Start any absent nodes. Then, on each node whose state you want to discard, run: coterie force',
  unreadable: 'The files are untouched. The engine starts automatically after you fix the cause.',
  unwritable:
    'Fix the cause, and the node resumes writing automatically. Do not stop another node until then.',
};

/** By `runtime.state.code`. */
const WAITS: Readonly<Record<string, string>> = {
  absentNodes:
    'Writes are refused until these nodes are back. If they are permanently lost, run: coterie force',
  lostFiles:
    'Put the state folders of these nodes back, or restore a backup. To continue with the remaining data, run: coterie force',
};

/** Returns whether {@link stateFindings} says why this engine is suspended. */
export function explainsSuspension({ problems = [] }: Snapshot, name: string): boolean {
  return problems.some(({ engine, kind }) => engine === name && kind in REMEDIES);
}

/** Finds replicated state that needs an operator, that is not ready although the ring has quorum, or that was lost. */
export function stateFindings(now: Snapshot): Finding[] {
  const { quorate, waitingCode = '', discarded, stall, problems = [] } = now;
  const found: Finding[] = problems.flatMap(({ engine, kind, text, serves }) => {
    const hint = REMEDIES[kind];
    const severity = serves ? 'warning' : 'error';
    return hint === undefined ? [] : { severity, what: `The engine ${engine} ${text}.`, hint };
  });
  const waiting = (problems.length > 0 ? now.otherWaits : now.waiting) ?? '';
  if (quorate && waiting !== '' && stall === undefined) {
    found.push({
      severity: waitingCode in WAITS ? 'error' : 'warning',
      what: `Not ready: ${waiting}.`,
      hint: WAITS[waitingCode] ?? 'Wait until this node is ready before you stop another node.',
    });
  }
  if (now.unwritable !== undefined) {
    found.push({
      severity: 'error',
      what: `The daemon ${now.unwritable}.`,
      hint: 'Check the permissions of the folder, and whether its file system is mounted read-only. The daemon needs the folder to form new rings and to start again.',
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
