import type { CoterieError } from '@coterie/contract';
import { unusable } from '../../handlers/invocation.js';

const MANUAL = 'docs/reference/sdk-state.md';

/** The error for a definition with a `state` that a node is to run. */
export function retired(name: string): CoterieError {
  return unusable(
    `the engine ${name} is defined with a "state", which this release does not run. Define it with "tables" and "upgrade.from", as ${MANUAL} describes. If other nodes still run it, convert it with Coterie 0.1.11 before you upgrade them`,
  );
}

/** The error of a node that meets members whose data is not known to be in tables. */
export function unconverted(nodes: string): CoterieError {
  return unusable(
    `on ${nodes}, it still has a "state", which this release does not run, or a bundled SDK before 0.1.11. Its data is unchanged. Return this node to Coterie 0.1.11, and first convert the engine as ${MANUAL} describes, or rebuild it with that SDK`,
  );
}
