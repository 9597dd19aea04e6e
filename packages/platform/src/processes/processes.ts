import type { Processes } from '@coterie/contract';
import { SystemProcesses } from '@coterie/contract/client';
import { accountOf } from './accounts.js';
import { atFirstPriority } from './priority.js';

const programs = new SystemProcesses({ input: 'empty', account: accountOf });

/**
 * Starts programs for the daemon, as the users that its configuration names. They do not have the daemon's priority.
 */
export const systemProcesses: Processes = {
  keeperProblem: () => programs.keeperProblem(),
  start: (program, listener) => atFirstPriority(() => programs.start(program, listener)),
  adopt: (identity, listener) => programs.adopt(identity, listener),
};
