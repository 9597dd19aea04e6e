import type { Finding } from '@coterie/cli-kit';
import type { Snapshot } from './snapshot.js';

/** Finds the bugs of engines: exceptions, and replicated state that differs between members. */
export function engineFindings({ bugs = [] }: Snapshot): Finding[] {
  return bugs.map(({ engine, kind, text }) =>
    kind === 'diverged'
      ? {
          severity: 'error',
          what: `The replicated state of the engine ${engine} has diverged: nodes ${text}.`,
          hint: 'A handler is not deterministic. Look for Math.random, Date.now and node-local data. When you restart a node, it adopts the state of the other nodes.',
        }
      : {
          severity: 'warning',
          what: `The engine ${engine} has failed on this node: ${text}.`,
          hint: 'The log contains the stack trace. Send it to the author of the engine. This warning stays until the daemon restarts.',
        },
  );
}
