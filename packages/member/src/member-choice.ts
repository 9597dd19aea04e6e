/** Decides which of the members of a host a process runs, or shares with another process. */
import { getEnvironmentData } from 'node:worker_threads';
import { onAbort } from '@coterie/sdk/portable';
import type { MemberConfiguration } from './configuration.js';
import type { Log } from './log.js';
import { refused } from './refused.js';
import { openRunFolder, type RunFolder } from './run-folder.js';

/** Whether a node has started this process or thread for its handlers. A node here would take a replica's place. */
const runsHandlers = getEnvironmentData('@coterie/sdk/runs-handlers') === true;

/** One of the members that this program may be. */
export interface Choice extends RunFolder {
  readonly node: string | undefined;
}

/** The first member that no other process runs, or else the first one. */
export async function chooseMember(options: MemberConfiguration, log: Log): Promise<Choice> {
  if (runsHandlers) return runningMember(options, log);
  const { candidates } = options;
  if (candidates.length > 1)
    for (const node of candidates) {
      const opened = await openRunFolder(options, node, log);
      const { election } = opened;
      // Without an election, nothing tells which node is free, so the executive asks for the option `node`.
      if (election === undefined) return { node: undefined, ...opened };
      if (election.role === 'primary') return { node, ...opened };
      election.release();
    }
  return { node: candidates[0], ...(await openRunFolder(options, candidates[0], log)) };
}

/** @throws CoterieError COTERIE_E_MEMBER_OPTIONS if no other process runs one of the members */
async function runningMember(options: MemberConfiguration, log: Log): Promise<Choice> {
  for (const node of options.candidates.length > 0 ? options.candidates : [undefined]) {
    const opened = await openRunFolder(options, node, log);
    if (opened.election?.role === 'secondary') return { node, ...opened };
    opened.election?.release();
  }
  throw refused(
    'join cannot start a node in a process or thread that runs the actions or queries of an engine. In an action, reach ' +
      'the cluster through "call" and "use" of its context, and do not import the module that calls join.',
  );
}

/**
 * Waits until this process is elected to run one of the host's other members, whose process has ended. PM2's reload
 * starts each new worker while all members still run. Returns undefined once `signal` has aborted.
 */
export async function awaitVacancy(
  options: MemberConfiguration,
  shared: Choice,
  log: Log,
  signal: AbortSignal,
): Promise<Choice | undefined> {
  if (runsHandlers) return undefined;
  const won = new AbortController();
  const over = AbortSignal.any([signal, won.signal]);
  let choice: Choice | undefined;
  const watch = async (node: string): Promise<void> => {
    while (!over.aborted) {
      // A member whose run folder is unusable cannot be taken over, which must not end the one that is shared.
      const { folder, election } = await openRunFolder(options, node, log).catch((): RunFolder => ({}));
      if (election === undefined || over.aborted) return election?.release();
      if (election.role === 'primary') {
        choice = { node, folder, election };
        return won.abort();
      }
      const stop = onAbort(over, () => election.release());
      await election.primaryGone;
      stop();
    }
  };
  await Promise.all(options.candidates.filter((node) => node !== shared.node).map(watch));
  return choice;
}
