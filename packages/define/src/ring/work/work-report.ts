import type { Problem } from '@coterie/contract';
import type { ActionFailure } from '../../storage/action-rows.js';
import type { Peers } from '../peers.js';
import type { ProblemFinders } from '../problem-report.js';
import type { Keyspace } from '../../storage/keyspace.js';
import { firstTimers } from '../../storage/timer-queue.js';
import type { UnhandledFailures } from './unhandled-failures.js';

const MAX_NAMES_SHOWN = 5;

/** Finds the timers, cron jobs and actions that fail, or for which no member has code. */
export function workProblems(
  engine: string,
  keyspace: () => Keyspace,
  peers: Peers,
  failures: UnhandledFailures,
): ProblemFinders {
  return {
    failing: () => failing(engine, failures.find()),
    stranded: () => stranded(engine, keyspace(), peers),
  };
}

function failing(engine: string, failure: ActionFailure | undefined): Problem | undefined {
  if (failure === undefined) return undefined;
  const { action, error } = failure;
  return {
    what: `The engine ${engine} has failed work, such as ${action}: ${error}`,
    hint: `"coterie inspect ${engine} --failing" lists the failed work. Fix the cause and run "coterie action retry ${engine} --all", or delete the work with "coterie action drop".`,
  };
}

function stranded(engine: string, keyspace: Keyspace, peers: Peers): Problem | undefined {
  const names = firstTimers(keyspace)
    .map(({ command }) => command)
    .filter((name) => peers.noneRuns(name));
  if (names.length === 0) return undefined;
  return {
    what: `The engine ${engine} has scheduled work for which no member has code: ${names.slice(0, MAX_NAMES_SHOWN).join(', ')}.`,
    hint: `Deploy code with that name again, or delete the work with: coterie action drop ${engine} --name ${names[0]}`,
  };
}
