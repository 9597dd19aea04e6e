import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

/** Finds the bugs of engines: exceptions, and replicated state that differs between members. */
export function engineFindings({ bugs = [] }: Snapshot): Finding[] {
  return bugs.map(({ engine, kind, text }) =>
    kind === 'diverged'
      ? {
          severity: 'error',
          what: `The replicated state of the engine ${engine} has diverged: nodes ${text}.`,
          hint: 'A handler is not deterministic: look for Math.random, Date.now and local data. A node that you restart takes the state of the others.',
        }
      : {
          severity: 'warning',
          what: `The engine ${engine} has failed on this node: ${text}.`,
          hint: 'The log has the stack trace, for the author of the engine. This warning stays until the daemon restarts.',
        },
  );
}
